using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>The errors of writes to system spaces.</summary>
public sealed class SystemWriterTests
{
    [Fact]
    public async Task A_duplicate_row_is_refused_with_the_name_of_its_object()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        using Transaction transaction = bench.Database.BeginTransaction(IsolationLevel.ReadCommitted, false);
        transaction.BeginStatement();
        var writer = new SystemWriter(transaction);
        ReadOnlyMemory<byte> row = new RowBuilder(1).Text("twice").Row();
        writer.Insert(SystemSpaces.Schema, row);

        DbException refused = Assert.Throws<DbException>(() => writer.Insert(SystemSpaces.Schema, row));
        Assert.Equal(SqlStates.DuplicateObject, refused.SqlState);
        Assert.Equal("object \"twice\" already exists", refused.Message);
        Assert.Equal("choose another name; if another session created an object at the same time, run the statement again", refused.Hint);
    }
}
