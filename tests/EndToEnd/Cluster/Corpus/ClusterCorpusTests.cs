using System.Net.Sockets;
using System.Text.RegularExpressions;
using Npgsql;
using Picodata.EndToEnd.Differential;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Queries;
using Picodata.Unit.Sql.Users;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>
/// The scripts of the SQL tests and of the tests of rights give their answers over the wire, on spread tables, at each kind of instance.
/// <c>PICODATA_KINDS</c> names some of the kinds.
/// </summary>
[Trait("speed", "long")]
public sealed class ClusterCorpusTests
{
    public static TheoryData<InstanceKind> Kinds => MixedCluster.Kinds;

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task Scripts_give_their_outputs(InstanceKind kind) => CheckAsync(kind, tables: 45, direct: 2, async (cluster, spreading) =>
    {
        var differences = new List<string>();
        foreach (string file in GoldenScript.Files)
        {
            differences.AddRange(await RunScriptAsync(cluster, spreading, file));
            await Leftovers.DropAsync(cluster);
        }

        return string.Join("\n\n", differences);
    });

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task Queries_give_the_rows_of_PostgreSQL(InstanceKind kind) => CheckAsync(kind, tables: 5, direct: 2, async (cluster, spreading) =>
    {
        using var sessions = new ScriptSessions(cluster, spreading);
        foreach (string sql in QueryCases.Setup)
        {
            Assert.Null((await sessions.AskAsync("", "admin", sql)).SqlState);
        }

        string differences = "";
        foreach (string name in QueryCases.Names)
        {
            differences += await QueryCases.DifferencesAsync(name, async sql => await sessions.AskAsync("", "admin", sql) switch
            {
                { SqlState: { } state } => $"ERROR {state}",
                var answer => string.Join('\n', answer.Rows.Select(row => string.Join('|', row)).DefaultIfEmpty("(none)")),
            });
        }

        return differences;
    });

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task Policies_show_what_those_of_PostgreSQL_show(InstanceKind kind) => CheckUserScriptAsync(kind, "row-security");

    /// <summary>Almost all of the script's statements use rows of the home. Only a placed database must make some direct.</summary>
    [Theory]
    [MemberData(nameof(Kinds))]
    public Task Stored_code_runs_as_the_right_user(InstanceKind kind) =>
        CheckUserScriptAsync(kind, "code-owners", direct: kind == InstanceKind.PlacedPrimary ? 2 : 0);

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task Privileges_are_as_fine_as_those_of_PostgreSQL(InstanceKind kind) => CheckUserScriptAsync(kind, "privileges");

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task Rights_are_those_of_the_table(InstanceKind kind) => CheckAsync(kind, tables: 6, direct: 6, (cluster, spreading) => RightsTable.DifferencesAsync(async way =>
    {
        string[] answers;
        using (var sessions = new ScriptSessions(cluster, spreading))
        {
            answers = await RightsTable.AnswersAsync(way, async (user, sql) => (await sessions.AskAsync(user, user, sql)).SqlState);

            // once more without a block, as direct statements; the key 1 is the owner's
            foreach ((int index, RightsTable.Line line) in RightsTable.Lines.Index().Where(line => Regex.IsMatch(line.Item.Rule, "^(Select|Update|Delete) (Table|View)$|^Insert Table$")))
            {
                string sql = line.Sql.StartsWith("select", StringComparison.Ordinal) ? $"{line.Sql} where a = 1" : line.Sql;
                string alone = RightsTable.AnswerOf((await sessions.AskAsync("actor", "actor", sql)).SqlState);
                answers[index] = alone == answers[index] ? alone : $"{answers[index]}-in-a-block-but-{alone}-alone";
            }
        }

        await Leftovers.DropAsync(cluster);
        return answers;
    }));

    [Theory]
    [MemberData(nameof(Kinds))]
    [Trait("peer", "postgres")]
    public Task The_corpus_is_answered_as_by_PostgreSQL(InstanceKind kind) => CheckAsync(kind, tables: 70, direct: 10, async (cluster, spreading) =>
    {
        string socket = cluster.Sub("relay.sock");
        await using var relay = new SpreadingRelay(cluster.Processes, cluster.EntryName, new UnixDomainSocketEndPoint(socket), spreading.TryWaitAsync);
        (int exitCode, string output) = await CompareTests.RunAsync(["--product", socket, .. CompareTests.Corpus]);
        Assert.True(exitCode is 0 or 1 && Regex.IsMatch(output, @"^\d{4,} statements:", RegexOptions.Multiline), output);

        // each difference begins with its file and line; the totals follow
        return string.Concat(Regex.Matches(output, @"^(\S+\.sql):\d+: .*?(?=^\S+\.sql:\d+: |^ *\d+ (accepted,|statements:))", RegexOptions.Multiline | RegexOptions.Singleline)
            .Where(difference => !CorpusLimits.MayDiffer(difference.Groups[1].Value, difference.Value)).Select(difference => difference.Value));
    });

    private static Task CheckUserScriptAsync(InstanceKind kind, string script, int direct = 2) =>
        CheckAsync(kind, tables: 3, direct, async (cluster, spreading) =>
        {
            using var sessions = new ScriptSessions(cluster, spreading);
            return await UserScript.DifferencesAsync(script, async (user, sql) =>
            {
                WireAnswer answer = await sessions.AskAsync(user, user, sql);
                sessions.Close(user);
                IEnumerable<string> rows = answer.Rows.Select(row => $"({string.Join(',', row)})");
                return answer.SqlState is { } state ? $"! {state}" : string.Join(' ', rows);
            });
        });

    /// <param name="tables">So many at least were spread.</param>
    /// <param name="direct">The least number of direct statements. It is low, because a busy machine may lose a lease.</param>
    /// <param name="run">Gives the differences.</param>
    private static async Task CheckAsync(InstanceKind kind, int tables, int direct, Func<MixedCluster, Spreading, Task<string>> run)
    {
        await using MixedCluster cluster = await MixedCluster.StartAsync(kind);
        var spreading = new Spreading(cluster);
        string differences;
        try
        {
            differences = await run(cluster, spreading);
        }
        catch (NpgsqlException failure)
        {
            throw new InvalidOperationException($"a statement of the test's own has failed\n{cluster.Processes.Logs()}", failure);
        }

        double counted = await cluster.CountDirectAsync();
        TestContext.Current.TestOutputHelper?.WriteLine($"{spreading.Count} spread tables, {counted} direct statements");
        Assert.True(differences.Length == 0, differences);
        await cluster.CheckKindsAsync();
        Assert.InRange(spreading.Count, tables, int.MaxValue);
        Assert.InRange(counted, direct, double.MaxValue);
    }

    private static async Task<List<string>> RunScriptAsync(MixedCluster cluster, Spreading spreading, string file)
    {
        var differences = new List<string>();
        var typeNames = new Dictionary<uint, string>();
        using var sessions = new ScriptSessions(cluster, spreading);
        string script = await File.ReadAllTextAsync(Path.Combine(GoldenScript.Folder, file));
        foreach (GoldenScript.Entry entry in GoldenScript.Entries(script).Where(entry => !entry.IsComment && !CorpusLimits.IsLeftOut(file, entry.Statement)))
        {
            WireAnswer answer = await sessions.AskAsync(entry.Session, entry.User, entry.Sql, entry.CopyData);
            foreach (uint oid in answer.TypeOids.Where(oid => !typeNames.ContainsKey(oid)))
            {
                typeNames[oid] = await cluster.RunAsync($"SELECT typname::text FROM pg_type WHERE oid = {oid}") as string ?? $"{oid}";
            }

            string given = entry.With(Regex.Replace(answer.ToText(typeNames), "^ *(Places|In Batches): .*\n", "", RegexOptions.Multiline)).TrimEnd('\n');
            if (given != entry.Text && !CorpusLimits.MayDiffer(file, entry.Statement))
            {
                differences.Add($"{file}: {entry.Text}\n---- given{given[(entry.Statement.Length + "\n----".Length)..]}");
            }
        }

        return differences;
    }
}
