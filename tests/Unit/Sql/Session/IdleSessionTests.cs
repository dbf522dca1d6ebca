using System.Reflection;
using System.Runtime.CompilerServices;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>No share counts what a session keeps from its last statement, so that must be small.</summary>
public sealed class IdleSessionTests
{
    private const int MostBytes = 40_000;

    /// <summary>These belong to all sessions, or a share counts them.</summary>
    private static readonly string[] Shared =
    [
        "SqlEngine", "Database", "Engine", "CatalogState", "CatalogSnapshot", "CachedPlan", "SqlStripe", "StatementTotals", "ModelledDisk",
    ];

    private static readonly string Large = new('x', 100_000), Many = string.Join(',', Enumerable.Range(2, 10_000));

    [Theory]
    [InlineData("select 1 /* {0} */")]
    [InlineData("select length('{0}')")]
    [InlineData("select '{0}'::int")]
    [InlineData("select 1 where 1 in ({1})")]
    [InlineData("select length(s) from t where id = 1")]
    [InlineData("select length(s) from t order by s")]
    [InlineData("select id from t where s = '{0}'")]
    [InlineData("select from k where name = '{0}'")]
    [InlineData("insert into t values (2, '{0}')")]
    [InlineData("insert into t select generate_series(2, 3000)")]
    [InlineData("insert into t values (1, '{0}') on conflict (id) do update set s = excluded.s")]
    [InlineData("update t set s = s || 'y' where id = 1")]
    [InlineData("begin; update t set s = s where id = 1; rollback")]
    [InlineData("update t set s = s || 'y' returning length(s)")]
    [InlineData("delete from t where id = 1 returning length(s)")]
    [InlineData("select f(s, 1) from t")]
    [InlineData("select f('', 500)")]
    [InlineData("do $$ begin update t set s = s where id = 1; raise notice '%', (select s from t); end $$")]
    public async Task A_session_keeps_nothing_large_of_its_last_statement(string sql)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(
            $"create table t (id int primary key, s text); insert into t values (1, '{Large}'); create table k (name text primary key); "
            + "create function f(s text, n int) returns int language plpgsql as "
            + "$$ declare u text := upper(s); begin return case n when 0 then length(u) else f(u, n - 1) end; end $$");
        Picodata.Sql.ISqlSession session = server.Engine.OpenSession(new("admin", "postgres"));
        await using var client = new SqlClient(session);
        await client.RunAsync("select f('', 1) from t");
        long before = Reachable(session).Sum(one => one.Bytes);
        await client.TryAsync(string.Format(sql, Large, Many), "22P02");

        List<(string Path, long Bytes)> kept = Reachable(session);
        long grown = kept.Sum(one => one.Bytes) - before;
        var largest = kept.AggregateBy(one => one.Path, 0L, (sum, one) => sum + one.Bytes).OrderByDescending(one => one.Value).Take(4);
        Assert.True(grown < MostBytes, $"{grown} bytes more:\n{string.Join('\n', largest)}");
    }

    /// <summary>The objects that only this one refers to, with their approximate sizes.</summary>
    private static List<(string Path, long Bytes)> Reachable(object root)
    {
        List<(string, long)> found = [];
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var open = new Queue<(object? Value, string Path)>([(root, "")]);
        while (open.TryDequeue(out (object? Value, string Path) next))
        {
            if (next.Value is not { } value || value is Pointer or MemberInfo or Thread or SqlClient || value.GetType().IsPrimitive
                || Shared.Contains(value.GetType().Name) || !seen.Add(value))
            {
                continue;
            }

            (object? Value, string Name)[] parts = [.. PartsOf(value)];
            found.Add((next.Path, value switch
            {
                string text => 2L * text.Length,
                Array array => array.LongLength * RuntimeHelpers.SizeOf(array.GetType().GetElementType()!.TypeHandle),
                ValueType => 0,
                _ => 16 + (8 * parts.Length),
            }));
            Array.ForEach(parts, part => open.Enqueue((part.Value, $"{next.Path}/{part.Name}")));
        }

        return found;
    }

    private static IEnumerable<(object? Value, string Name)> PartsOf(object value) => value is Array array
        ? array.GetType().GetElementType() is { IsPrimitive: true } or { IsPointer: true } ? []
            : array.Cast<object?>().Select(element => (element, "*"))
        : FieldsOf(value.GetType()).Select(field => (field.GetValue(value), field.Name.Replace("k__BackingField", "")));

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) => type is null ? []
        : type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
            .Concat(FieldsOf(type.BaseType));
}
