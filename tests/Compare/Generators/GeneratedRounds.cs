using Picodata.EndToEnd.Differential;

namespace Picodata.Compare;

/// <summary>
/// Generated statements in rounds. Each round has a seed, sessions and tables of its own,
/// so <c>--seed N --generate 1</c> repeats it alone.
/// </summary>
internal static class GeneratedRounds
{
    private const int Queries = 1400, SessionSteps = 400, Expressions = 150, FeatureSteps = 100, RoundsBetweenReports = 50;

    /// <param name="featuresOnly">Of each round only the last part is run, with the statements that it has in the whole round.</param>
    public static async Task RunAsync(Judge judge, Func<Task<Sessions>> open, int firstSeed, int statements, bool featuresOnly)
    {
        int end = judge.Statements + statements;
        for (int seed = firstSeed; judge.Statements < end; seed++)
        {
            using Sessions sessions = await open();
            foreach (string sql in featuresOnly ? Feature(seed) : Round(seed).Concat(Feature(seed)))
            {
                var statement = new Statement(sql, $"seed {seed}");
                (Answer ours, Answer theirs) = await sessions.AskAsync(statement);
                bool isQuery = sql.StartsWith("select", StringComparison.Ordinal) || sql.StartsWith("with", StringComparison.Ordinal);
                string? excuse = sql.Contains("/*rows*/", StringComparison.Ordinal) ? ExcuseOfRows(ours, theirs) : isQuery ? Excuse(statement, ours, theirs) : null;
                if (!judge.Compare(statement with { Differs = excuse }, ours, theirs) && !isQuery && excuse is null)
                {
                    break; // the servers are in different states from here on
                }
            }

            if (seed % RoundsBetweenReports == 0)
            {
                Console.Error.WriteLine($"seed {seed}: {judge.Statements} statements, {judge.Differences} differ");
            }
        }
    }

    private static IEnumerable<string> Round(int seed)
    {
        var random = new Random(seed);
        var grammar = new Grammar(random);
        var joins = new JoinGenerator(random, grammar);
        var expressions = new StatementGenerator(seed);
        return
        [
            .. StatementGenerator.Schema,
            string.Join("; ", expressions.Rows()),
            .. Enumerable.Range(0, Expressions).Select(_ => expressions.Next().Sql).Where(sql => sql.StartsWith("select", StringComparison.Ordinal)),
            .. grammar.All("setup"),
            .. Enumerable.Range(0, Queries).Select(i => i % 4 == 0 ? joins.Next() : grammar.Fill("<query>")),
            .. Enumerable.Range(0, SessionSteps).Select(_ => grammar.Fill("<step>")),
            "rollback",
            "table kv",
        ];
    }

    /// <summary>The features take turns. Each has a sequence of chances of its own, so that new rules for queries leave its statements as they are.</summary>
    private static IEnumerable<string> Feature(int seed)
    {
        var grammar = new Grammar(new Random(seed));
        string[] features = [.. grammar.All("features")];
        string name = features[seed % features.Length];
        return
        [
            "drop schema if exists feature cascade; create schema feature; set search_path = feature",
            .. grammar.All($"{name}_setup"),
            .. Enumerable.Range(0, FeatureSteps).Select(_ => grammar.Fill($"<{name}_step>")),
            "rollback",
            grammar.Fill($"<{name}_end>"),
            "drop schema feature cascade",
        ];
    }

    /// <summary>Both have refused a statement for one of its rows.</summary>
    private static string? ExcuseOfRows(Answer ours, Answer theirs) =>
        Array.TrueForAll([ours.SqlState, theirs.SqlState], state => state is "21000" or "P0001" or ['2', '3', ..]) ? "first-bad-row" : null;

    /// <summary>The name of an accepted difference, where that alone parts the answers.</summary>
    private static string? Excuse(Statement statement, Answer ours, Answer theirs)
    {
        if (ours.IsEqual(theirs, statement))
        {
            return null;
        }

        if (theirs.SqlState == "0A000" && theirs.Head.StartsWith("FULL JOIN", StringComparison.Ordinal) && ours.SqlState is null)
        {
            return "full-join";
        }

        if ((ours.SqlState, theirs.SqlState) is ("22012", null) or (null, "22012"))
        {
            return "unneeded-division";
        }

        ours = ours with { Head = ours.Head.Replace("bool bool", "?column? bool", StringComparison.Ordinal) };
        if (ours.IsEqual(theirs, statement))
        {
            return "name-of-true";
        }

        return ours.SqlState is null && ours.WithoutTrailingZeros().IsEqual(theirs.WithoutTrailingZeros(), statement) && ChoosesAmongEquals(statement.Sql) ? "equal-numbers" : null;
    }

    private static bool ChoosesAmongEquals(string sql) =>
        Array.Exists(["distinct", "union", "intersect", "except", "min(", "max(", "order by"], word => sql.Contains(word, StringComparison.Ordinal));
}
