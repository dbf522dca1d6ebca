namespace Picodata.Unit.Sql.Search;

/// <summary>Random writes and conditions for two equal tables: <c>indexed</c> has search indexes, and <c>plain</c> has none.</summary>
internal sealed class SearchQueries(Random random)
{
    public const int Keys = 600;

    private const string Columns =
        "(id int, part text, n int, tags text[], numbers int8[], doc tsvector, attrs jsonb, name text, span int4range, during tsrange, " +
        "amounts nummultirange, PRIMARY KEY (part, id))";

    public const string Tables = $"CREATE TABLE indexed {Columns}; CREATE TABLE plain {Columns}";

    public const string Indexes = """
        CREATE INDEX ON indexed USING gin (tags, numbers); CREATE INDEX ON indexed USING gin (doc);
        CREATE INDEX ON indexed USING gin (attrs); CREATE INDEX ON indexed USING gin ((attrs -> 'list') jsonb_path_ops) WHERE n < 30;
        CREATE INDEX ON indexed USING gin (name gin_trgm_ops); CREATE INDEX ON indexed USING gist (to_tsvector('simple', name));
        CREATE INDEX ON indexed USING gist (span); CREATE INDEX ON indexed USING spgist (during);
        CREATE INDEX ON indexed USING gist (amounts); CREATE INDEX ON indexed (n)
        """;

    private static readonly string[] Syllables = ["ka", "Lo", "mi", "tu", "Ж", "ён", "re", "so", "42", "zi", "_", " ", "%"];

    /// <summary>Inserts or replaces rows of <c>TABLE</c>.</summary>
    public string Rows(int count) =>
        $"INSERT INTO TABLE VALUES {string.Join(", ", Enumerable.Range(0, count).Select(_ => random.Next(Keys)).Distinct().Select(Row))} " +
        "ON CONFLICT (part, id) DO UPDATE SET (tags, numbers, doc, attrs, name, span, during, amounts) = (excluded.tags, " +
        "excluded.numbers, excluded.doc, excluded.attrs, excluded.name, excluded.span, excluded.during, excluded.amounts)";

    public string Write() => random.Next(10) switch
    {
        < 3 => Rows(Pick(1, 3, 40)),
        3 => $"UPDATE TABLE SET n = (n + 17) % 60 WHERE id % 23 = {random.Next(23)}",
        4 => $"UPDATE TABLE SET tags = {Tags()}, name = {Name()} WHERE {Condition()} AND id % 5 = 0",
        5 => $"UPDATE TABLE SET attrs = {Json(0)}, span = {Span()} WHERE id % 41 = {random.Next(41)}",
        6 => $"UPDATE TABLE SET part = part || '{random.Next()}' WHERE id = {random.Next(Keys)}",
        7 => $"DELETE FROM TABLE WHERE {Condition()} AND id % 7 = {random.Next(7)}",
        _ => $"UPDATE TABLE SET doc = {Document()} WHERE id = {random.Next(Keys)}",
    };

    public string Query() => random.Next(8) switch
    {
        0 => $"SELECT id FROM TABLE WHERE {Condition()} ORDER BY part DESC, id DESC LIMIT 4",
        1 => $"SELECT id FROM TABLE WHERE {Condition()} AND n BETWEEN 10 AND {random.Next(10, 40)} ORDER BY n, part, id",
        2 => $"SELECT g, id FROM generate_series(1, 5) g JOIN TABLE ON numbers @> ARRAY[g * {random.Next(9)}::int8] ORDER BY 1, 2",
        _ => $"SELECT id FROM TABLE WHERE {Condition()} ORDER BY id",
    };

    private string Condition() => random.Next(8) switch
    {
        0 => $"({Search()} OR {Search()})",
        1 => $"{Search()} AND {Search()}",
        2 => $"({Search()} OR n = {random.Next(60)} OR n IN (1, {random.Next(60)}) AND NOT {Search()})",
        _ => Search(),
    };

    private string Search() => random.Next(17) switch
    {
        0 => $"tags {Pick("&&", "@>", "<@", "=")} {Tags()}",
        1 => $"{Tags()} {Pick("&&", "@>", "<@")} tags",
        2 => Pick($"{random.Next(50)} = ANY (numbers)", $"numbers && ARRAY[{random.Next(50)}, NULL]::int8[]"),
        3 or 4 => $"doc @@ '{TextQuery(0)}'::tsquery",
        5 => $"to_tsvector('simple', name) @@ plainto_tsquery('simple', {Name()})",
        6 => $"attrs {Pick("@>", "@>", "=")} {Json(1)}",
        7 => Pick($"attrs ? '{Word()}'", $"attrs ?| {Tags()}", $"attrs ?& {Tags()}"),
        8 => $"attrs -> 'list' @> '{Pick(Scalar(), $"[{Scalar()}]")}' AND n < {Pick(20, 30, 40)}",
        9 or 10 => $"name {Pick("LIKE", "ILIKE")} '{Pick("%", "")}{Text(3)}{Pick("%", "%", "", "_%")}'",
        11 => $"name {Pick("%", "%>", "%>>", "=")} {Name()}",
        12 or 13 => $"span {Pick("&&", "@>", "<@", "=", "-|-", "<<", ">>", "&<", "&>")} {Span()}",
        14 => Pick($"span @> {random.Next(-500, 500)}", $"{Moment(random.Next(9000))} <@ during"),
        15 => $"during {Pick("&&", "@>", "<@", "-|-")} {During()}",
        _ => Pick($"amounts {Pick("&&", "@>", "<@")} {Amounts()}", $"amounts @> {random.Next(400)}.5"),
    };

    private string Row(int id) =>
        $"({id}, 'p{id % 3}', {random.Next(60)}, {Tags()}, ARRAY[{Several(() => $"{random.Next(50)}")}]::int8[], {Document()}, " +
        $"{Json(0)}, {Name()}, {Span()}, {During()}, {Amounts()})";

    private string Tags() => OrNull($"ARRAY[{Several(() => random.Next(30) == 0 ? "NULL" : $"'{Word()}'")}]", "text[]");

    private string Document() => OrNull($"'{Several(() => $"{Word()}:{random.Next(1, 4)}{Pick("", "A")}", " ")}'", "tsvector");

    private string Name() => OrNull($"'{Text(6)}'", "text");

    private string Json(int depth) => OrNull($"'{JsonValue(depth)}'", "jsonb");

    private string JsonValue(int depth) => random.Next(depth, depth + 4) switch
    {
        0 => $"{{\"list\": [{Several(Scalar)}], \"k\": {JsonValue(depth + 1)}}}",
        1 or 2 => $"{{\"{Pick("k", "k", "list", Word())}\": {JsonValue(depth + 1)}}}",
        3 => $"[{Several(() => JsonValue(depth + 2))}]",
        _ => Scalar(),
    };

    private string Scalar() => Pick($"{random.Next(12)}", $"{random.Next(12)}.0", $"\"{Word()}\"", Pick("null", "true", "\"1\"", "{}"));

    private string TextQuery(int depth) => random.Next(depth, 8) switch
    {
        < 2 => $"({TextQuery(depth + 1)} {Pick("&", "|", "<->")} {TextQuery(depth + 1)})",
        2 => "!" + TextQuery(depth + 1),
        _ => Word() + Pick("", "", ":*", ":A"),
    };

    private string Span()
    {
        int low = random.Next(-500, 500);
        return random.Next(30) == 0 ? "'empty'::int4range" : OrNull(
            $"int4range({Bound($"{low}")}, {Bound($"{low + Pick(0, 1, 2, 8, 9, 300)}")}, '{Pick("[)", "[]", "()")}')", "int4range");
    }

    private string During()
    {
        int low = random.Next(300) * 30;
        return OrNull($"tsrange({Bound(Moment(low))}, {Bound(Moment(low + Pick(0, 30, 90)))}, '{Pick("[)", "[]", "(]")}')", "tsrange");
    }

    private string Amounts() =>
        $"nummultirange({Several(() => random.Next(400) is var low ? $"numrange({low}.25, {low + Pick(1, 3)})" : "")})";

    private static string Moment(int minutes) => $"(TIMESTAMP '1999-12-29' + INTERVAL '{minutes} minutes')";

    private string Bound(string value) => random.Next(40) == 0 ? "NULL" : value;

    private string OrNull(string value, string type) => $"{(random.Next(25) == 0 ? "NULL" : value)}::{type}";

    private string Word() => $"w{random.Next(Pick(4, 60))}";

    private string Text(int most) => string.Concat(Enumerable.Range(0, random.Next(1, most + 1)).Select(_ => Pick(Syllables)));

    private string Several(Func<string> item, string separator = ", ") =>
        string.Join(separator, Enumerable.Range(0, Pick(0, 1, 1, 1, 2, 2, 2, 3, 4)).Select(_ => item()));

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
}
