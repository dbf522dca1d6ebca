using System.Runtime.CompilerServices;

namespace Picodata.Unit.Sql.Users;

/// <summary>Runs rights.txt: each command, for each way to a right, beside what PostgreSQL 15 answers.</summary>
internal static class RightsTable
{
    private const string Objects =
        "create table t (a int primary key, b int); create index t_b on t (b); insert into t values (1, 1); create view v as select a, b from t; create sequence s; " +
        "create function noted() returns trigger language plpgsql as $$ begin return null; end $$; create trigger noted after insert on v execute function noted(); " +
        "create procedure p(int) language sql as $$ delete from t where a = $1 $$; create type e as enum ('a'); " +
        "create user x; create role r; create extension hstore; create materialized view m as select 1 as a; " +
        "create operator === (leftarg = int, rightarg = int, function = int4eq); create cast (e as bigint) with inout; " +
        "create type span as range (subtype = float8); select lo_from_bytea(77, 'a')";

    private const string Drops =
        "drop view v; drop function noted; drop table t; drop sequence s; drop procedure p; drop type e cascade; drop user x; drop role r; " +
        "drop extension hstore; drop materialized view m; drop operator === (int, int); drop type span; select lo_unlink(77)";

    private const string InsufficientPrivilege = "42501", NotInPrerequisiteState = "55000";

    /// <summary>Ways to a right, or to none.</summary>
    private static readonly string[] Ways = ["own", "granted", "foreign", "by role", "made again", "revoked"];

    public static Line[] Lines { get; } =
    [
        .. File.ReadAllLines(Path.Combine(Here(), "rights.txt")).Where(line => line.Length > 0 && !line.StartsWith('#')).Select(line =>
        {
            string[] parts = [.. line.Split(" | "), "", "", ""];
            return new Line(parts[0], parts[1], parts[2], parts[3], parts[4]);
        }),
    ];

    /// <summary>Empty when answers differ from PostgreSQL's only for a reason.</summary>
    /// <param name="answer">Gives <see cref="AnswersAsync"/> of a way, in an empty database.</param>
    public static async Task<string> DifferencesAsync(Func<string, Task<string[]>> answer)
    {
        var got = new List<string[]>();
        foreach (string way in Ways)
        {
            got.Add(await answer(way));
        }

        var wrong = new List<string>();
        foreach ((int index, Line line) in Lines.Index())
        {
            string[] answers = [.. got.Select(way => way[index])];
            string three = string.Join(' ', answers.Take(3));
            if (three != (line.Ours.Length > 0 ? line.Ours : line.Postgres) || (line.Ours.Length > 0) != (line.Reason.Length > 0) || line.Ours == line.Postgres)
            {
                wrong.Add($"{line.Rule} | {line.Sql} | {line.Postgres} | {three}");
            }

            // a right counts by whatever way it comes, and ends with its object or its grant
            if (answers[3] != answers[1] || answers[4] != answers[2] || answers[5] != answers[2])
            {
                wrong.Add($"{line.Rule} | {line.Sql}: by role, made again, revoked: {string.Join(' ', answers.Skip(3))}");
            }
        }

        return string.Join("\n", wrong);
    }

    /// <summary>Makes users and objects, and tells for each line whether the user <c>actor</c> may run it.</summary>
    /// <param name="run">Runs a text in a user's session, the same each time. Gives its SQLSTATE, or null.</param>
    public static async Task<string[]> AnswersAsync(string way, Func<string, string, Task<string?>> run)
    {
        await PrepareAsync(way, (user, sql) => SucceedAsync(text => run(user, text), sql));
        var answers = new List<string>();
        foreach (Line line in Lines)
        {
            answers.Add(await MayAsync(sql => run("actor", sql), line.Sql));
        }

        return [.. answers];
    }

    /// <summary>Yes, unless it is refused for want of a right. Nothing of it stays.</summary>
    public static async Task<string> MayAsync(Func<string, Task<string?>> run, string sql)
    {
        await SucceedAsync(run, "begin");
        string? state = await run(sql);
        await SucceedAsync(run, "rollback");
        return AnswerOf(state);
    }

    public static string AnswerOf(string? state) => state switch
    {
        null or NotInPrerequisiteState => "yes",
        InsufficientPrivilege => "no",
        _ => state,
    };

    private static async Task SucceedAsync(Func<string, Task<string?>> run, string sql)
    {
        if (await run(sql) is { } state)
        {
            throw new InvalidOperationException($"{sql} has failed with {state}");
        }
    }

    private static async Task PrepareAsync(string way, Func<string, string, Task> run)
    {
        string owner = way == "own" ? "actor" : "owner", holder = way == "by role" ? "holder" : "actor";
        await run("admin", "create user actor; create user owner; create user other; create role holder");
        await run("admin", $"{Creates("grant", "to", "owner")}; {Creates("grant", "to", owner)}");
        await run(owner, Objects);
        await run("admin", $"create schema sc authorization {owner}");
        await run("admin", $"create database db owner {owner}");

        // the session is older than the grants
        await run("actor", "select 1");
        if (way is "granted" or "by role" or "made again" or "revoked")
        {
            await run("admin", Grants("grant", "to", holder));
        }

        if (way == "by role")
        {
            await run("admin", "grant holder to actor");
        }
        else if (way == "made again")
        {
            await run(owner, $"{Drops}; {Objects}");
            await run("admin", Creates("revoke", "from", holder));
        }
        else if (way == "revoked")
        {
            await run("actor", "select * from t");
            await run("admin", Grants("revoke", "from", holder));
        }
    }

    private static string Grants(string verb, string direction, string who) => string.Join(
        "; ",
        [
            $"{verb} all on table m {direction} {who}", $"{verb} all on large object 77 {direction} {who}",
            $"{verb} all on table t {direction} {who}", $"{verb} all on table v {direction} {who}", $"{verb} all on sequence s {direction} {who}", $"{verb} all on procedure p {direction} {who}",
            $"{verb} alter on user x {direction} {who}", $"{verb} drop on user x {direction} {who}", $"{verb} alter on role r {direction} {who}", $"{verb} drop on role r {direction} {who}",
            Creates(verb, direction, who),
        ]);

    private static string Creates(string verb, string direction, string who) => string.Join("; ", new[] { "table", "procedure", "user", "role" }.Select(kind => $"{verb} create {kind} {direction} {who}"));

    private static string Here([CallerFilePath] string path = "") => Path.GetDirectoryName(path)!;

    internal sealed record Line(string Rule, string Sql, string Postgres, string Ours, string Reason);
}
