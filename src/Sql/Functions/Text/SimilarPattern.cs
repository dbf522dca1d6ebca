using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>
/// SQL's SIMILAR TO patterns as regular expressions: <c>%</c> and <c>_</c> as in LIKE, <c>| * + ? {} () []</c> as in POSIX, and
/// for substring two marks (escape and quote) around the part that is wanted.
/// </summary>
internal static class SimilarPattern
{
    /// <summary>The pattern as a regular expression over the whole text. A null escape means backslash.</summary>
    internal static string ToRegex(string pattern, string? escape)
    {
        string mark = escape ?? "\\";
        if (mark.Length > 1)
        {
            throw new DbException(SqlStates.InvalidEscapeSequence, "invalid escape string", hint: "Escape string must be empty or one character.");
        }

        var result = new StringBuilder("^(?:");
        int marks = 0, brackets = 0, firstMember = 0;
        for (int i = 0; i < pattern.Length; i++)
        {
            char c = pattern[i];
            if (mark.Length == 1 && c == mark[0])
            {
                if (++i >= pattern.Length)
                {
                    throw new DbException(SqlStates.InvalidEscapeSequence, "invalid escape string");
                }

                result.Append(pattern[i] == '"' && brackets == 0 ? Separator(++marks) : "\\" + pattern[i]);
            }
            else if (brackets > 0)
            {
                bool opensClass = c == '[' && pattern.AsSpan(i + 1) is [':' or '.' or '=', ..];
                brackets += opensClass ? 1 : c == ']' && i > firstMember ? -1 : 0;
                result.Append(c == '\\' ? "\\\\" : c.ToString());
            }
            else
            {
                brackets = c == '[' ? 1 : 0;
                firstMember = i + (pattern.AsSpan(i).StartsWith("[^") ? 2 : 1);
                result.Append(c switch
                {
                    '%' => ".*",
                    '_' => ".",
                    '(' => "(?:",
                    '\\' or '.' or '^' or '$' => "\\" + c,
                    _ => c.ToString(),
                });
            }
        }

        return result.Append(")$").ToString();
    }

    /// <summary>Around the wanted part: what stands before takes as little as it can, the part as much.</summary>
    private static string Separator(int number) => number switch
    {
        1 => "){1,1}?(",
        2 => "){1,1}(?:",
        _ => throw new DbException(SqlStates.InvalidUseOfEscapeCharacter, "SQL regular expression may not contain more than two escape-double-quote separators"),
    };
}
