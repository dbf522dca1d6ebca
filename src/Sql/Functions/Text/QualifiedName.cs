using System.Text.RegularExpressions;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>parse_ident: the parts of a name with dots, unquoted or folded to lower case.</summary>
internal static partial class QualifiedName
{
    /// <summary>An array of text; 22023 when the text is no name.</summary>
    /// <param name="isStrict">Nothing may follow the name.</param>
    public static Datum Split(string text, bool isStrict)
    {
        var parts = new List<Datum>();
        for (Match part = Part().Match(text); part.Success; part = part.NextMatch())
        {
            RunningStatement.ThrowIfCancelled(parts.Count);
            string name = part.Groups[1].Value;
            parts.Add(Datum.Text(name[0] == '"' ? LargeText.Replace(name[1..^1], "\"\"", "\"") : name.ToLowerInvariant()));
            if (part.Groups[2].Success)
            {
                continue;
            }

            if (isStrict && part.Index + part.Length < text.Length)
            {
                break;
            }

            return Datum.Array(DatumArray.Of(SqlType.Text, [.. parts]));
        }

        throw new DbException(SqlStates.InvalidParameterValue, $"string is not a valid identifier: \"{text}\"");
    }

    [GeneratedRegex("""\G(?>\s*)("(?>(?:[^"]+|"")+)"|[A-Za-z_\u0080-\uffff][A-Za-z0-9_$\u0080-\uffff]*)\s*(\.)?""")]
    private static partial Regex Part();
}
