using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Functions;

/// <summary>Functions that show how a text is read: its tokens, their kinds and their lexemes.</summary>
internal static class TokenFunctions
{
    private static readonly SqlType Text = SqlType.Text, Dictionary = SqlType.RegDictionary;

    /// <summary>What clients are told of each <see cref="TokenType"/>, in its order.</summary>
    private static readonly (string Alias, string Description)[] Kinds =
    [
        ("asciiword", "Word, all ASCII"),
        ("word", "Word, all letters"),
        ("numword", "Word, letters and digits"),
        ("email", "Email address"),
        ("url", "URL"),
        ("host", "Host"),
        ("sfloat", "Scientific notation"),
        ("version", "Version number"),
        ("hword_numpart", "Hyphenated word part, letters and digits"),
        ("hword_part", "Hyphenated word part, all letters"),
        ("hword_asciipart", "Hyphenated word part, all ASCII"),
        ("blank", "Space symbols"),
        ("tag", "XML tag"),
        ("protocol", "Protocol head"),
        ("numhword", "Hyphenated word, letters and digits"),
        ("asciihword", "Hyphenated word, all ASCII"),
        ("hword", "Hyphenated word, all letters"),
        ("url_path", "URL path"),
        ("file", "File or path name"),
        ("float", "Decimal notation"),
        ("int", "Signed integer"),
        ("uint", "Unsigned integer"),
        ("entity", "XML entity"),
    ];

    public static void Add(FunctionBuilder builder)
    {
        (string, SqlType)[] kind = [("alias", Text), ("description", Text)];
        (string, SqlType)[] debug = [.. kind, ("token", Text), ("dictionaries", SqlType.ArrayOf(Dictionary)), ("dictionary", Dictionary), ("lexemes", SqlType.ArrayOf(Text))];
        builder.Binary("ts_lexize", Dictionary, Text, SqlType.ArrayOf(Text), (oid, word) => Lexize(DictionaryOf(oid.AsInt), word.AsText));
        AddSet(builder, "ts_token_type", [Text], [("tokid", SqlType.Int4), .. kind], (a, _) =>
            OfParser(a[0], Enum.GetValues<TokenType>().Select(type => (Datum[])[Datum.Int((int)type), .. Describe(type)])));
        AddSet(builder, "ts_parse", [Text, Text], [("tokid", SqlType.Int4), ("token", Text)], (a, _) =>
            OfParser(a[0], DocumentParser.Tokens(a[1].AsText).Select(token => new[] { Datum.Int((int)token.Type), Datum.Text(token.Text) })));
        AddSet(builder, "ts_debug", [SqlType.RegConfig, Text], debug, (a, _) => Debug(SearchConfiguration.Of(a[0].AsInt), a[1].AsText));
        AddSet(builder, "ts_debug", [Text], debug, (a, context) => Debug(SearchConfiguration.Of(context), a[0].AsText));
    }

    private static void AddSet(FunctionBuilder builder, string name, SqlType[] parameters, (string, SqlType)[] columns, SetBody body) => builder.Add(new FunctionDef
    {
        Name = name,
        Kind = FunctionKind.Set,
        Parameters = parameters,
        Result = SqlType.Record,
        Columns = columns,
        Volatility = Volatility.Stable,
        Set = (arguments, context) => arguments.Any(argument => argument.IsNull) ? [] : body(arguments, context),
    });

    private static Datum[] Describe(TokenType type) => [Datum.Text(Kinds[(int)type - 1].Alias), Datum.Text(Kinds[(int)type - 1].Description)];

    private static SearchDictionary DictionaryOf(long oid) => Array.Find(SearchDictionary.All, known => known.Oid == oid)
        ?? throw new DbException(SqlStates.UndefinedObject, $"text search dictionary {oid} does not exist");

    private static Datum Lexize(SearchDictionary dictionary, string word) =>
        Datum.Array(DatumArray.Of(Text, dictionary.Lexize(word) is { } lexeme ? [Datum.Text(lexeme)] : []));

    private static IEnumerable<Datum[]> OfParser(Datum name, IEnumerable<Datum[]> rows) => Identifiers.BuiltInName(name.AsText) == "default"
        ? rows
        : throw new DbException(SqlStates.UndefinedObject, $"text search parser \"{name.AsText}\" does not exist");

    private static IEnumerable<Datum[]> Debug(SearchConfiguration configuration, string text)
    {
        foreach ((TokenType type, string token) in DocumentParser.Tokens(text))
        {
            Datum[] reading = configuration.DictionaryOf(type) is { } dictionary
                ? [Datum.Array(DatumArray.Of(Dictionary, Datum.Int(dictionary.Oid))), Datum.Int(dictionary.Oid), Lexize(dictionary, token)]
                : [Datum.Array(DatumArray.Of(Dictionary)), Datum.Null, Datum.Null];
            yield return [.. Describe(type), Datum.Text(token), .. reading];
        }
    }
}
