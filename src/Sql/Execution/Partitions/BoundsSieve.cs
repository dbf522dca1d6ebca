using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>
/// Finds the rows of an earlier time that lie outside of a partition's present bounds. Queries would miss these. A partition key has only
/// built-in functions, so no session is needed. Used by one thread.
/// </summary>
public sealed class BoundsSieve
{
    private readonly Partition holder;
    private readonly ExecutablePlan leafOid;
    private readonly RowDecoder decoder;
    private readonly ExecutionContext context;

    private BoundsSieve(Partition holder)
    {
        List<int> read = [];
        this.holder = holder;
        leafOid = ExecutablePlan.OverRow(holder.Router.TableOid(holder.AsRoot(Binder.TableSource(holder.Table).Range)), read);
        decoder = RowDecoder.InPlace(holder.Table, read);
        context = new ExecutionContext(null!, new EvaluationContext(new TypeContext()), new StatementMemory(0))
        {
            Parameters = new Datum[holder.Table.Columns.Count],
        };
    }

    /// <summary>True when a stored row belongs to a leaf whose rows are in this space.</summary>
    public bool Holds(ReadOnlySpan<byte> row)
    {
        try
        {
            decoder.Decode(row, context.Parameters);
            return holder.Catalog.PartitionOf((uint)leafOid.Compute(context).AsInt) is { IsLeaf: true } leaf && leaf.Holder == holder;
        }
        catch (DbException error) when (DataErrors.Include(error))
        {
            // No partition takes a row whose key cannot be computed.
            return false;
        }
    }

    /// <summary>Null for a table that is in no tree of partitions.</summary>
    internal static BoundsSieve? Of(CatalogSnapshot catalog, uint spaceId) =>
        catalog.PartitionOf(catalog.FindTableBySpace(spaceId)) is { } holder ? new BoundsSieve(holder) : null;
}
