using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>
/// Text: <c>"a"=>"1", "b"=>NULL</c>; the quotes are optional in input.
/// Binary and stored: the number of pairs, then each key and value after its length. All numbers have four bytes, and NULL has length -1.
/// </summary>
internal sealed class HstoreCodec() : CustomCodec(SqlType.Hstore)
{
    public override Datum ParseText(string text, TypeContext context) => HstoreValue.Of(Pairs(text));

    public override string ToText(in Datum value, TypeContext context) => string.Join(
        ", ", value.As<HstoreValue>().Pairs.Select(pair => $"{Quoted(pair.Key)}=>{(pair.Value is null ? "NULL" : Quoted(pair.Value))}"));

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        var pairs = new List<(string, string?)>();
        int count = ReadNumber(ref bytes);
        for (int i = 0; i < count; i++)
        {
            RunningStatement.ThrowIfCancelled(i + 1);
            pairs.Add((ReadString(ref bytes, context) ?? throw NullKey(), ReadString(ref bytes, context)));
        }

        return count >= 0 && bytes.IsEmpty ? HstoreValue.Of(pairs) : throw BadBinary("the number of pairs is wrong");
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        IReadOnlyList<(string Key, string? Value)> pairs = value.As<HstoreValue>().Pairs;
        WriteNumber(pairs.Count, output);
        foreach (string? text in pairs.SelectMany(pair => new[] { pair.Key, pair.Value }))
        {
            byte[]? bytes = text is null ? null : context.Encoding.Encode(text);
            WriteNumber(bytes?.Length ?? -1, output);
            output.Write(bytes);
        }
    }

    public static DbException NullKey() => new(SqlStates.NullValueNotAllowed, "null value not allowed for hstore key");

    private static string Quoted(string text) => $"\"{LargeText.Replace(LargeText.Replace(text, "\\", "\\\\"), "\"", "\\\"")}\"";

    private static IEnumerable<(string, string?)> Pairs(string text)
    {
        for (int at = SkipBlanks(text, 0); at < text.Length; at = SkipBlanks(text, at))
        {
            (string key, _) = ReadWord(text, ref at, '=');
            at = SkipBlanks(text, at);
            at = text.AsSpan(at).StartsWith("=>") ? SkipBlanks(text, at + 2) : throw Malformed(text, at);
            (string value, bool isQuoted) = ReadWord(text, ref at, ',');
            yield return (key, !isQuoted && value.Equals("null", StringComparison.OrdinalIgnoreCase) ? null : value);

            at = SkipBlanks(text, at);
            at = at == text.Length ? at : text[at] == ',' ? at + 1 : throw Malformed(text, at);
        }
    }

    /// <param name="end">Ends a word without quotes, as a blank does.</param>
    private static (string Word, bool IsQuoted) ReadWord(string text, ref int at, char end)
    {
        bool isQuoted = at == text.Length || text[at] == '=' ? throw Malformed(text, at) : text[at] == '"';
        var word = new StringBuilder();
        int first = at += isQuoted ? 1 : 0;
        for (; at < text.Length && (isQuoted ? text[at] != '"' : at == first || (text[at] != end && !IsBlank(text[at]))); at++)
        {
            RunningStatement.ThrowIfCancelled(at + 1);
            at += text[at] == '\\' ? 1 : 0;
            word.Append(at < text.Length ? text[at] : throw Malformed(text, at));
        }

        at += !isQuoted ? 0 : at < text.Length ? 1 : throw Malformed(text, at);
        return (word.ToString(), isQuoted);
    }

    private static bool IsBlank(char c) => c is ' ' or (>= '\t' and <= '\r');

    private static int SkipBlanks(string text, int at)
    {
        while (at < text.Length && IsBlank(text[at]))
        {
            at++;
        }

        return at;
    }

    private static DbException Malformed(string text, int at) => new(
        SqlStates.SyntaxError,
        at < text.Length ? $"syntax error in hstore, at character {at + 1}" : "syntax error in hstore: unexpected end of string",
        hint: "Write pairs as key=>value, separated by commas.");

    private static void WriteNumber(int number, IBufferWriter<byte> output)
    {
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(sizeof(int)), number);
        output.Advance(sizeof(int));
    }

    private int ReadNumber(ref ReadOnlySpan<byte> bytes)
    {
        int number = BinaryPrimitives.TryReadInt32BigEndian(bytes, out int read) ? read : throw BadBinary("a length is missing");
        bytes = bytes[sizeof(int)..];
        return number;
    }

    private string? ReadString(ref ReadOnlySpan<byte> bytes, TypeContext context)
    {
        int length = ReadNumber(ref bytes);
        string? text = length < 0 ? null
            : length <= bytes.Length ? context.Encoding.Decode(bytes[..length])
            : throw BadBinary("a text is cut off");
        bytes = bytes[Math.Max(length, 0)..];
        return text;
    }
}
