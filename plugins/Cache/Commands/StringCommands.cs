using static Picodata.Cache.Command;

namespace Picodata.Cache;

/// <summary>GET, SET and their relatives.</summary>
internal static class StringCommands
{
    private static readonly KeyPlaces Pairs = new(1, -1, 2);

    public static Command[] All { get; } =
    [
        Simple("get", 2, Access.ReadKeys, KeyPlaces.One, call => Reply.Of(Text(call).Value)),
        Simple("mget", -2, Access.ReadKeys, KeyPlaces.All, call => Reply.Array(call.Keys.Select(key => call.Space[key].Value))),
        Simple("strlen", 2, Access.ReadKeys, KeyPlaces.One, call => Reply.Of(Text(call).Value?.Length ?? 0)),
        Simple("getrange", 4, Access.ReadKeys, KeyPlaces.One, GetRange),
        Simple("set", -3, Access.Write, KeyPlaces.One, Set) with
        {
            Overwrites = arguments => arguments.Length == 3 || (arguments.Length == 5 && ExpiryCommands.IsUnit(Bytes.Word(arguments[3]))),
        },
        Simple("setex", 4, Access.Overwrite, KeyPlaces.One, call => Replace(call, 1, 3, ExpiryCommands.Deadline(call, "ex", 2))),
        Simple("psetex", 4, Access.Overwrite, KeyPlaces.One, call => Replace(call, 1, 3, ExpiryCommands.Deadline(call, "px", 2))),
        Simple("mset", -3, Access.Overwrite, Pairs, SetAll),
        Simple("setnx", 3, Access.Write, KeyPlaces.One, SetIfAllMissing),
        Simple("msetnx", -3, Access.Write, Pairs, SetIfAllMissing),
        Simple("getset", 3, Access.Write, KeyPlaces.One, call => GetAnd(call, _ => Replace(call, 1, 2, null))),
        Simple("getdel", 2, Access.Write, KeyPlaces.One, call => GetAnd(call, call.Space.Delete)),
        Simple("getex", -2, Access.Write, KeyPlaces.One, GetAndExpire),
        Simple("append", 3, Access.Write, KeyPlaces.One, call => Overlay(call, Text(call).Value?.Length ?? 0, call[2])),
        Simple("setrange", 4, Access.Write, KeyPlaces.One, SetRange),
        Simple("incr", 2, Access.Write, KeyPlaces.One, call => Increment(call, 1)),
        Simple("decr", 2, Access.Write, KeyPlaces.One, call => Increment(call, -1)),
        Simple("incrby", 3, Access.Write, KeyPlaces.One, call => Increment(call, call.Integer(2))),
        Simple("decrby", 3, Access.Write, KeyPlaces.One, call => Increment(
            call, call.Integer(2) is not long.MinValue and var step ? -step : throw new CommandException("ERR decrement would overflow"))),
        Simple("incrbyfloat", 3, Access.Write, KeyPlaces.One, call =>
            Reply.Of(Change(call, Numbers.AddFloats(Text(call).Value ?? Numbers.Text(0), call[2])))),
    ];

    private static Entry Text(Call call) => call.Of(KeyTypes.String);

    /// <summary>Gives a key of any type a new string.</summary>
    private static Reply Replace(Call call, int keyAt, int valueAt, long? expiresAt)
    {
        Entry entry = call.Any(keyAt);
        call.Space.Delete(entry);
        (entry.Type, entry.Value, entry.ExpiresAt) = (KeyTypes.String, call[valueAt], expiresAt);
        call.Space.Touch(entry);
        return Reply.Ok;
    }

    /// <summary>Changes a string, and keeps its expiry.</summary>
    private static byte[] Change(Call call, byte[] value)
    {
        Entry entry = call.Any();
        (entry.Type, entry.Value) = (KeyTypes.String, value);
        call.Space.Touch(entry);
        return value;
    }

    private static Reply Set(Call call)
    {
        (string? condition, string? unit, int timeAt, bool returnsOld) = (null, null, 0, false);
        for (int i = 3; i < call.Count; i++)
        {
            switch (call.Word(i))
            {
                case ("nx" or "xx") and var word when (condition ??= word) == word:
                    break;
                case "get":
                    returnsOld = true;
                    break;
                case "keepttl" when (unit ??= "keepttl") == "keepttl":
                    break;
                case var word when ExpiryCommands.IsUnit(word) && (unit ??= word) == word && i + 1 < call.Count:
                    timeAt = ++i;
                    break;
                default:
                    throw CommandException.Syntax;
            }
        }

        long? expiresAt = timeAt > 0 ? ExpiryCommands.Deadline(call, unit!, timeAt) : unit is null ? null : call.Any().ExpiresAt;
        Reply? old = returnsOld ? Reply.Of(Text(call).Value) : null;
        Reply outcome = condition is null || call.Any().Exists == (condition == "xx") ? Replace(call, 1, 2, expiresAt) : Reply.Nil;
        return old ?? outcome;
    }

    private static Reply SetAll(Call call)
    {
        for (int i = call.Count % 2 == 1 ? 1 : throw CommandException.Arity(call.Name); i < call.Count; i += 2)
        {
            Replace(call, i, i + 1, null);
        }

        return Reply.Ok;
    }

    private static Reply SetIfAllMissing(Call call) => call.Count % 2 == 0
        ? throw CommandException.Arity(call.Name)
        : Reply.Of(!call.Keys.Any(key => call.Space[key].Exists) && SetAll(call) == Reply.Ok);

    private static Reply GetAnd(Call call, Action<Entry> then)
    {
        Reply old = Reply.Of(Text(call).Value);
        then(call.Any());
        return old;
    }

    private static Reply GetAndExpire(Call call)
    {
        bool persists = call.Count == 3 && call.Word(2) == "persist", expires = call.Count == 4 && ExpiryCommands.IsUnit(call.Word(2));
        return call.Count > 2 && !persists && !expires ? throw CommandException.Syntax : GetAnd(call, entry =>
        {
            if (entry.Exists && (expires || (persists && entry.ExpiresAt is not null)))
            {
                ExpiryCommands.Apply(call.Space, entry, expires ? ExpiryCommands.Deadline(call, call.Word(2), 3) : null);
            }
        });
    }

    /// <summary>Unlike in LRANGE, an end before the first byte counts as that byte.</summary>
    private static Reply GetRange(Call call)
    {
        (long start, long stop) = (call.Integer(2), call.Integer(3));
        byte[] value = Text(call).Value ?? [];
        (long first, long count) = stop < start && start < 0 ? (0, 0) : Numbers.Range(start, Math.Max(stop, -value.Length), value.Length);
        return Reply.Of(value.AsSpan((int)first, (int)count).ToArray());
    }

    private static Reply SetRange(Call call) =>
        call.Integer(2) < 0 ? throw new CommandException("ERR offset is out of range")
        : call[3].Length == 0 ? Reply.Of(Text(call).Value?.Length ?? 0)
        : Overlay(call, Math.Min(call.Integer(2), int.MaxValue), call[3]);

    private static Reply Overlay(Call call, long offset, byte[] bytes)
    {
        byte[] old = Text(call).Value ?? [];
        call.RequireLength(offset + bytes.Length);
        byte[] value = new byte[Math.Max(old.Length, offset + bytes.Length)];
        old.CopyTo(value, 0);
        bytes.CopyTo(value, offset);
        return Reply.Of(Change(call, value).Length);
    }

    private static Reply Increment(Call call, long step)
    {
        long sum = Numbers.Add(Text(call).Value is { } value ? Numbers.Integer(value) : 0, step);
        Change(call, Numbers.Text(sum));
        return Reply.Of(sum);
    }
}
