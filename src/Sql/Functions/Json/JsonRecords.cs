using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>Rows from the objects of one json or jsonb value: each column reads the member of its name.</summary>
/// <param name="function">The name that errors give.</param>
internal sealed class JsonRecords(string function, IReadOnlyList<RangeColumn> columns, Datum json, TypeContext context)
{
    private bool IsBinary => json.Kind == DatumKind.Custom;

    /// <param name="defaults">A record with the values of the columns that have no member, or NULL.</param>
    public Datum[] One(Datum defaults) => Row(JsonOperators.Parse(json), defaults);

    /// <summary>As <see cref="One"/> for each element of an array.</summary>
    public IEnumerable<Datum[]> All(Datum defaults) => JsonOperators.Parse(json) is { Kind: JsonKind.Array } array
        ? array.Items.Select(item => Row(item, defaults))
        : throw new DbException(SqlStates.InvalidParameterValue, $"cannot call {function} on a non-array");

    private Datum[] Row(JsonNode node, Datum defaults)
    {
        RunningStatement.ThrowIfCancelled();
        if (node.Kind != JsonKind.Object)
        {
            throw new DbException(SqlStates.InvalidParameterValue, $"{function} makes rows of objects, not of a JSON {node.TypeName}");
        }

        Datum[] row = defaults.IsNull ? new Datum[columns.Count] : [.. defaults.AsRecord];
        for (int i = 0; i < row.Length; i++)
        {
            row[i] = node.Member(columns[i].Name) is { } member ? Read(member, columns[i].Type, columns[i], row[i]) : row[i];
        }

        return row;
    }

    /// <param name="before">What the column held. A nested record keeps the fields that the object does not name.</param>
    private Datum Read(JsonNode node, SqlType type, RangeColumn column, Datum before = default)
    {
        StackGuard.Check();
        if (node.Kind == JsonKind.Null)
        {
            return Datum.Null;
        }

        if (type.IsArray && node.Kind != JsonKind.String)
        {
            return Datum.Array(ReadArray(node, type.Element!, column));
        }

        if (type.Definition is ICompositeType composite && node.Kind != JsonKind.String)
        {
            RangeColumn[] fields = composite.Columns;
            return composite.Make(new JsonRecords(function, fields, json, context).Row(node, before));
        }

        bool keepsQuotes = node.Kind == JsonKind.String && (type == SqlType.Json || type == SqlType.Jsonb);
        string text = keepsQuotes ? JsonText.Quote(node.Text) : JsonOperators.AsText(json, node, IsBinary).AsText;
        return CastTable.ApplyModifier(type, column.TypeModifier, TypeCodec.For(type).ParseText(text, column.TypeModifier, context), isExplicit: false);
    }

    /// <summary>The first elements tell how many dimensions there are.</summary>
    private DatumArray ReadArray(JsonNode node, SqlType element, RangeColumn column)
    {
        List<JsonNode> level = [node];
        var lengths = new List<int>();
        do
        {
            lengths.Add(level[0].Items.Count);
            ArrayShapes.CheckDimensions(lengths.Count);
            if (level.Find(item => item.Kind != JsonKind.Array || item.Items.Count != lengths[^1]) is { } odd)
            {
                string message = odd.Kind == JsonKind.Array ? "malformed JSON array" : "expected JSON array";
                throw new DbException(SqlStates.InvalidTextRepresentation, message, hint: $"See the value of key \"{column.Name}\".");
            }

            level = [.. level.SelectMany(item => item.Items)];
        }
        while (level is [{ Kind: JsonKind.Array }, ..]);
        return level.Count == 0
            ? DatumArray.Of(element)
            : new DatumArray(element, [.. level.Select(item => Read(item, element, column))], [.. lengths], [.. lengths.Select(_ => 1)]);
    }
}
