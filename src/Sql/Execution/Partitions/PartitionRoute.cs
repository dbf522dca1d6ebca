using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>Finds the leaves of the rows that a statement writes. Rows have the columns of the named table. Immutable.</summary>
/// <param name="keys">The compiled <c>RouteKeys</c> of that table.</param>
internal sealed class PartitionRoute(Partition named, Evaluator[] keys)
{
    /// <summary>The table that the statement names.</summary>
    public Partition Named => named;

    /// <summary>The leaf of a row; or the partitioned table that has no partition for it.</summary>
    public Partition Find(Datum[] row, ExecutionContext context) => named.Router.Find(Values(row, context));

    /// <summary>The leaf of a new row; 23514 when no leaf of the named table takes it.</summary>
    /// <param name="mayTell">False when the error may not show values.</param>
    public Partition Place(Datum[] row, ExecutionContext context, bool mayTell)
    {
        Datum[] values = Values(row, context);
        Partition found = named.Router.Find(values);
        if (!named.Holds(found))
        {
            throw Outside(named.Table, mayTell ? ShownValues.FailingRow(named.Reached, row, context) : null);
        }

        return found.IsLeaf ? found : throw new DbException(
            SqlStates.CheckViolation, $"no partition of relation \"{found.Table.Name}\" found for row",
            mayTell && ShownValues.AreReadable(named.Reached, [-1], context) ? FailingKey(found, values, context) : null)
        {
            SchemaName = found.Table.Schema,
            TableName = found.Table.Name,
        };
    }

    /// <summary>23514 for a row outside of a table's bounds.</summary>
    public static DbException Outside(TableDef table, string? detail) =>
        new(SqlStates.CheckViolation, $"new row for relation \"{table.Name}\" violates partition constraint", detail)
        {
            SchemaName = table.Schema,
            TableName = table.Name,
        };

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
        IEnumerable<string> texts = named.Router.KeyOf(parent, values).Select(
            (part, i) => part.Value.IsNull ? "null" : TypeCodec.For(parent.KeyTypes[i]).ToText(part.Written, context.Evaluation.Types));
        IEnumerable<string> names = PartitionText.Keys(parent, context.Evaluation, isPretty: true);
        return $"Partition key of the failing row contains ({string.Join(", ", names)}) = ({string.Join(", ", texts)}).";
    }
}
