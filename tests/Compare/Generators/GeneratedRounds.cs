using Picodata.EndToEnd.Differential;

namespace Picodata.Compare;

/// <summary>
/// Generated statements in rounds. Each round has a seed, sessions and tables of its own,
/// so <c>--seed N --generate 1</c> repeats it alone.
/// </summary>
internal static class GeneratedRounds
{
    private const int Queries = 1400, SessionSteps = 400, Expressions = 150, RoundsBetweenReports = 50;

    public static async Task RunAsync(Judge judge, Func<Task<Sessions>> open, int firstSeed, int statements)
    {
        int end = judge.Statements + statements;
        for (int seed = firstSeed; judge.Statements < end; seed++)
        {
            using Sessions sessions = await open();
            foreach (string sql in Round(seed))
            {
                var statement = new Statement(sql, $"seed {seed}");
                (Answer ours, Answer theirs) = await sessions.AskAsync(statement);
                bool isQuery = sql.StartsWith("select", StringComparison.Ordinal) || sql.StartsWith("with", StringComparison.Ordinal);
                if (!judge.Compare(statement with { Differs = isQuery ? Excuse(statement, ours, theirs) : null }, ours, theirs) && !isQuery)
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
