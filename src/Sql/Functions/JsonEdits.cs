using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>
/// jsonb_set, jsonb_insert and <c>#-</c>: change what stands at a path. A path goes down keys of objects and positions of arrays, which count from the end when they are
/// negative. Where its way is not there, nothing changes; only its last step may be new.
/// </summary>
internal static class JsonEdits
{
    private enum Edit { Replace, Set, InsertBefore, InsertAfter, Delete }

    internal static void Add(FunctionBuilder builder)
    {
        SqlType json = SqlType.Jsonb, path = SqlType.ArrayOf(SqlType.Text);
        builder.Scalar("jsonb_set", [json, path, json, SqlType.Bool], json, (a, _) => Run(a[0], a[1], a[2], a[3].AsBool ? Edit.Set : Edit.Replace));
        builder.Scalar("jsonb_set_lax", [json, path, json, SqlType.Bool, SqlType.Text], json, (a, _) => SetLax(a), isStrict: false);
        builder.Scalar("jsonb_insert", [json, path, json, SqlType.Bool], json, (a, _) => Run(a[0], a[1], a[2], a[3].AsBool ? Edit.InsertAfter : Edit.InsertBefore));

        // pg_proc of 0.1.0 lists the forms with three arguments.
        builder.Scalar("jsonb_set", [json, path, json], json, (a, _) => Run(a[0], a[1], a[2], Edit.Set));
        builder.Scalar("jsonb_insert", [json, path, json], json, (a, _) => Run(a[0], a[1], a[2], Edit.InsertBefore));
    }

    internal static void AddOperator(FunctionBuilder builder) =>
        builder.Binary("#-", SqlType.Jsonb, SqlType.ArrayOf(SqlType.Text), SqlType.Jsonb, (a, b) => Run(a, b, Datum.Null, Edit.Delete));

    /// <summary>The elements of a list of keys; 2202E when it has several dimensions.</summary>
    internal static Datum[] Flat(in Datum keys) => keys.AsArray.Lengths.Length > 1 ? throw ArrayShapes.WrongCount() : keys.AsArray.Elements;

    private static Datum SetLax(ReadOnlySpan<Datum> arguments)
    {
        (Datum document, Datum path, Datum value, Datum creates, Datum forNull) = (arguments[0], arguments[1], arguments[2], arguments[3], arguments[4]);
        Edit edit = creates.AsBool ? Edit.Set : Edit.Replace;
        return (forNull.IsNull ? null : forNull.AsText) switch
        {
            _ when document.IsNull || path.IsNull || creates.IsNull => Datum.Null,
            not null when !value.IsNull => Run(document, path, value, edit),
            "use_json_null" => Run(document, path, JsonbValue.Of(JsonNode.Null), edit),
            "delete_key" => Run(document, path, value, Edit.Delete),
            "return_target" => document,
            "raise_exception" => throw new DbException(SqlStates.NullValueNotAllowed, "JSON value must not be null"),
            _ => throw new DbException(SqlStates.InvalidParameterValue, "null_value_treatment must be delete_key, return_target, use_json_null or raise_exception"),
        };
    }

    private static Datum Run(in Datum document, in Datum path, in Datum value, Edit edit)
    {
        JsonNode root = JsonOperators.Parse(document);
        Datum[] steps = Flat(path);
        if (root.Kind is not (JsonKind.Object or JsonKind.Array))
        {
            throw new DbException(SqlStates.InvalidParameterValue, edit == Edit.Delete ? "cannot delete path in scalar" : "cannot set path in scalar");
        }

        bool isNothing = edit is Edit.Replace or Edit.Delete && root.Items.Count + root.Members.Count == 0;
        return steps.Length == 0 || isNothing ? document : JsonbValue.Of(Changed(root, steps, 0, edit == Edit.Delete ? null : JsonOperators.Parse(value), edit));
    }

    private static JsonNode Changed(JsonNode node, Datum[] steps, int level, JsonNode? value, Edit edit)
    {
        StackGuard.Check();
        if (steps[level].IsNull)
        {
            throw new DbException(SqlStates.NullValueNotAllowed, $"path element at position {level + 1} is null");
        }

        if (node.Kind is not (JsonKind.Object or JsonKind.Array))
        {
            return node;
        }

        return node.Kind == JsonKind.Object ? ChangedObject(node, steps, level, value, edit) : ChangedArray(node, steps, level, value, edit);
    }

    private static JsonNode ChangedObject(JsonNode node, Datum[] steps, int level, JsonNode? value, Edit edit)
    {
        string key = steps[level].AsText;
        List<(string Key, JsonNode Value)> members = [.. node.Members];
        int at = members.FindLastIndex(member => member.Key == key);
        if (level < steps.Length - 1)
        {
            if (at >= 0)
            {
                members[at] = (key, Changed(members[at].Value, steps, level + 1, value, edit));
            }
        }
        else if (edit == Edit.Delete)
        {
            members.RemoveAll(member => member.Key == key);
        }
        else if (at < 0 && edit != Edit.Replace)
        {
            members.Add((key, value!));
        }
        else if (at >= 0)
        {
            members[at] = edit is Edit.Set or Edit.Replace ? (key, value!)
                : throw new DbException(SqlStates.InvalidParameterValue, "cannot replace existing key", hint: "Try using the function jsonb_set to replace key value.");
        }

        return new JsonNode { Kind = JsonKind.Object, Members = members };
    }

    private static JsonNode ChangedArray(JsonNode node, Datum[] steps, int level, JsonNode? value, Edit edit)
    {
        if (!int.TryParse(steps[level].AsText, System.Globalization.NumberStyles.AllowLeadingSign, System.Globalization.CultureInfo.InvariantCulture, out int at))
        {
            throw new DbException(SqlStates.InvalidTextRepresentation, $"path element at position {level + 1} is not an integer: \"{steps[level].AsText}\"");
        }

        List<JsonNode> items = [.. node.Items];
        at = at < 0 ? at + items.Count : at;
        bool isThere = at >= 0 && at < items.Count;
        if (level < steps.Length - 1)
        {
            if (isThere)
            {
                items[at] = Changed(items[at], steps, level + 1, value, edit);
            }
        }
        else if (isThere)
        {
            Apply(items, at, value, edit);
        }
        else if (edit is not (Edit.Delete or Edit.Replace))
        {
            items.Insert(at < 0 ? 0 : items.Count, value!);
        }

        return new JsonNode { Kind = JsonKind.Array, Items = items };
    }

    private static void Apply(List<JsonNode> items, int at, JsonNode? value, Edit edit)
    {
        switch (edit)
        {
            case Edit.Delete:
                items.RemoveAt(at);
                break;
            case Edit.InsertBefore:
                items.Insert(at, value!);
                break;
            case Edit.InsertAfter:
                items.Insert(at + 1, value!);
                break;
            default:
                items[at] = value!;
                break;
        }
    }
}
