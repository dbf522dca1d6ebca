using static Picodata.Cache.Command;

namespace Picodata.Cache;

/// <summary>LPUSH and its relatives. The blocking pops make one attempt here, and <see cref="Client"/> repeats it.</summary>
internal static class ListCommands
{
    private static readonly KeyPlaces BeforeTimeout = new(1, -2);

    public static Command[] All { get; } =
    [
        Simple("llen", 2, Access.ReadKeys, KeyPlaces.One, call => Reply.Of(Items(call).Size)),
        Read("lrange", 4, RangeAsync),
        Read("lindex", 3, async call => Items(call).Size > 0 && IndexOf(call) is { } index
            ? Reply.Of((await Items(call).ReadAsync(index, 1))[0])
            : Reply.Nil),
        Simple("lpush", -3, Access.Write, KeyPlaces.One, call => Push(call, atHead: true)),
        Simple("rpush", -3, Access.Write, KeyPlaces.One, call => Push(call, atHead: false)),
        Simple("lpushx", -3, Access.Write, KeyPlaces.One, call => Items(call).Size == 0 ? Reply.Of(0) : Push(call, atHead: true)),
        Simple("rpushx", -3, Access.Write, KeyPlaces.One, call => Items(call).Size == 0 ? Reply.Of(0) : Push(call, atHead: false)),
        Simple("lset", 4, Access.Write, KeyPlaces.One, Set),
        Simple("ltrim", 4, Access.Write, KeyPlaces.One, Trim),
        Write("lpop", -2, call => PopAsync(call, atHead: true)),
        Write("rpop", -2, call => PopAsync(call, atHead: false)),
        Write("lrem", 4, RemoveAsync),
        Write("linsert", 5, InsertAsync),
        new("lmove", 5, Access.Write, KeyPlaces.Two, call => MoveAsync(call, IsLeft(call, 3), IsLeft(call, 4))),
        new("rpoplpush", 3, Access.Write, KeyPlaces.Two, call => MoveAsync(call, fromHead: false, toHead: true)),
        new("blpop", -3, Access.Write, BeforeTimeout, call => PopFirstAsync(call, atHead: true)),
        new("brpop", -3, Access.Write, BeforeTimeout, call => PopFirstAsync(call, atHead: false)),
    ];

    public static bool IsBlocking(Call call) => call.Name is "blpop" or "brpop";

    /// <summary>In seconds; 0 is no limit.</summary>
    public static double TimeoutOf(Call call) =>
        Numbers.Float(call[^1], "ERR timeout is not a float or out of range") is >= 0 and var seconds
            ? seconds
            : throw new CommandException("ERR timeout is negative");

    private static ListItems Items(Call call, int index = 1) => new(call.Space, call.Of(KeyTypes.List, index));

    private static bool IsLeft(Call call, int index) =>
        call.Word(index) switch { "left" => true, "right" => false, _ => throw CommandException.Syntax };

    private static long? IndexOf(Call call) =>
        (call.Integer(2) is var given && given < 0 ? given + Items(call).Size : given) is >= 0 and var index && index < Items(call).Size
            ? index
            : null;

    private static async ValueTask<Reply> RangeAsync(Call call)
    {
        (long first, long count) = Numbers.Range(call.Integer(2), call.Integer(3), Items(call).Size);
        return Reply.Array(await Items(call).ReadAsync(first, count));
    }

    private static Reply Push(Call call, bool atHead)
    {
        Items(call).Push(call.From(2), atHead);
        return Reply.Of(Items(call).Size);
    }

    private static Reply Set(Call call)
    {
        ListItems items = Items(call).Size > 0 ? Items(call) : throw new CommandException("ERR no such key");
        items.Set(IndexOf(call) ?? throw new CommandException("ERR index out of range"), call[3]);
        return Reply.Ok;
    }

    private static Reply Trim(Call call)
    {
        (long first, long count) = Numbers.Range(call.Integer(2), call.Integer(3), Items(call).Size);
        Items(call).Cut(first, atHead: true);
        Items(call).Cut(Items(call).Size - count, atHead: false);
        return Reply.Ok;
    }

    private static async ValueTask<Reply> PopAsync(Call call, bool atHead)
    {
        long? count = call.Count switch { 2 => null, 3 => Numbers.Count(call[2]), _ => throw CommandException.Arity(call.Name) };
        if (Items(call).Size == 0)
        {
            return count is null ? Reply.Nil : Reply.NilArray;
        }

        List<byte[]> items = await Items(call).PopAsync(count ?? 1, atHead);
        return count is null ? Reply.Of(items[0]) : Reply.Array(items);
    }

    private static async ValueTask<Reply> PopFirstAsync(Call call, bool atHead)
    {
        TimeoutOf(call);
        int index = Enumerable.Range(1, call.Count - 2).FirstOrDefault(key => Items(call, key).Size > 0);
        return index == 0 ? Reply.NilArray : Reply.Array([call[index], .. await Items(call, index).PopAsync(1, atHead)]);
    }

    /// <summary>The item is pushed before it is cut, so a list of one item that is rotated keeps its expiry.</summary>
    private static async ValueTask<Reply> MoveAsync(Call call, bool fromHead, bool toHead)
    {
        if (Items(call).Size == 0)
        {
            return Reply.Nil;
        }

        (ListItems from, ListItems to) = (Items(call), Items(call, 2));
        List<byte[]> item = await from.ReadAsync(fromHead ? 0 : from.Size - 1, 1);
        to.Push(item, toHead);
        from.Cut(1, fromHead);
        return Reply.Of(item[0]);
    }

    private static async ValueTask<Reply> RemoveAsync(Call call)
    {
        long count = call.Integer(2);
        List<byte[]> old = await Items(call).ReadAsync(0, Items(call).Size);
        IEnumerable<int> equal = Enumerable.Range(0, old.Count).Where(index => Bytes.Comparer.Equals(old[index], call[3]));
        int most = int.CreateSaturating(Int128.Abs(count));
        HashSet<int> removed = [.. count == 0 ? equal : count > 0 ? equal.Take(most) : equal.TakeLast(most)];
        Items(call).Replace(old, [.. old.Where((_, index) => !removed.Contains(index))]);
        return Reply.Of(removed.Count);
    }

    private static async ValueTask<Reply> InsertAsync(Call call)
    {
        int offset = call.Word(2) switch { "before" => 0, "after" => 1, _ => throw CommandException.Syntax };
        List<byte[]> old = await Items(call).ReadAsync(0, Items(call).Size);
        int pivot = old.FindIndex(item => Bytes.Comparer.Equals(item, call[3]));
        if (pivot < 0)
        {
            return Reply.Of(old.Count == 0 ? 0 : -1);
        }

        Items(call).Replace(old, [.. old.Take(pivot + offset), call[4], .. old.Skip(pivot + offset)]);
        return Reply.Of(Items(call).Size);
    }
}
