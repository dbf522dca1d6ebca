using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>Reads the pieces of the text forms of tsvector and tsquery. Errors are 42601.</summary>
internal sealed class LexemeScanner(string text, SqlType type)
{
    private int at;

    /// <summary>The next character; zero at the end.</summary>
    public char Next => at < text.Length ? text[at] : '\0';

    public ReadOnlySpan<char> Rest => text.AsSpan(at);

    public static bool IsSpace(char value) => value is ' ' or (>= '\t' and <= '\r');

    public void Skip(int count = 1) => at += count;

    public bool Accept(char wanted)
    {
        bool isThere = Next == wanted;
        at += isThere ? 1 : 0;
        return isThere;
    }

    /// <summary>Goes behind white space and the given characters; false at the end.</summary>
    public bool SkipSpaces(string also = "")
    {
        RunningStatement.ThrowIfCancelled();
        while (IsSpace(Next) || also.Contains(Next))
        {
            at++;
        }

        return Next != '\0';
    }

    /// <summary>A word in single quotes, or one up to white space or one of <paramref name="ends"/>. A backslash takes the next character as it is.</summary>
    public string Word(string ends)
    {
        var word = new StringBuilder();
        bool isQuoted = Accept('\'');
        while (isQuoted ? !Accept('\'') || Next == '\'' : word.Length == 0 || !(Next == '\0' || IsSpace(Next) || ends.Contains(Next)))
        {
            Accept('\\');
            word.Append(Next == '\0' ? throw Error() : text[at++]);
        }

        return word.Length > 0 ? word.ToString() : throw Error();
    }

    /// <summary>All up to one of <paramref name="ends"/>, as it stands.</summary>
    /// <param name="least">Characters that are taken in any case.</param>
    public string Until(string ends, int least)
    {
        int start = at, length = Rest[least..].IndexOfAny(ends);
        at = length < 0 ? text.Length : at + least + length;
        return text[start..at];
    }

    /// <summary>Digits; a larger number than <paramref name="most"/> gives that.</summary>
    public int Number(int most)
    {
        int number = char.IsAsciiDigit(Next) ? 0 : throw Error();
        while (char.IsAsciiDigit(Next))
        {
            number = Math.Min(most, (number * 10) + text[at++] - '0');
        }

        return number;
    }

    public DbException Error(string what = "syntax error") =>
        new(SqlStates.SyntaxError, $"{what} in {type.Name}: \"{TextPosition.Excerpt(text, 0, text.Length)}\"");
}
