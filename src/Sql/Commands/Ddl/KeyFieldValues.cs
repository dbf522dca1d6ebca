using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Types;
using Picodata.Storage.Files;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql.Commands;

/// <summary>Computes the <see cref="KeyFields"/> of one index from stored rows.</summary>
internal sealed class KeyFieldValues
{
    private readonly (ExecutablePlan Value, ColumnCodec Codec)[] fields;
    private readonly ExecutablePlan? predicate;
    private readonly RowDecoder forPredicate, forKeys;
    private readonly Datum[] row;

    public KeyFieldValues(TableDef table, IReadOnlyList<IndexPart> parts, IndexExpressions expressions)
    {
        var read = new List<int>();
        predicate = expressions.Predicate is { } condition ? ExecutablePlan.OverRow(condition, read) : null;
        forPredicate = RowDecoder.InPlace(table, read);

        read = [];
        (int Ordinal, BoundExpression Value)[] computed = [.. expressions.Fields(table, parts).OrderBy(field => field.Ordinal)];
        fields = [.. computed.Select(field => (ExecutablePlan.OverRow(field.Value, read), TableCodecs.Of(table.Columns[field.Ordinal])))];
        forKeys = RowDecoder.InPlace(table, read);
        Ordinals = [.. computed.Select(field => field.Ordinal)];
        CallsRoutines = expressions.All.Any(
            expression => ExpressionRewriter.Any(expression, node => node is BoundCall { Function.Definition.Stored: not null }));
        row = new Datum[table.Columns.Count];
    }

    /// <summary>In ascending order.</summary>
    public int[] Ordinals { get; }

    public bool CallsRoutines { get; }

    /// <summary>Writes the values of a row's fields one after the other.</summary>
    public void Write(ReadOnlySpan<byte> tuple, ExecutionContext context, MsgPackWriter output)
    {
        context.Parameters = row;
        forPredicate.Decode(tuple, row);
        bool isIndexed = predicate is null || predicate.Compute(context) is { IsNull: false, AsBool: true };
        if (isIndexed)
        {
            forKeys.Decode(tuple, row);
        }

        foreach ((ExecutablePlan value, ColumnCodec codec) in fields)
        {
            codec.Write(isIndexed ? value.Compute(context) : Datum.Null, output);
        }
    }
}
