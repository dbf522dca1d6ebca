using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The item methods of one evaluation of a path, but for <c>.size()</c>, which depends on the mode.</summary>
internal sealed class PathMethods(JsonNode root)
{
    /// <summary>The ids that <c>.keyvalue()</c> has given to objects.</summary>
    private Dictionary<JsonNode, int>? ids;

    public static bool IsString(JsonNode item) => item.Kind == JsonKind.String && item is not PathMoment;

    public IEnumerable<JsonNode> Apply(PathNode method, JsonNode item) => method.Text switch
    {
        "type" => [JsonNode.OfString(item.TypeName)],
        "keyvalue" => item.Kind == JsonKind.Object ? Pairs(item) : throw Misapplied(method, SqlStates.SqlJsonObjectNotFound, "an object"),
        "datetime" => IsString(item) ? [PathMoment.Read(item.Text, method.Right?.Literal.Text)] : throw Misapplied(method, SqlStates.InvalidArgumentForSqlJsonDatetimeFunction, "a string"),
        "double" => IsString(item) || item.Kind == JsonKind.Number ? [AsDouble(item)] : throw Misapplied(method, SqlStates.NonNumericSqlJsonItem, "a string or numeric value"),
        _ when item.Kind != JsonKind.Number => throw Misapplied(method, SqlStates.NonNumericSqlJsonItem, "a numeric value"),
        "abs" => [JsonNode.OfNumber(item.Number.Abs())],
        "floor" => [JsonNode.OfNumber(item.Number.Floor())],
        _ => [JsonNode.OfNumber(item.Number.Ceiling())],
    };

    private static DbException Misapplied(PathNode method, string state, string wanted) =>
        new(state, $"jsonpath item method .{method.Text}() can only be applied to {wanted}");

    private static JsonNode AsDouble(JsonNode item)
    {
        if (!double.TryParse(item.Text, NumberStyles.Float, CultureInfo.InvariantCulture, out double value) || !double.IsFinite(value))
        {
            throw new DbException(SqlStates.NonNumericSqlJsonItem, "argument of jsonpath item method .double() is not a valid double precision number");
        }

        return item.Kind == JsonKind.Number ? item : JsonNode.OfNumber(Numeric.FromDouble(value));
    }

    private IEnumerable<JsonNode> Pairs(JsonNode item)
    {
        ids ??= new() { [root] = 0 };
        ids.TryAdd(item, ids.Count);
        RunningStatement.RequireRoom(256L * ids.Count);
        JsonNode id = JsonNode.OfNumber(Numeric.FromInt64(ids[item]));
        return item.SortedMembers().Select(member => JsonNode.OfMembers([("id", id), ("key", JsonNode.OfString(member.Key)), ("value", member.Value)]));
    }
}
