using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>Reads the text form of rows and ranges: fields between punctuation, with double quotes and backslashes.</summary>
/// <param name="kind">What the text should be, for errors (22P02).</param>
internal sealed class FieldReader(string text, string kind)
{
    private int at;

    public DbException Malformed(string detail) => new(SqlStates.InvalidTextRepresentation, $"malformed {kind} literal: \"{text}\"", detail);

    /// <summary>Takes a word or a sign, behind blanks and in either case.</summary>
    public bool Accept(string word)
    {
        ReadOnlySpan<char> rest = text.AsSpan(at).TrimStart();
        bool isThere = rest.StartsWith(word, StringComparison.OrdinalIgnoreCase);
        at = isThere ? text.Length - rest.Length + word.Length : at;
        return isThere;
    }

    /// <summary>Takes one of the signs and tells which.</summary>
    public string Expect(params string[] signs) =>
        Array.Find(signs, Accept) ?? throw Malformed($"Expected \"{string.Join("\" or \"", signs)}\" at character {at + 1}.");

    public void ExpectEnd()
    {
        if (!text.AsSpan(at).IsWhiteSpace())
        {
            throw Malformed($"Junk after character {at}.");
        }
    }

    /// <summary>The field up to one of <paramref name="ends"/>; null when nothing stands there.</summary>
    public string? ReadField(string ends)
    {
        RunningStatement.ThrowIfCancelled();
        var field = new StringBuilder();
        int start = at;
        for (bool isQuoted = false; isQuoted || !ends.Contains(Peek(0)); at++)
        {
            bool escapes = Peek(0) == '\\' || (isQuoted && Peek(0) == '"' && Peek(1) == '"');
            at += escapes ? 1 : 0;
            if (escapes || Peek(0) != '"')
            {
                field.Append(Peek(0));
            }
            else
            {
                isQuoted = !isQuoted;
            }
        }

        return at == start ? null : field.ToString();
    }

    private char Peek(int ahead) => at + ahead < text.Length ? text[at + ahead] : throw Malformed("Unexpected end of input.");
}
