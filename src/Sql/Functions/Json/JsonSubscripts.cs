using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary><c>SET j['a'][2] = value</c>. Unlike jsonb_set it makes what is missing on the way, and fills arrays with nulls.</summary>
internal static class JsonSubscripts
{
    private const int LongestGap = 16_000_000;

    /// <param name="subscripts">Texts and integers; 22004 for NULL.</param>
    internal static Datum Assign(Datum document, Datum value, Datum[] subscripts)
    {
        if (Array.Exists(subscripts, subscript => subscript.IsNull))
        {
            throw new DbException(SqlStates.NullValueNotAllowed, "jsonb subscript in assignment must not be null");
        }

        JsonNode root = document.IsNull ? Empty(isArray: subscripts[0].Kind == DatumKind.Int) : JsonOperators.Parse(document);
        string[] path = Array.ConvertAll(subscripts, subscript => subscript.Kind == DatumKind.Int ? $"{subscript.AsInt}" : subscript.AsText);
        return JsonbValue.Of(Changed(root, path, 0, value.IsNull ? JsonNode.Null : JsonOperators.Parse(value)));
    }

    private static JsonNode Empty(bool isArray) => isArray ? JsonNode.OfItems([]) : JsonNode.OfMembers([]);

    private static JsonNode Changed(JsonNode? node, string[] path, int level, JsonNode value)
    {
        StackGuard.Check();
        if (level == path.Length)
        {
            return value;
        }

        string step = level < JsonText.MaxDepth ? path[level] : throw JsonText.TooDeep();
        bool isIndex = int.TryParse(step, CultureInfo.InvariantCulture, out int index);
        index = node is null ? Math.Max(index, 0) : index < 0 ? index + node.Items.Count : index;
        node ??= Empty(isIndex);
        if (node.Kind == JsonKind.Object)
        {
            return JsonNode.OfMembers([.. node.Members, (step, Changed(node.Member(step), path, level + 1, value))]);
        }

        if (node.Kind != JsonKind.Array)
        {
            throw new DbException(SqlStates.InvalidParameterValue, "cannot replace existing key", "The path assumes key is a composite object, but it is a scalar value.");
        }

        if (!isIndex)
        {
            throw new DbException(SqlStates.InvalidTextRepresentation, $"path element at position {level + 1} is not an integer: \"{step}\"");
        }

        if (index < 0 || index - node.Items.Count > LongestGap)
        {
            throw new DbException(SqlStates.InvalidParameterValue, $"path element at position {level + 1} is out of range: {step}");
        }

        RunningStatement.RequireRoom(20L * index * path.Length);
        List<JsonNode> items = [.. node.Items, .. Enumerable.Repeat(JsonNode.Null, Math.Max(0, index + 1 - node.Items.Count))];
        items[index] = Changed(node.Item(index), path, level + 1, value);
        return JsonNode.OfItems(items);
    }
}
