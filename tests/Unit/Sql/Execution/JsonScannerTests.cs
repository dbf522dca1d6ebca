using System.Text;
using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using Xunit;

namespace Picodata.Unit.Sql.Execution;

/// <summary>The scanner of stored jsonb gives up, or finds what the parser finds. Another program may have stored any text.</summary>
public sealed class JsonScannerTests
{
    private const string Document = """{"a": -10.5, "b": "x\n", "k": "жук", "o": {"k": [0, [], {}, {"k": null}], "t": true}, "z": false}""";

    [Fact]
    public void The_scanner_agrees_with_the_parser_on_damaged_texts()
    {
        var random = new Random(1);
        const string signs = "{}[]\",: \\u0-.1ekt\n";
        int found = 0;
        for (int round = 0; round < 20_000; round++)
        {
            var text = new StringBuilder(Document);
            for (int edits = random.Next(3); edits > 0; edits--)
            {
                int at = random.Next(text.Length);
                text.Remove(at, random.Next(2)).Insert(at, signs.AsSpan(random.Next(signs.Length), random.Next(2)));
            }

            found += Compare(text.ToString(), "abkoztn"[random.Next(7)].ToString()) ? 1 : 0;
        }

        Assert.InRange(found, 7_000, 15_000);
    }

    /// <summary>False when the scanner gives up.</summary>
    private static bool Compare(string text, string key)
    {
        byte[] json = Encoding.UTF8.GetBytes(text);
        if (!JsonScanner.TryFindMember(json, Encoding.UTF8.GetBytes(key), out (int Start, int Length) member))
        {
            return false;
        }

        JsonNode? expected = JsonText.Parse(text).Member(key);
        string value = Encoding.UTF8.GetString(json, member.Start, member.Length);
        Assert.Equal(expected is null ? "" : text[expected.Source], value);
        if (expected is { Kind: not JsonKind.Null } && JsonScanner.IsOwnText(json.AsSpan(member.Start, member.Length)))
        {
            Assert.Equal(JsonOperators.AsText(Datum.Null, expected, isBinary: true).AsText, value.Trim('"'));
        }

        return true;
    }
}
