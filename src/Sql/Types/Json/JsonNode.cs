using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

public enum JsonKind : byte { Null, Bool, Number, String, Array, Object }

/// <summary>A parsed JSON value. Nodes know where they stand in the text they were read from.</summary>
public class JsonNode
{
    public required JsonKind Kind { get; init; }

    public bool IsContainer => Kind is JsonKind.Array or JsonKind.Object;

    public bool Bool { get; init; }

    /// <summary>String: its characters; number: its digits as written.</summary>
    public string Text { get; init; } = "";

    /// <summary>The value of a number, parsed at each call; 22003 when numeric cannot hold it.</summary>
    public Numeric Number => Numeric.Parse(Text);

    /// <summary>True for a short integer whose text is its normal form.</summary>
    internal bool IsPlainInteger => Kind == JsonKind.Number && Text.Length < 20 && Text.AsSpan(Text[0] == '-' ? 1 : 0) is var digits
        && !digits.ContainsAnyExceptInRange('0', '9') && (digits[0] != '0' || Text.Length == 1);

    /// <summary>As json_typeof says it.</summary>
    public virtual string TypeName => Kind == JsonKind.Bool ? "boolean" : Kind.ToString().ToLowerInvariant();

    /// <summary>Elements of an array.</summary>
    public List<JsonNode> Items { get => field ??= []; init; }

    /// <summary>Members of an object in the order of the text, duplicates included.</summary>
    public List<(string Key, JsonNode Value)> Members { get => field ??= []; init; }

    /// <summary>Where the value stands in its source text.</summary>
    public Range Source { get; init; }

    public static readonly JsonNode Null = new() { Kind = JsonKind.Null };

    public static JsonNode OfString(string text) => new() { Kind = JsonKind.String, Text = text };

    public static JsonNode OfNumber(string digits) => new() { Kind = JsonKind.Number, Text = digits };

    public static JsonNode OfNumber(Numeric value) => OfNumber(value.ToString());

    public static JsonNode OfItems(List<JsonNode> items) => new() { Kind = JsonKind.Array, Items = items };

    public static JsonNode OfMembers(List<(string Key, JsonNode Value)> members) => new() { Kind = JsonKind.Object, Members = members };

    public static JsonNode OfBool(bool value) => new() { Kind = JsonKind.Bool, Bool = value };

    /// <summary>Value of the last member with this key, or null.</summary>
    public JsonNode? Member(string key)
    {
        for (int i = Members.Count - 1; i >= 0; i--)
        {
            if (Members[i].Key == key)
            {
                return Members[i].Value;
            }
        }

        return null;
    }

    /// <summary>Element by position; negative counts from the end; null when there is none.</summary>
    public JsonNode? Item(long index)
    {
        index = index < 0 ? index + Items.Count : index;
        return index >= 0 && index < Items.Count ? Items[(int)index] : null;
    }

    /// <summary>jsonb's text: one blank after colon and comma, keys by length then bytes, last duplicate wins, numbers as numeric.</summary>
    public string ToNormalText()
    {
        if (IsPlainInteger)
        {
            return Text;
        }

        var text = new StringBuilder();
        AppendNormal(text, 0);
        return text.ToString();
    }

    private void AppendNormal(StringBuilder text, int depth)
    {
        StackGuard.Check();
        if (depth >= JsonText.MaxDepth && IsContainer)
        {
            throw JsonText.TooDeep();
        }

        RunningStatement.RequireRoom(2L * text.Length);
        switch (Kind)
        {
            case JsonKind.Null:
                text.Append("null");
                break;
            case JsonKind.Bool:
                text.Append(Bool ? "true" : "false");
                break;
            case JsonKind.Number:
                text.Append(IsPlainInteger ? Text : Numeric.Parse(Text).ToString());
                break;
            case JsonKind.String:
                JsonText.AppendQuoted(text, Text);
                break;
            case JsonKind.Array:
                text.Append('[');
                for (int i = 0; i < Items.Count; i++)
                {
                    text.Append(i > 0 ? ", " : "");
                    Items[i].AppendNormal(text, depth + 1);
                }

                text.Append(']');
                break;
            default:
                AppendMembers(text, depth);
                break;
        }
    }

    private void AppendMembers(StringBuilder text, int depth)
    {
        text.Append('{');
        bool first = true;
        foreach ((string key, JsonNode value) in SortedMembers())
        {
            text.Append(first ? "" : ", ");
            JsonText.AppendQuoted(text, key);
            text.Append(": ");
            value.AppendNormal(text, depth + 1);
            first = false;
        }

        text.Append('}');
    }

    /// <summary>Members as jsonb keeps them: unique, by length of the key's UTF-8 form, then by its bytes.</summary>
    public List<(string Key, JsonNode Value)> SortedMembers()
    {
        int inOrder = 1;
        while (inOrder < Members.Count && CompareKeys(Members[inOrder - 1].Key, Members[inOrder].Key) < 0)
        {
            inOrder++;
        }

        if (inOrder >= Members.Count)
        {
            return Members;
        }

        var unique = new Dictionary<string, JsonNode>(StringComparer.Ordinal);
        foreach ((string key, JsonNode value) in Members)
        {
            unique[key] = value;
        }

        return [.. unique.Select(member => (member.Key, member.Value)).OrderBy(member => member.Key, Comparer<string>.Create(CompareKeys))];
    }

    private static int CompareKeys(string left, string right) =>
        Encoding.UTF8.GetByteCount(left) - Encoding.UTF8.GetByteCount(right) is not 0 and var order ? order : DatumComparer.CompareText(left, right);

    /// <summary>Equality of jsonb values: numbers by value, objects without regard to order and earlier duplicates.</summary>
    public bool ValueEquals(JsonNode other) => Kind == other.Kind
        && (Kind == JsonKind.String || (IsPlainInteger && other.IsPlainInteger) ? Text == other.Text
            : ToNormalKey() == other.ToNormalKey());

    private string ToNormalKey()
    {
        StackGuard.Check();
        return Kind switch
        {
            JsonKind.Number => Numeric.Parse(Text).TrimScale().ToString(),
            JsonKind.Array => "[" + string.Join(",", Items.Select(item => item.ToNormalKey())) + "]",
            JsonKind.Object => "{" + string.Join(",", SortedMembers().Select(member => JsonText.Quote(member.Key) + ":" + member.Value.ToNormalKey())) + "}",
            _ => ToNormalText(),
        };
    }
}
