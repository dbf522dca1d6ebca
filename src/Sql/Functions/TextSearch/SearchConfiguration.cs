using System.Text;
using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>A text search configuration: which dictionary reads which tokens.</summary>
/// <param name="Oid">Columns store it: it never changes.</param>
/// <param name="Ascii">For words of ASCII letters.</param>
/// <param name="Other">For words with other letters.</param>
internal sealed record SearchConfiguration(uint Oid, string Name, SearchDictionary Ascii, SearchDictionary Other) : IQueryWords
{
    public const string Setting = "default_text_search_config", Default = "pg_catalog.english";

    public static readonly SearchConfiguration[] All =
    [
        new(3748, "simple", SearchDictionary.Simple, SearchDictionary.Simple),
        new(13102, "english", SearchDictionary.English, SearchDictionary.English),
        new(13104, "russian", SearchDictionary.English, SearchDictionary.Russian),
    ];

    private static readonly string[] OtherLanguages =
    [
        "arabic", "armenian", "basque", "catalan", "danish", "dutch", "finnish", "french", "german", "greek", "hindi", "hungarian", "indonesian",
        "irish", "italian", "lithuanian", "nepali", "norwegian", "portuguese", "romanian", "serbian", "spanish", "swedish", "tamil", "turkish", "yiddish",
    ];

    /// <summary>By a name as users write it. Null for an unknown one, 0A000 for PostgreSQL's other languages.</summary>
    public static SearchConfiguration? Find(string written)
    {
        string? name = Identifiers.BuiltInName(written);
        return !OtherLanguages.Contains(name) ? Array.Find(All, configuration => configuration.Name == name) : throw new DbException(
            SqlStates.FeatureNotSupported, $"text search configuration \"{name}\" is not supported", hint: "There are simple, english and russian.");
    }

    /// <summary>42704 for an unknown oid.</summary>
    public static SearchConfiguration Of(long oid) => Array.Find(All, known => known.Oid == oid)
        ?? throw new DbException(SqlStates.UndefinedObject, $"text search configuration {oid} does not exist");

    /// <summary>The session's.</summary>
    public static SearchConfiguration Of(EvaluationContext context)
    {
        return Find(context.Settings?.Get(Setting) ?? Default)!;
    }

    /// <summary>Null for tokens that are not searched.</summary>
    public SearchDictionary? DictionaryOf(TokenType type) => type switch
    {
        TokenType.Blank or TokenType.Tag or TokenType.Protocol or TokenType.Entity => null,
        TokenType.AsciiWord or TokenType.AsciiCompound or TokenType.AsciiPart => Ascii,
        TokenType.Word or TokenType.Compound or TokenType.Part => Other,
        _ => SearchDictionary.Simple,
    };

    /// <summary>The vector of a document in parts, such as the strings of JSON. No phrase reaches from one part into the next.</summary>
    public TsVector ToVector(params IEnumerable<string> parts) => TsVector.Of(Lexemes(parts), Lexeme.MostOccurrences - 1);

    /// <summary>The lexemes of a text, joined by AND or as a phrase; null when there are none.</summary>
    public QueryNode? ToQuery(string text, QueryOperator kind, int weights = 0, bool isPrefix = false)
    {
        QueryNode? query = null;
        int before = 0;
        foreach (Lexeme lexeme in Lexemes([text]))
        {
            int position = Math.Min(lexeme.Occurrences[0].Position, Occurrence.Last);
            query = QueryOperation.Join(kind, query, new QueryTerm(lexeme.Text, weights, isPrefix), position - before);
            before = position;
        }

        return query;
    }

    /// <summary>Stop words take a position; words that are too long to be a lexeme do not.</summary>
    private IEnumerable<Lexeme> Lexemes(IEnumerable<string> parts)
    {
        int position = 0;
        foreach (string part in parts)
        {
            bool hasAny = false;
            foreach ((TokenType type, string token) in DocumentParser.Tokens(part))
            {
                if (DictionaryOf(type) is not { } dictionary || Encoding.UTF8.GetByteCount(token) > Lexeme.MostBytes)
                {
                    continue;
                }

                position++;
                if (dictionary.Lexize(token) is { } lexeme)
                {
                    hasAny = true;
                    yield return new Lexeme(lexeme, [new Occurrence(position, 0)]);
                }
            }

            position += hasAny ? 1 : 0;
        }
    }
}
