using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>
/// Computes a <see cref="SearchKey"/> from stored rows. Only built-in functions run, so it needs no session and no rights.
/// </summary>
internal sealed class KeyTerms(TableDef table, SearchKey key) : ITermSource
{
    private readonly RowDecoder decoder = RowDecoder.InPlace(table, key.Fields);
    private readonly Datum[] row = new Datum[key.Fields.DefaultIfEmpty().Max() + 1];
    private (ExecutablePlan Plan, ExecutionContext Context)? computed;

    public uint SpaceId => table.SpaceId;

    public string Name => key.Index.Name;

    public object Identity => key.Identity;

    public IReadOnlyList<int> Fields => key.Fields;

    /// <summary>The sources of all search indexes of a catalog.</summary>
    public static List<ITermSource> Of(CatalogSnapshot catalog) =>
        [.. from table in catalog.AllRelations.OfType<TableDef>() from key in SearchKey.Of(table) select new KeyTerms(table, key)];

    public void AddTerms(ReadOnlySpan<byte> tuple, ITermSink terms)
    {
        try
        {
            decoder.Decode(tuple, row);
            if (Compute() is { IsNull: false } value)
            {
                key.Class.AddTerms(value, terms);
            }
        }
        catch (DbException error) when (!RunningStatement.IsInterruption(error))
        {
            // Each search then meets the row, and raises the error as a scan would.
            terms.Add([]);
        }
    }

    private Datum Compute()
    {
        if (key.Expressions is { Predicate: null, Keys: [BoundColumn column] })
        {
            return row[column.Column];
        }

        (ExecutablePlan plan, ExecutionContext context) = computed ??= Compile();
        return plan.Compute(context);
    }

    private (ExecutablePlan, ExecutionContext) Compile()
    {
        BoundExpression value = key.Expressions.Predicate is not { } predicate ? key.Value
            : new BoundCase(null, null, [new BoundWhen(predicate, key.Value)], null, key.Value.Type);
        return (ExecutablePlan.OverRow(value, []),
            new ExecutionContext(null!, new EvaluationContext(new TypeContext()), new StatementMemory(0)) { Parameters = row });
    }
}
