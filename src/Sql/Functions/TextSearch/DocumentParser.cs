using System.Text;
using System.Text.RegularExpressions;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>Kinds of tokens, with the numbers of PostgreSQL's default parser. A compound is a word with hyphens.</summary>
internal enum TokenType
{
    AsciiWord = 1, Word, NumberedWord, Email, Url, Host, Scientific, Version, NumberedPart, Part, AsciiPart, Blank, Tag, Protocol,
    NumberedCompound, AsciiCompound, Compound, UrlPath, Path, Decimal, Signed, Unsigned, Entity,
}

/// <summary>Cuts a document into tokens. A URL and a compound come whole, and then again in their parts. Letters are Unicode's.</summary>
internal static partial class DocumentParser
{
    /// <summary>Also the surrogates of the ideographs beyond the first plane.</summary>
    private const string Letter = @"(?:[\p{L}\p{Nl}\p{Nd}-[0-9]]|[\uD840-\uD8BF][\uDC00-\uDFFF])";
    private const string Word = $@"(?>[0-9]*{Letter}(?:{Letter}|[0-9\p{{M}}])*)";
    private const string Numbered = $"(?=(?>{Letter}*)[0-9]){Word}";
    private const string AsciiWord = "(?>[A-Za-z]+)", Digits = "(?>[0-9]+)", Exponent = $"[eE][-+]?{Digits}";
    private const string Labels = $"(?!{Digits}{Exponent})(?>[A-Za-z0-9]+)(?:[._-](?>[A-Za-z0-9]+))*";
    private const string Host = $@"{Labels}\.[A-Za-z]{AsciiWord}(?![0-9])(?::{Digits})?";
    private const string FileName = @"(?>[A-Za-z0-9_](?:[A-Za-z0-9_-]|\.[A-Za-z0-9_])*)", Parent = @"\.\.(?=/|\s|\z)";
    private const string Segment = $"(?:/(?:[.~]/)*(?:[.~]?{FileName}|{Parent}))";
    private const string XmlName = @"(?>[A-Za-z:_][\w:.-]*)";
    private const string Attributes = """(?>(?:[A-Za-z0-9\s=_#/:.&?%~-]|'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*")*)""";

    /// <summary>The first choice that fits counts. Groups are named after their <see cref="TokenType"/>.</summary>
    private const string Choices =
        $@"(?<Tag><(?:!--.*?--|(?:![Dd]|\?x){Attributes}|(?:/(?=[A-Za-z]))?{XmlName}(?:/|\s{Attributes})?)>)"
        + $"|(?<Entity>&(?:{XmlName}|#{Digits}|#[xX][0-9A-Fa-f]+);)"
        + $"|(?<Email>(?:{Labels}|(?!{Digits}{Exponent}){Numbered})@{Host})"
        + $@"|(?<Host>{Host})(?<UrlPath>/[!-~-[""<>\\^`{{|}}]]+)?"
        + $@"|(?<Blank>[-+])(?={Digits}\.{Digits}\.[0-9])"
        + $@"|(?<Version>{Digits}\.{Digits}(?:\.{Digits})+)"
        + $@"|(?<Scientific>[-+]?{Digits}(?:\.{Digits})?{Exponent})"
        + $@"|(?<Decimal>[-+]?{Digits}\.{Digits})"
        + $"|(?<Signed>[-+]{Digits})"
        + $"|(?<Protocol>{AsciiWord}://)"
        + $@"|(?<Path>(?:(?:(?:{AsciiWord}|{Numbered})\.|~){FileName}|{Parent}){Segment}*|(?:{AsciiWord}|{Numbered}|{Digits}|[.~])?{Segment}+)"
        + $"|(?<Compound>{Word}(?:-{Word})+)(?:-(?=[0-9]))?"
        + $"|(?<Word>{Word})"
        + $"|(?<Unsigned>{Digits})"
        + $"|(?<Blank>.(?>(?:(?!{Letter})[^-+<&/0-9])*))";

    public static IEnumerable<(TokenType Type, string Text)> Tokens(string text)
    {
        bool isInScript = false;
        for (int at = 0; at < text.Length;)
        {
            RunningStatement.ThrowIfCancelled();
            if (!isInScript && PlainToken(text.AsSpan(at)) is ( > 0 and var length, bool isWord))
            {
                string plain = text.Substring(at, length);
                yield return isWord
                    ? ByLetters(plain, TokenType.NumberedWord, TokenType.AsciiWord, TokenType.Word)
                    : (TokenType.Blank, plain);
                at += length;
                continue;
            }

            Match match = Token().Match(text, at);
            Group found = match.Groups.Values.Skip(1).First(group => group.Success);
            TokenType type = Enum.Parse<TokenType>(found.Name);
            if (isInScript && type != TokenType.Tag)
            {
                int end = text.IndexOf('<', at + 1) is >= 0 and int tag ? tag : text.Length;
                yield return (TokenType.Blank, text[at..end]);
                at = end;
                continue;
            }

            if (type == TokenType.Tag && ScriptTag().IsMatch(match.ValueSpan))
            {
                isInScript = text[at + 1] != '/';
            }

            foreach ((TokenType, string) token in WithParts(type, found.Value, match.Value))
            {
                yield return token;
            }

            at += match.Length;
        }
    }

    /// <summary>
    /// Finds the words and spaces of ordinary prose, which cannot be any other of the <see cref="Choices"/>. Trying those is slow.
    /// The length is 0 for everything else.
    /// </summary>
    private static (int Length, bool IsWord) PlainToken(ReadOnlySpan<char> rest)
    {
        int end = 1;
        if (char.IsLetter(rest[0]))
        {
            while (end < rest.Length && (char.IsLetter(rest[end]) || char.IsAsciiDigit(rest[end])))
            {
                end++;
            }

            return (rest[end..] is [] or [' ' or '\n' or ',' or ';' or '!' or '?', ..] or ['.'] or ['.', ' ' or '\n', ..] ? end : 0, true);
        }

        while (end < rest.Length && rest[end] is ' ' or '\n')
        {
            end++;
        }

        return (rest[0] is ' ' or '\n' or ',' && (end == rest.Length || char.IsLetter(rest[end]) || char.IsAsciiDigit(rest[end])) ? end : 0,
            false);
    }

    /// <param name="whole">The token with what belongs behind it: the path of a host, the hyphen behind a compound.</param>
    private static IEnumerable<(TokenType, string)> WithParts(TokenType type, string token, string whole) => type switch
    {
        TokenType.Host when whole.Length > token.Length => [(TokenType.Url, whole), (type, token), (TokenType.UrlPath, whole[token.Length..])],
        TokenType.Word => [ByLetters(token, TokenType.NumberedWord, TokenType.AsciiWord, type)],
        TokenType.Compound => Pieces().Matches(whole)
            .Select(piece => piece.Value == "-" ? (TokenType.Blank, "-") : ByLetters(piece.Value, TokenType.NumberedPart, TokenType.AsciiPart, TokenType.Part))
            .Prepend(ByLetters(token, TokenType.NumberedCompound, TokenType.AsciiCompound, type)),
        _ => [(type, token)],
    };

    private static (TokenType, string) ByLetters(string word, TokenType numbered, TokenType ascii, TokenType other) =>
        (word.AsSpan().ContainsAnyInRange('0', '9') ? numbered : Ascii.IsValid(word) ? ascii : other, word);

    [GeneratedRegex($@"\G(?:{Choices})", RegexOptions.Singleline)]
    private static partial Regex Token();

    [GeneratedRegex(@"^</?(script|style)[\s>]", RegexOptions.IgnoreCase)]
    private static partial Regex ScriptTag();

    [GeneratedRegex("-|[^-]+")]
    private static partial Regex Pieces();
}
