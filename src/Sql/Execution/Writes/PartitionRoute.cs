using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>Finds the leaves of the rows that a statement writes. Rows are arrays whose slots are the root's ordinals. Immutable.</summary>
/// <param name="named">The table that the statement names.</param>
/// <param name="keys">Those of <see cref="PartitionRouter.Keys"/>.</param>
internal sealed class PartitionRoute(Partition named, Evaluator[] keys)
{
    /// <summary>The leaf of a row; or the partitioned table that has no partition for it.</summary>
    public Partition Find(Datum[] row, ExecutionContext context) => named.Router.Find(Values(row, context));

    /// <summary>The leaf of a new row; null when the row is outside of the named table's bounds. 23514 when it is inside, and no leaf takes it.</summary>
    /// <param name="mayTell">False when the error may not show values.</param>
    public Partition? Place(Datum[] row, ExecutionContext context, bool mayTell)
    {
        Datum[] values = Values(row, context);
        Partition found = named.Router.Find(values);
        if (!named.Holds(found))
        {
            return null;
        }

        return found.IsLeaf ? found : throw new DbException(
            SqlStates.CheckViolation, $"no partition of relation \"{found.Table.Name}\" found for row", mayTell && ShownValues.AreReadable(named.Reached, [-1], context) ? FailingKey(found, values, context) : null)
        {
            SchemaName = found.Table.Schema,
            TableName = found.Table.Name,
        };
    }

    /// <summary>0A000 when ON CONFLICT DO UPDATE has given a row the key of another leaf.</summary>
    public void RequireSameLeaf(Datum[] old, Datum[] row, ExecutionContext context)
    {
        if (Find(old, context) != Find(row, context))
        {
            throw new DbException(SqlStates.FeatureNotSupported, "invalid ON UPDATE specification", "The result tuple would appear in a different partition than the original tuple.");
        }
    }

    /// <summary>The row's leaf, and its index that one of the root works for; null when it has none.</summary>
    public (TableDef Leaf, TableIndex Index)? IndexOfLeaf(TableIndex working, Datum[] row, ExecutionContext context) =>
        Find(row, context) is var leaf && ClientView.IndexesOf(leaf.Table).FirstOrDefault(index => IndexShapes.InRoot(leaf, index) == working) is { } own ? (leaf.Table, own) : null;

    private Datum[] Values(Datum[] row, ExecutionContext context)
    {
        var values = new Datum[keys.Length];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = keys[i].Evaluate(row, context);
        }

        return values;
    }

    private string FailingKey(Partition parent, Datum[] values, ExecutionContext context)
    {
        IEnumerable<string> texts = named.Router.KeyOf(parent, values)
            .Select((part, i) => part.Value.IsNull ? "null" : TypeCodec.For(parent.KeyTypes[i]).ToText(part.Written, context.Evaluation.Types));
        return $"Partition key of the failing row contains ({string.Join(", ", PartitionText.Keys(parent, context.Evaluation, isPretty: true))}) = ({string.Join(", ", texts)}).";
    }
}
