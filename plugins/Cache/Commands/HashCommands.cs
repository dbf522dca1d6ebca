using static Picodata.Cache.Command;

namespace Picodata.Cache;

/// <summary>HSET and its relatives.</summary>
internal static class HashCommands
{
    private static readonly Members Fields = Members.OfHashes;

    public static Command[] All { get; } =
    [
        Simple("hlen", 2, Access.ReadKeys, KeyPlaces.One, call => Reply.Of(Hash(call).Size)),
        Read("hget", 3, async call => Reply.Of(await GetAsync(call))),
        Read("hexists", 3, async call => Reply.Of(await GetAsync(call) is not null)),
        Read("hstrlen", 3, async call => Reply.Of((await GetAsync(call))?.Length ?? 0)),
        Read("hmget", -3, GetSeveralAsync),
        Read("hkeys", 2, call => ShowAllAsync(call, field => [field.Name])),
        Read("hvals", 2, call => ShowAllAsync(call, field => [(byte[])field.Value!])),
        Read("hgetall", 2, call => ShowAllAsync(call, Both)),
        Read("hscan", -3, call => Scan.MembersAsync(call, Fields, Both)),
        Write("hset", -4, SetAsync),
        Write("hmset", -4, SetAsync),
        Write("hsetnx", 4, async call => await GetAsync(call) is null ? await SetAsync(call) : Reply.Of(0)),
        Write("hdel", -3, async call => Reply.Of(Fields.Remove(call.Space, Hash(call), (await FindAsync(call, call.From(2))).Keys))),
        Write("hincrby", 4, IncrementAsync),
        Write("hincrbyfloat", 4, IncrementByFloatAsync),
    ];

    private static Entry Hash(Call call) => call.Of(KeyTypes.Hash);

    private static IEnumerable<byte[]> Both(Member field) => [field.Name, (byte[])field.Value!];

    private static ValueTask<Dictionary<byte[], object?>> FindAsync(Call call, IEnumerable<byte[]> names) =>
        Fields.FindAsync(call.Space, Hash(call), names);

    private static async ValueTask<byte[]?> GetAsync(Call call) => (byte[]?)(await FindAsync(call, [call[2]])).GetValueOrDefault(call[2]);

    private static async ValueTask<Reply> GetSeveralAsync(Call call)
    {
        Dictionary<byte[], object?> found = await FindAsync(call, call.From(2));
        return Reply.Array(call.From(2).Select(name => (byte[]?)found.GetValueOrDefault(name)));
    }

    private static async ValueTask<Reply> ShowAllAsync(Call call, Func<Member, IEnumerable<byte[]>> show) =>
        Reply.Array((await Fields.AllAsync(call.Space, Hash(call))).SelectMany(show));

    private static async ValueTask<Reply> SetAsync(Call call)
    {
        byte[][][] pairs = call.Count % 2 == 0 ? [.. call.From(2).Chunk(2)] : throw CommandException.Arity(call.Name);
        Dictionary<byte[], object?> known = await FindAsync(call, pairs.Select(pair => pair[0]));
        long added = 0;
        foreach (byte[][] pair in pairs)
        {
            added += Fields.Put(call.Space, Hash(call), known, new Member(pair[0], pair[1])) ? 1 : 0;
        }

        return call.Name == "hmset" ? Reply.Ok : Reply.Of(added);
    }

    private static async ValueTask<Reply> IncrementAsync(Call call)
    {
        long step = call.Integer(3);
        byte[] sum = await ChangeAsync(
            call, old => Numbers.Text(Numbers.Add(Numbers.Integer(old, "ERR hash value is not an integer"), step)));
        return Reply.Of(Numbers.Integer(sum));
    }

    private static async ValueTask<Reply> IncrementByFloatAsync(Call call) => double.IsInfinity(Numbers.Float(call[3]))
        ? throw new CommandException("ERR value is NaN or Infinity")
        : Reply.Of(await ChangeAsync(call, old => Numbers.AddFloats(old, call[3], "ERR hash value is not a float")));

    /// <param name="change">Gets 0 for a missing field.</param>
    private static async ValueTask<byte[]> ChangeAsync(Call call, Func<byte[], byte[]> change)
    {
        Dictionary<byte[], object?> known = await FindAsync(call, [call[2]]);
        byte[] value = change((byte[]?)known.GetValueOrDefault(call[2]) ?? Numbers.Text(0));
        Fields.Put(call.Space, Hash(call), known, new Member(call[2], value));
        return value;
    }
}
