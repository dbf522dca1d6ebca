using System.Text.RegularExpressions;
using Picodata.Sql;
using Picodata.Sql.Parsing;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Reference;

/// <summary>The reference says what the product does today. <c>dotnet dev.cs golden --rewrite</c> writes it anew.</summary>
public sealed class GoldenReferenceTests
{
    /// <summary>The first four need a running instance or a second session. The others are no statements for users.</summary>
    private static readonly Type[] WithoutExample =
    [
        typeof(BackupStatement), typeof(BackupDatabaseStatement), typeof(RestoreDatabaseStatement), typeof(SetSnapshotStatement),
        typeof(RestoreStatement), typeof(EmptyStatement), typeof(DropAbsentStatement), typeof(PluginStatement),
    ];

    [Fact]
    public async Task The_page_of_SQL_is_current()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        var reference = new SqlReference(client);
        string generated = await reference.WriteAsync();
        Assert.Empty(AccessRules.Statements.Keys.Except(reference.Shown).Except(WithoutExample));
        GeneratedPage.Check("sql.md", generated);
    }

    [Fact]
    public void The_page_of_commands_is_current() => GeneratedPage.Check("commands.md", CommandReference.Write());

    [Fact]
    public void The_page_of_the_configuration_is_current() => GeneratedPage.Check("configuration.md", ParameterReference.Configuration());

    [Fact]
    public void The_page_of_ALTER_SYSTEM_is_current() => GeneratedPage.Check("parameters.md", ParameterReference.OfAlterSystem());

    [Fact]
    public void The_page_of_errors_is_current() => GeneratedPage.Check("errors.md", ErrorReference.Write());

    /// <summary>A code that is raised beside the table would be missing on the page.</summary>
    [Fact]
    public void Every_SQLSTATE_that_is_raised_comes_from_the_table()
    {
        IEnumerable<string> sources = Directory.EnumerateFiles(SqlReference.Beside("../../../src"), "*.cs", SearchOption.AllDirectories);
        Assert.DoesNotContain(sources.SelectMany(File.ReadLines), line => Regex.IsMatch(line, """(DbException|new|Error|Misfit|Refusal)\("[0-9][0-9A-Z]{4}", """));
    }
}
