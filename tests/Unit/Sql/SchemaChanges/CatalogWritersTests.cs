using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.Sql.SchemaChanges;

/// <summary>The record of the last commit under each lock is bounded, and errs towards a conflict.</summary>
public sealed class CatalogWritersTests
{
    [Fact]
    public async Task A_forgotten_part_still_counts_as_changed()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        var writers = new CatalogWriters(bench.Database, _ => bench.Engine.State);
        long first = Commit(1, count: 1);
        Assert.Equal((first, 0L), (writers.LastCommitOf(CatalogPart.Definition(1)), writers.LastCommitOf(CatalogPart.Definition(0))));

        long second = Commit(2, CatalogWriters.MostParts);
        Assert.InRange(writers.LastCommitOf(CatalogPart.Definition(1)), first, second);
        Assert.Equal(second, writers.LastCommitOf(CatalogPart.Definition(0)));

        long Commit(uint from, int count)
        {
            using Transaction transaction = bench.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            transaction.BeginStatement();
            SystemWriter.Check(transaction.RaiseCounter(CatalogKey.LastTypeId.Prefix, from));
            for (uint oid = from; oid < from + count; oid++)
            {
                writers.Enter(transaction, CatalogPart.Definition(oid), isExclusive: true);
            }

            transaction.EndStatement();
            transaction.Commit();
            return transaction.EndLsn!.Value;
        }
    }
}
