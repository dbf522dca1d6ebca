using System.Text.RegularExpressions;

namespace Picodata.Compare;

/// <summary>
/// Calls every operator and cast of PostgreSQL's catalog, and every function and aggregate of it that the product has by name,
/// with each list of types that it takes. The values are those of values.txt; calls.txt says what may differ.
/// </summary>
internal sealed class CatalogCalls(Judge judge, Sessions sessions, int seed)
{
    private const string Functions = """
        select p.prokind, (select coalesce(string_agg(t.typname, ',' order by x.n), '') from unnest(p.proargtypes::oid[]) with ordinality x(o, n) join pg_type t on t.oid = x.o), p.proname || '('
        from pg_proc p where p.provolatile <> 'v' and p.prorettype not in (2249, 2281) or p.proname ~ '_each'
        """;

    private const string Operators = """
        select 'o', coalesce(l.typname || ',', '') || r.typname, o.oprname from pg_operator o left join pg_type l on l.oid = o.oprleft join pg_type r on r.oid = o.oprright
        """;

    private static readonly Dictionary<string, List<string>> Values = Grammar.Read("values");

    private static readonly (string Name, Regex Pattern)[] Differences = [.. Grammar.Read("calls").Select(rule => (rule.Key, new Regex(string.Join('|', rule.Value))))];

    private static readonly string[] OrderedSets = ["rank(", "dense_rank(", "percent_rank(", "cume_dist(", "mode(", "percentile_cont(", "percentile_disc("];

    private readonly Random random = new(seed);

    /// <param name="times">Calls for each list of types. The first that differs is the last.</param>
    public async Task RunAsync(int times)
    {
        foreach ((string kind, string[] types, string name) in await SignaturesAsync())
        {
            string call = $"{name} {string.Join(',', types)}";
            string? differs = Array.Find(Differences, difference => difference.Pattern.IsMatch(call)).Name;
            if (differs == "not-called" || !types.All(type => Values.ContainsKey(Actual(type, "int8"))))
            {
                continue;
            }

            int before = judge.Differences;
            foreach (string sql in Enumerable.Range(0, times).Select(_ => Call(kind, name, types)).Distinct().ToList().TakeWhile(_ => judge.Differences == before))
            {
                var statement = new Statement(sql, call) { Differs = differs };
                (Answer ours, Answer theirs) = await sessions.AskAsync(statement);
                judge.Compare(statement, ours, theirs);
            }
        }
    }

    /// <summary>Kinds are those of pg_proc, o for an operator and c for a cast.</summary>
    private async Task<IEnumerable<(string Kind, string[] Types, string Name)>> SignaturesAsync()
    {
        HashSet<string> known = [.. (await sessions.AskAsync(new Statement("select proname || '(' from pg_proc", "catalog"))).Ours.Rows];
        List<string> rows = (await sessions.AskAsync(new Statement($"{Functions} union {Operators}", "catalog"))).Theirs.Rows;
        rows.AddRange(from source in Values.Keys from target in Values.Keys select $"c|{source}|::{target}");
        return from row in rows.Order(StringComparer.Ordinal)
               let parts = row.Split('|', 3)
               where parts[0] is "o" or "c" || known.Contains(parts[2])
               select (parts[0], parts[1].Split(',', StringSplitOptions.RemoveEmptyEntries), parts[2]);
    }

    private string Call(string kind, string name, string[] types)
    {
        string element = random.Next(2) == 0 || types.Any(type => type.EndsWith("range", StringComparison.Ordinal)) ? "int8" : "text";
        string[] Arguments() => Array.ConvertAll(types, type => Value(Actual(type, element)));
        if (kind is "a" or "w")
        {
            string columns = string.Join(", ", types.Select((_, i) => $"column{i + 1}"));
            string rows = string.Join(", ", Enumerable.Range(0, 3).Select(_ => $"({string.Join(", ", Arguments().Append("0"))})"));
            if (kind == "a" && OrderedSets.Contains(name))
            {
                string direct = name == "mode(" ? "" : Arguments()[0];
                return $"select {name}{direct}) within group (order by column{types.Length} nulls last) from (values {rows}) t";
            }

            return $"select {name}{(kind == "a" && types.Length == 0 ? "*" : columns)}){(kind == "w" ? " over ()" : "")} from (values {rows}) t";
        }

        return (kind, Arguments()) switch
        {
            ("c", [string value]) => $"select ({value}){name} as v",
            ("o", [string operand]) => $"select {name} {operand}",
            ("o", [string left, string right]) => $"select {left} {name} {right}",
            (_, string[] arguments) => $"select {name}{string.Join(", ", arguments)})",
        };
    }

    /// <summary>What may be of any type is of the same one in all places of a call.</summary>
    private static string Actual(string type, string element) => type switch
    {
        "any" or "anyelement" or "anynonarray" or "anycompatible" or "anycompatiblenonarray" => element,
        "anyarray" or "anycompatiblearray" => "_" + element,
        "anyrange" or "anymultirange" => element + type[3..],
        _ => type,
    };

    private string Value(string type)
    {
        string value = Values[type][random.Next(Values[type].Count)];
        return random.Next(25) == 0 ? $"null::{type}" : $"'{value.Replace("'", "''", StringComparison.Ordinal)}'::{type}";
    }
}
