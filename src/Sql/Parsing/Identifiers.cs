using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>Quotes names, and reads qualified names from strings.</summary>
internal static class Identifiers
{
    /// <summary>A name as it can stand in SQL: quoted unless it is a plain lower-case word that is not reserved.</summary>
    public static string Quote(string name)
    {
        bool plain = name.Length > 0 && (char.IsAsciiLetterLower(name[0]) || name[0] == '_')
            && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '_')
            && (Keywords.Find(name) is var keyword && (keyword == Keyword.None || keyword > Keyword.LastColumnName));
        return plain ? name : "\"" + LargeText.Replace(name, "\"", "\"\"") + "\"";
    }

    /// <summary>The name with its schema.</summary>
    public static string Qualify(string schema, string name) => Quote(schema) + "." + Quote(name);

    /// <summary>Parts of a qualified name: quoted ones as they are, others in lower case. 42602 when it is malformed.</summary>
    public static List<string> Split(string name)
    {
        var parts = new List<string>();
        int at = 0;
        string text = name.Trim();
        while (true)
        {
            if (at < text.Length && text[at] == '"')
            {
                parts.Add(Quoted(text, ref at));
            }
            else
            {
                int dot = text.IndexOf('.', at);
                int end = dot < 0 ? text.Length : dot;
                parts.Add(text[at..end].Trim().ToLowerInvariant());
                at = end;
            }

            if (parts[^1].Length == 0 || (at < text.Length && text[at] != '.'))
            {
                throw new DbException(SqlStates.InvalidName, "invalid name syntax");
            }

            if (at++ >= text.Length)
            {
                return parts;
            }
        }
    }

    private static string Quoted(string text, ref int at)
    {
        var part = new System.Text.StringBuilder();
        for (at++; at < text.Length; at++)
        {
            if (text[at] != '"')
            {
                part.Append(text[at]);
            }
            else if (at + 1 < text.Length && text[at + 1] == '"')
            {
                part.Append(text[++at]);
            }
            else
            {
                at++;
                return part.ToString();
            }
        }

        throw new DbException(SqlStates.InvalidName, "invalid name syntax");
    }

    /// <summary>The bare name of an object of pg_catalog; null when another schema is named.</summary>
    public static string? BuiltInName(string text) => Split(text) is ([_] or ["pg_catalog", _]) and var parts ? parts[^1] : null;
}
