using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Picodata.Core;
using Picodata.Sql;
using Xunit;

namespace Picodata.Unit.Golden;

/// <summary>
/// Every SQLSTATE that the product raises has a case: in a golden script, here, in the test that is named for it, or a reason why it cannot be
/// provoked. A state that is added without one fails this.
/// </summary>
public sealed class SqlStateTests
{
    /// <summary>States that take more than a statement: the test file that provokes them, below <c>tests</c>.</summary>
    private static readonly Dictionary<string, string> Elsewhere = new()
    {
        [SqlStates.SnapshotTooOld] = "Unit/Sql/Session/SnapshotTests.cs",
        [SqlStates.ProtocolViolation] = "Unit/PgWire/ExtendedQueryTests.cs",
        [SqlStates.IdleInTransactionSessionTimeout] = "Unit/PgWire/LifetimeTests.cs",
        [SqlStates.InvalidPassword] = "Unit/PgWire/AuthenticationTests.cs",
        [SqlStates.StatementCompletionUnknown] = "Unit/Durability/CrashWorkload.cs",
        [SqlStates.DeadlockDetected] = "Unit/Sql/Execution/WriteTests.cs",
        [SqlStates.InsufficientResources] = "Unit/Sql/Session/SystemResourceTests.cs",
        [SqlStates.DiskFull] = "Unit/Durability/FullDiskTests.cs",
        [SqlStates.OutOfMemory] = "Unit/Sql/Execution/OperatorTests.cs",
        [SqlStates.TooManyConnections] = "Unit/Sql/Session/SessionBoundsTests.cs",
        [SqlStates.QueryCanceled] = "Unit/Sql/Execution/OperatorTests.cs",
        [SqlStates.AdminShutdown] = "Unit/PgWire/LifetimeTests.cs",
        [SqlStates.CannotConnectNow] = "Unit/PgWire/LifetimeTests.cs",
        [SqlStates.IdleSessionTimeout] = "Unit/PgWire/LifetimeTests.cs",
        [SqlStates.IoError] = "Unit/Durability/CrashTests.cs",
        [SqlStates.DataCorrupted] = "Unit/Storage/TransactionTests.cs",
        [SqlStates.ConnectionFailure] = "Cluster/Replication/CurrentRowsTests.cs",
        [SqlStates.ObjectInUse] = "EndToEnd/BackupTests.cs",
        [SqlStates.StatementInvalidated] = "Unit/Drivers/StatementInvalidationTests.cs",
        [SqlStates.InternalError] = "Unit/PgWire/SimpleQueryTests.cs",
    };

    /// <summary>States that nothing can provoke, and why.</summary>
    private static readonly Dictionary<string, string> Unprovoked = new()
    {
        [SqlStates.SuccessfulCompletion] = "no error: the state of notices",
        [SqlStates.Warning] = "no error: the state of RAISE WARNING",
        [SqlStates.StringDataRightTruncation] = "VARCHAR(n) of columns is not limited and casts cut off; only an assignment to a limited type would raise it",
    };

    public static TheoryData<string, string> Generated() => new()
    {
        { SqlStates.NameTooLong, $"create table {new string('a', 1025)} (id int primary key)" },
        { SqlStates.TooManyColumns, $"create table wide (id int primary key{string.Concat(Enumerable.Range(1, 1601).Select(number => $", c{number} int"))})" },
        { SqlStates.ConfigurationLimitExceeded, string.Join(';', Enumerable.Range(1, 130).Select(number => $"create role r{number}")) },
        { SqlStates.StatementTooComplex, "select " + new string('(', 20_000) + "1" + new string(')', 20_000) },
        { SqlStates.InvalidRecursion, "with recursive again (n) as (select n from again) select * from again" },
        { SqlStates.AmbiguousAlias, "select 1 from (select 1) a, ((select 1) a cross join lateral (select a.*) b) j" },
        { SqlStates.AmbiguousParameter, "prepare p as select repeat($1, $1)" },
        { SqlStates.AssertFailure, "do $$ begin assert false; end $$" },
        { SqlStates.CaseNotFound, "do $$ begin case 1 when 2 then null; end case; end $$" },
        { SqlStates.DataException, "select int4range(2, 1)" },
        { SqlStates.ErrorInAssignment, "do $$ declare c constant int := 1; begin c := 2; end $$" },
        { SqlStates.FunctionExecutedNoReturnStatement, "create function f() returns int language plpgsql as $$ begin end $$; select f()" },
        { SqlStates.GeneratedAlways, "create table g (id int generated always as identity primary key); insert into g values (1)" },
        { SqlStates.IntervalFieldOverflow, "select '99999999999 days'::interval" },
        { SqlStates.InvalidArgumentForNthValueFunction, "select nth_value(1, 0) over ()" },
        { SqlStates.InvalidArgumentForNtileFunction, "select ntile(0) over ()" },
        { SqlStates.InvalidArgumentForSqlJsonDatetimeFunction, "select jsonb_path_query('1', '$.datetime()')" },
        { SqlStates.InvalidArgumentForWidthBucketFunction, "select width_bucket(1.0, 0.0, 2.0, 0)" },
        { SqlStates.InvalidColumnDefinition, "create table h (id int primary key, a int generated always as (id) stored); alter table h alter a type bigint using 1" },
        { SqlStates.InvalidCursorDefinition, "do $$ declare c refcursor; begin open c for execute 'select 1; select 2'; end $$" },
        { SqlStates.InvalidCursorState, "create table k (id int primary key); begin; declare c cursor for select * from k for update; delete from k where current of c" },
        { SqlStates.InvalidFunctionDefinition, "create function f() returns int language sql as 'select true'" },
        { SqlStates.InvalidPrecedingOrFollowingSize, "select count(*) over (rows -1 preceding)" },
        { SqlStates.InvalidSchemaDefinition, "create schema a create table b.t (id int primary key)" },
        { SqlStates.InvalidSqlJsonSubscript, "select jsonb_path_query('[]', 'strict $[1]')" },
        { SqlStates.InvalidTimeZoneDisplacementValue, "select '2000-01-01 00:00 +99'::timestamptz" },
        { SqlStates.InvalidTransactionTermination, "begin; do $$ begin commit; end $$" },
        { SqlStates.InvalidUseOfEscapeCharacter, "select substring('a' similar '#\"a#\"b#\"' escape '#')" },
        { SqlStates.NoDataFound, "do $$ declare n int; begin select 1 into strict n where false; end $$" },
        { SqlStates.NonNumericSqlJsonItem, "select jsonb_path_query('true', '$.abs()')" },
        { SqlStates.SingletonSqlJsonItemRequired, "select jsonb_path_match('1', '$')" },
        { SqlStates.SqlJsonArrayNotFound, "select jsonb_path_query('1', 'strict $[*]')" },
        { SqlStates.SqlJsonMemberNotFound, "select jsonb_path_query('{}', 'strict $.a')" },
        { SqlStates.SqlJsonNumberNotFound, "select jsonb_path_query('true', '-$')" },
        { SqlStates.SqlJsonObjectNotFound, "select jsonb_path_query('1', 'strict $.*')" },
        { SqlStates.StackedDiagnosticsAccessedWithoutActiveHandler, "do $$ begin raise; end $$" },
        { SqlStates.StringDataLengthMismatch, "select B'1' & B'11'" },
        { SqlStates.TooManyRows, "do $$ declare n int; begin select g into strict n from generate_series(1, 2) g; end $$" },
        { SqlStates.TriggeredDataChangeViolation, "create table m (id int primary key, a int); insert into m values (1, 1); create function again() returns trigger language plpgsql as $$ begin update m set a = 2; return old; end $$; create trigger again before delete on m for each row execute function again(); delete from m" },
        { SqlStates.WithCheckOptionViolation, "create table w (id int primary key); create view small as select * from w where id < 9 with check option; insert into small values (9)" },
        { SqlStates.ZeroLengthCharacterString, "select array_to_tsvector(array[''])" },
    };

    [Theory]
    [MemberData(nameof(Generated))]
    public async Task A_statement_that_is_in_no_script_raises(string state, string statement)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using ISqlSession session = bench.Session();
        var output = new TextOutput(session);
        try
        {
            await session.SimpleQueryAsync(statement, output, CancellationToken.None);
        }
        catch (DbException error)
        {
            output.Error(error);
        }

        Assert.Contains($"ERROR {state}", output.Take());
    }

    [Fact]
    public async Task Binary_data_of_the_wrong_length_is_refused()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using ISqlSession session = bench.Session();
        var output = new TextOutput(session);
        await session.SimpleQueryAsync("create table t (id int primary key)", output, CancellationToken.None);
        output.CopyInput.Enqueue([.. "PGCOPY\n"u8, 0xff, 0x0d, 0x0a, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 3, 1, 2, 3, 0xff, 0xff]);
        DbException refused = await Assert.ThrowsAsync<DbException>(async () => await session.SimpleQueryAsync("copy t from stdin (format binary)", output, CancellationToken.None));
        Assert.Equal(SqlStates.InvalidBinaryRepresentation, refused.SqlState);
    }

    [Fact]
    public void Every_state_that_is_raised_has_a_case()
    {
        string tests = Path.GetFullPath(Path.Combine(Here(), "..", ".."));
        string sources = string.Concat(Files(Path.Combine(tests, "..", "src"), "*.cs").Where(file => !file.EndsWith("SqlStates.cs", StringComparison.Ordinal)).Select(File.ReadAllText));
        string golden = string.Concat(Files(Path.Combine(tests, "Unit"), "*.txt").Select(File.ReadAllText));
        HashSet<string> inGenerated = [.. Generated().Select(row => row.Data.Item1), SqlStates.InvalidBinaryRepresentation];
        var missing = new List<string>();
        foreach (FieldInfo field in typeof(SqlStates).GetFields(BindingFlags.Public | BindingFlags.Static))
        {
            string state = (string)field.GetRawConstantValue()!;
            bool isRaised = Regex.IsMatch(sources, $@"\bSqlStates\.{field.Name}\b");
            bool hasCase = golden.Contains($"ERROR {state}:", StringComparison.Ordinal) || inGenerated.Contains(state) || Unprovoked.ContainsKey(state)
                || (Elsewhere.TryGetValue(state, out string? file) && IsIn(Path.Combine(tests, file), field.Name, state));
            if (isRaised && !hasCase)
                missing.Add($"{state} {field.Name}");
        }

        Assert.True(missing.Count == 0, $"no test provokes {string.Join(", ", missing)}");
    }

    private static bool IsIn(string path, string name, string state)
    {
        string text = File.ReadAllText(path);
        return text.Contains($"SqlStates.{name}", StringComparison.Ordinal) || text.Contains($"\"{state}\"", StringComparison.Ordinal);
    }

    private static IEnumerable<string> Files(string folder, string pattern) => Directory.EnumerateFiles(folder, pattern, SearchOption.AllDirectories)
        .Where(path => !path.Contains("/obj/", StringComparison.Ordinal) && !path.Contains("/bin/", StringComparison.Ordinal));

    private static string Here([CallerFilePath] string path = "") => Path.GetDirectoryName(path)!;
}
