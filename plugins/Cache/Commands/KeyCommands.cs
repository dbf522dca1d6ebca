using static Picodata.Cache.Command;

namespace Picodata.Cache;

/// <summary>The commands for keys of any type, and for whole databases.</summary>
internal static class KeyCommands
{
    private const string Live = "db = $1 AND type <> 'none' AND (expires_at IS NULL OR expires_at > $2)";

    public static Command[] All { get; } =
    [
        Simple("del", -2, Access.Write, KeyPlaces.All, Delete),
        Simple("unlink", -2, Access.Write, KeyPlaces.All, Delete),
        Simple("exists", -2, Access.ReadKeys, KeyPlaces.All, CountExisting),
        Simple("touch", -2, Access.ReadKeys, KeyPlaces.All, CountExisting),
        Simple("type", 2, Access.ReadKeys, KeyPlaces.One, call => Reply.Status(call.Any().Type)),
        Simple("rename", 3, Access.Write, KeyPlaces.Two, call => Rename(call, replaces: true)),
        Simple("renamenx", 3, Access.Write, KeyPlaces.Two, call => Rename(call, replaces: false)),
        Simple("flushdb", -1, Access.Write, KeyPlaces.None, call => Flush(call, call.Db)),
        Simple("flushall", -1, Access.Write, KeyPlaces.None, call => Flush(call, null)),
        new(
            "dbsize", 1, Access.ReadMembers, KeyPlaces.None,
            async call => Reply.Of((long)(await SelectAsync(call, "count(*)", ""))[0][0]!)),
        new("keys", 2, Access.ReadMembers, KeyPlaces.None, async call =>
            Reply.Array((await SelectAsync(call, "key", "")).Select(row => (byte[])row[0]!).Where(key => Glob.Matches(call[1], key)))),
        new("scan", -2, Access.ReadMembers, KeyPlaces.None, ScanAsync),
        new("randomkey", 1, Access.ReadMembers, KeyPlaces.None, RandomKeyAsync),
    ];

    private static ValueTask<IReadOnlyList<object?[]>> SelectAsync(Call call, string columns, string rest, params object?[] more) =>
        call.Space.QueryKeysAsync($"SELECT {columns} FROM cache.keys WHERE {Live} {rest}", [call.Db, call.Space.Now, .. more]);

    private static Reply CountExisting(Call call) => Reply.Of(call.Keys.Count(key => call.Space[key].Exists));

    private static Reply Delete(Call call)
    {
        Entry[] existing = [.. call.Keys.Distinct().Select(key => call.Space[key]).Where(entry => entry.Exists)];
        Array.ForEach(existing, call.Space.Delete);
        return Reply.Of(existing.Length);
    }

    private static Reply Rename(Call call, bool replaces)
    {
        (Entry from, Entry to) = (call.Any(1), call.Any(2));
        bool moves = from.Exists ? from != to && (replaces || !to.Exists) : throw new CommandException("ERR no such key");
        if (moves)
        {
            call.Space.Delete(to);
            if (KeyTypes.Tables.TryGetValue(from.Type, out string? table))
            {
                string columns = from.Type switch
                {
                    KeyTypes.List => "position, value",
                    KeyTypes.Hash => "slot, member, value",
                    KeyTypes.SortedSet => "slot, member, score",
                    _ => "slot, member",
                };
                call.Space.Queue(
                    $"INSERT INTO {table} SELECT $3, db, {columns} FROM {table} WHERE key = $1 AND db = $2", from.Key, from.Db, to.Key);
            }

            (to.Type, to.Value, to.ExpiresAt, to.Size, to.Head) = (from.Type, from.Value, from.ExpiresAt, from.Size, from.Head);
            call.Space.Touch(to);
            call.Space.Delete(from);
        }

        return replaces ? Reply.Ok : Reply.Of(moves);
    }

    private static Reply Flush(Call call, int? db)
    {
        call.Space.DeleteAll(
            call.Count == 1 || (call.Count == 2 && call.Word(1) is "sync" or "async") ? db : throw CommandException.Syntax);
        return Reply.Ok;
    }

    private static async ValueTask<Reply> ScanAsync(Call call)
    {
        Scan scan = Scan.Of(call, 1);
        IReadOnlyList<object?[]> rows =
            await SelectAsync(call, "key, type, slot", "AND slot >= $3 ORDER BY slot FETCH FIRST $4 ROWS WITH TIES", scan.Slot, scan.Count);
        return scan.Answer(
            rows.Count, rows.Count == 0 ? 0 : (long)rows[^1][2]!,
            rows.Where(row => scan.Type is null || scan.Type == (string)row[1]!).Select(row => (byte[])row[0]!).Where(scan.Matches));
    }

    private static async ValueTask<Reply> RandomKeyAsync(Call call)
    {
        const string From = "AND slot >= $3 ORDER BY slot LIMIT 1";
        return await SelectAsync(call, "key", From, Random.Shared.NextInt64(uint.MaxValue)) is [[byte[] later]] ? Reply.Of(later)
            : await SelectAsync(call, "key", From, 0L) is [[byte[] first]] ? Reply.Of(first)
            : Reply.Nil;
    }
}
