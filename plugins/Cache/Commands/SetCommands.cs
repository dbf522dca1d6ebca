using static Picodata.Cache.Command;

namespace Picodata.Cache;

/// <summary>SADD and its relatives.</summary>
internal static class SetCommands
{
    /// <summary>For SRANDMEMBER with a negative count, whose reply is not bounded by the set.</summary>
    private const int MostRepetitions = 1 << 20;

    private static readonly Members Sets = Members.OfSets;

    public static Command[] All { get; } =
    [
        Simple("scard", 2, Access.ReadKeys, KeyPlaces.One, call => Reply.Of(Set(call).Size)),
        Read("sismember", 3, async call => (await AreMembersAsync(call))[0]),
        Read("smismember", -3, async call => Reply.Array(await AreMembersAsync(call))),
        Read("smembers", 2, async call => Reply.Array(await NamesAsync(call, Set(call)))),
        Read("srandmember", -2, ShowRandomAsync),
        Read("sscan", -3, call => Scan.MembersAsync(call, Sets, member => [member.Name])),
        Write("sadd", -3, async call => Reply.Of(await AddAsync(call, Set(call), [.. call.From(2)]))),
        Write("srem", -3, async call =>
            Reply.Of(Sets.Remove(call.Space, Set(call), (await Sets.FindAsync(call.Space, Set(call), call.From(2))).Keys))),
        Write("spop", -2, PopAsync),
        new("smove", 4, Access.Write, KeyPlaces.Two, MoveAsync),
        .. Combining("sinter", IntersectAsync),
        .. Combining("sunion", UniteAsync),
        .. Combining("sdiff", SubtractAsync),
    ];

    private static Entry Set(Call call, int index = 1) => call.Of(KeyTypes.Set, index);

    /// <summary>A command that returns the result, and one that stores it.</summary>
    private static Command[] Combining(string name, Func<Call, Entry[], ValueTask<IEnumerable<byte[]>>> combine)
    {
        static Entry[] From(Call call, int first) => [.. Enumerable.Range(first, call.Count - first).Select(index => Set(call, index))];

        return
        [
            new(name, -2, Access.ReadMembers, KeyPlaces.All, async call => Reply.Array(await combine(call, From(call, 1)))),
            new(name + "store", -3, Access.Write, KeyPlaces.All, async call =>
            {
                byte[][] result = [.. await combine(call, From(call, 2))];
                call.Space.Delete(call.Any());
                return Reply.Of(await AddAsync(call, call.Any(), result));
            }),
        ];
    }

    private static async ValueTask<IEnumerable<byte[]>> NamesAsync(Call call, Entry set) =>
        (await Sets.AllAsync(call.Space, set)).Select(member => member.Name);

    private static async ValueTask<Reply[]> AreMembersAsync(Call call)
    {
        Dictionary<byte[], object?> found = await Sets.FindAsync(call.Space, Set(call), call.From(2));
        return [.. call.From(2).Select(name => Reply.Of(found.ContainsKey(name)))];
    }

    private static async ValueTask<long> AddAsync(Call call, Entry set, byte[][] names)
    {
        Dictionary<byte[], object?> known = await Sets.FindAsync(call.Space, set, names);
        return names.Count(name => Sets.Put(call.Space, set, known, new Member(name, null)));
    }

    /// <summary>Distinct members, which follow a random slot.</summary>
    private static async ValueTask<byte[][]> PickAsync(Call call, long count)
    {
        Entry set = Set(call);
        if ((count = Math.Min(count, set.Size)) == 0)
        {
            return [];
        }

        Member[] later = (await Sets.PageAsync(call.Space, set, Random.Shared.NextInt64(uint.MaxValue), count)).Members;
        Member[] first = later.Length < count ? (await Sets.PageAsync(call.Space, set, 0, count - later.Length)).Members : [];
        return [.. later.Concat(first).Take((int)count).Select(member => member.Name)];
    }

    private static async ValueTask<Reply> ShowRandomAsync(Call call)
    {
        if (call.Count == 2)
        {
            return Reply.Of((await PickAsync(call, 1)).FirstOrDefault());
        }

        long count = call.Count > 3 ? throw CommandException.Syntax
            : call.Integer(2) < -MostRepetitions ? throw new CommandException("ERR value is out of range")
            : call.Integer(2);
        byte[][] picked = await PickAsync(call, Math.Abs(count));
        return Reply.Array(count < 0 && picked.Length > 0 ? Random.Shared.GetItems(picked, (int)-count) : picked);
    }

    private static async ValueTask<Reply> PopAsync(Call call)
    {
        byte[][] picked = await PickAsync(
            call, call.Count switch { 2 => 1, 3 => Numbers.Count(call[2]), _ => throw CommandException.Syntax });
        Sets.Remove(call.Space, Set(call), picked);
        return call.Count == 2 ? Reply.Of(picked.FirstOrDefault()) : Reply.Array(picked);
    }

    private static async ValueTask<Reply> MoveAsync(Call call)
    {
        if (!call.Any().Exists)
        {
            return Reply.Of(0);
        }

        (Entry from, Entry to) = (Set(call), Set(call, 2));
        bool isMember = (await Sets.FindAsync(call.Space, from, [call[3]])).Count > 0;
        if (isMember && from != to)
        {
            Sets.Remove(call.Space, from, [call[3]]);
            await AddAsync(call, to, [call[3]]);
        }

        return Reply.Of(isMember);
    }

    /// <summary>Reads only the smallest set whole.</summary>
    private static async ValueTask<IEnumerable<byte[]>> IntersectAsync(Call call, Entry[] sets)
    {
        Entry[] bySize = [.. sets.OrderBy(set => set.Size)];
        IEnumerable<byte[]> names = await NamesAsync(call, bySize[0]);
        foreach (Entry other in bySize.Skip(1))
        {
            names = (await Sets.FindAsync(call.Space, other, names)).Keys;
        }

        return names;
    }

    private static async ValueTask<IEnumerable<byte[]>> UniteAsync(Call call, Entry[] sets)
    {
        var names = new HashSet<byte[]>(Bytes.Comparer);
        foreach (Entry set in sets)
        {
            names.UnionWith(await NamesAsync(call, set));
        }

        return names;
    }

    private static async ValueTask<IEnumerable<byte[]>> SubtractAsync(Call call, Entry[] sets)
    {
        var names = new HashSet<byte[]>(await NamesAsync(call, sets[0]), Bytes.Comparer);
        foreach (Entry other in sets.Skip(1))
        {
            names.ExceptWith((await Sets.FindAsync(call.Space, other, names)).Keys);
        }

        return names;
    }
}
