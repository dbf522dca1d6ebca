using Picodata.Sql;
using Picodata.Sql.Parsing;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Reference;

/// <summary>The reference says what the product does today. <c>dotnet dev.cs golden --rewrite</c> writes it anew.</summary>
public sealed class GoldenReferenceTests
{
    private const string Mark = "<!-- What follows is written by `dotnet dev.cs golden --rewrite`, from tests/Unit/Reference. -->\n";

    /// <summary>BACKUP needs a running instance, and stands in the page's head. The others are no statements for users.</summary>
    private static readonly Type[] WithoutExample = [typeof(BackupStatement), typeof(EmptyStatement), typeof(DropAbsentStatement)];

    [Fact]
    public async Task The_page_of_SQL_is_current()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        var reference = new SqlReference(client);
        string path = SqlReference.Beside("../../../docs/reference/sql.md");
        string old = File.ReadAllText(path).ReplaceLineEndings("\n");
        string current = old[..old.IndexOf(Mark, StringComparison.Ordinal)] + Mark + await reference.WriteAsync();
        Assert.Empty(AccessRules.Statements.Keys.Except(reference.Shown).Except(WithoutExample));
        if (Environment.GetEnvironmentVariable("GOLDEN_REWRITE") == "1")
        {
            File.WriteAllText(path, current);
            return;
        }

        Assert.Equal(old, current);
    }
}
