using System.Globalization;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

internal enum PathToken { End, Symbol, Word, String, Variable, Number }

/// <summary>The tokens of an SQL/JSON path, one at a time. Errors are 42601, but for escapes that are no characters.</summary>
internal sealed class PathLexer(string source)
{
    private const string Blanks = " \t\n\r\f";
    private const string Symbols = "?%$.[]{}()|&!=<>@#,*:-+/";

    private int at;

    public PathToken Kind { get; private set; }

    /// <summary>Without quotes, with its escapes read.</summary>
    public string Text { get; private set; } = "";

    public DbException Error(string what = "syntax error") =>
        new(SqlStates.SyntaxError, Kind == PathToken.End ? $"{what} at end of jsonpath input" : $"{what} at or near \"{Text}\" of jsonpath input");

    /// <summary>Moves to the next token and gives the text of the one before.</summary>
    public string Next()
    {
        string before = Text;
        RunningStatement.ThrowIfCancelled();
        SkipBlanks();
        (Kind, Text) = Peek() switch
        {
            '\0' => (PathToken.End, ""),
            '"' => (PathToken.String, ReadQuoted()),
            '$' when Peek(1) == '"' || IsLetter(Peek(1)) => (PathToken.Variable, source[++at] == '"' ? ReadQuoted() : ReadWord()),
            var c when char.IsAsciiDigit(c == '.' ? Peek(1) : c) => ReadNumber(),
            var c when IsLetter(c) || c == '\\' => (PathToken.Word, ReadWord()),
            _ => (PathToken.Symbol, ReadSymbol()),
        };
        return before;
    }

    private char Peek(int ahead = 0) => at + ahead < source.Length ? source[at + ahead] : '\0';

    private static bool IsLetter(char c) => c is not ('\0' or '"' or '\\') && !Symbols.Contains(c) && !Blanks.Contains(c);

    private DbException Malformed(string what) => new(SqlStates.SyntaxError, $"{what} at character {at} of jsonpath input");

    private void SkipBlanks()
    {
        while (Blanks.Contains(Peek()) || (Peek() == '/' && Peek(1) == '*'))
        {
            at = Peek() != '/' ? at + 1
                : source.IndexOf("*/", at + 2, StringComparison.Ordinal) is >= 0 and var end ? end + 2
                : throw Malformed("unexpected end of comment");
        }
    }

    private string ReadSymbol()
    {
        int start = at;
        at += $"{Peek()}{Peek(1)}" is "&&" or "||" or "**" or "==" or "!=" or "<>" or "<=" or ">=" ? 2 : 1;
        return source[start..at];
    }

    private (PathToken, string) ReadNumber()
    {
        int start = at;
        at = Peek() == '0' ? at + 1 : EndOfDigits(at);
        at = Peek() == '.' ? EndOfDigits(at + 1) : at;
        int exponent = Peek(1) is '+' or '-' ? 2 : 1;
        at = Peek() is 'e' or 'E' && char.IsAsciiDigit(Peek(exponent)) ? EndOfDigits(at + exponent) : at;
        if (IsLetter(Peek()) && IsLetter(Peek(1)) && source[start..at].All(IsLetter))
        {
            // a key may begin with digits, when more than one letter follows
            at = start;
            return (PathToken.Word, ReadWord());
        }

        return IsLetter(Peek()) ? throw Malformed("trailing junk after numeric literal") : (PathToken.Number, source[start..at]);
    }

    private int EndOfDigits(int from) => source.AsSpan(from).IndexOfAnyExceptInRange('0', '9') is >= 0 and var count ? from + count : source.Length;

    private string ReadWord() => ReadWhile(c => IsLetter(c) || c == '\\');

    private string ReadQuoted()
    {
        at++;
        string text = ReadWhile(c => c is not ('"' or '\0'));
        return at++ < source.Length ? text : throw Malformed("unexpected end of quoted string");
    }

    private string ReadWhile(Func<char, bool> belongs)
    {
        var text = new StringBuilder();
        while (belongs(Peek()))
        {
            char c = source[at++];
            _ = c == '\\' ? text.Append(ReadEscape()) : text.Append(c);
        }

        return JsonText.Characters(text.ToString(), JsonEscapes.Characters);
    }

    private string ReadEscape()
    {
        char letter = at < source.Length ? source[at++] : throw Malformed("unexpected end after backslash");
        if (letter == 'u' && Peek() == '{')
        {
            at++;
            string character = ReadCode(source.IndexOf('}', at) - at);
            at++;
            return character;
        }

        return letter switch
        {
            'u' => ReadCode(4),
            'x' => ReadCode(2),
            _ => ("bfnrtv".IndexOf(letter) is >= 0 and var known ? "\b\f\n\r\t\v"[known] : letter).ToString(),
        };
    }

    private string ReadCode(int digits)
    {
        if (digits is < 1 or > 6 || at + digits > source.Length
            || !int.TryParse(source.AsSpan(at, digits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out int code) || code > 0x10ffff)
        {
            throw Malformed("invalid escape sequence");
        }

        at += digits;
        return code > char.MaxValue ? char.ConvertFromUtf32(code) : ((char)code).ToString();
    }
}
