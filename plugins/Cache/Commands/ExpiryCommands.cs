using static Picodata.Cache.Command;

namespace Picodata.Cache;

/// <summary>EXPIRE, TTL and their relatives. A unit is one of SET's options: EX, PX, EXAT or PXAT.</summary>
internal static class ExpiryCommands
{
    public static Command[] All { get; } =
    [
        Simple("expire", -3, Access.Write, KeyPlaces.One, call => Expire(call, "ex")),
        Simple("pexpire", -3, Access.Write, KeyPlaces.One, call => Expire(call, "px")),
        Simple("expireat", -3, Access.Write, KeyPlaces.One, call => Expire(call, "exat")),
        Simple("pexpireat", -3, Access.Write, KeyPlaces.One, call => Expire(call, "pxat")),
        Simple(
            "persist", 2, Access.Write, KeyPlaces.One,
            call => Reply.Of(call.Any().ExpiresAt is not null && Apply(call.Space, call.Any(), null))),
        Simple("ttl", 2, Access.ReadKeys, KeyPlaces.One, call => Tell(call, at => Seconds(at - call.Space.Now))),
        Simple("pttl", 2, Access.ReadKeys, KeyPlaces.One, call => Tell(call, at => at - call.Space.Now)),
        Simple("expiretime", 2, Access.ReadKeys, KeyPlaces.One, call => Tell(call, Seconds)),
        Simple("pexpiretime", 2, Access.ReadKeys, KeyPlaces.One, call => Tell(call, at => at)),
    ];

    public static bool IsUnit(string word) => word is "ex" or "px" or "exat" or "pxat";

    /// <summary>The point in time that an argument gives, in milliseconds since 1970.</summary>
    public static long Deadline(Call call, string unit, int index, bool mustBePositive = true)
    {
        long given = call.Integer(index);
        Int128 deadline = ((Int128)given * (unit[0] == 'e' ? 1000 : 1)) + (unit.Length == 2 ? call.Space.Now : 0);
        return (given <= 0 && mustBePositive) || deadline > long.MaxValue || deadline < long.MinValue
            ? throw new CommandException($"ERR invalid expire time in '{call.Name}' command")
            : (long)deadline;
    }

    /// <summary>Sets or removes the expiry of a key that exists. A time that has passed deletes it. Returns true.</summary>
    public static bool Apply(Keyspace space, Entry entry, long? deadline)
    {
        entry.ExpiresAt = deadline;
        space.Touch(entry);
        return true;
    }

    private static long Seconds(long milliseconds) => (milliseconds / 1000) + (milliseconds % 1000 >= 500 ? 1 : 0);

    private static Reply Tell(Call call, Func<long, long> convert) =>
        Reply.Of(!call.Any().Exists ? -2 : call.Any().ExpiresAt is { } deadline ? convert(deadline) : -1);

    private static Reply Expire(Call call, string unit)
    {
        HashSet<string> options =
        [
            .. call.From(3).Select(option => Bytes.Word(option) is ("nx" or "xx" or "gt" or "lt") and var word
                ? word
                : throw new CommandException($"ERR Unsupported option {Bytes.Excerpt(option)}")),
        ];
        if (options.Count > 1 && (options.Contains("nx") || options.IsSupersetOf(["gt", "lt"])))
        {
            throw new CommandException(
                $"ERR {(options.Contains("nx") ? "NX and XX, GT or LT" : "GT and LT")} options at the same time are not compatible");
        }

        (long deadline, Entry entry) = (Deadline(call, unit, 2, mustBePositive: false), call.Any());
        bool isAllowed = options.All(option => option switch
        {
            "nx" => entry.ExpiresAt is null,
            "xx" => entry.ExpiresAt is not null,
            "gt" => deadline > entry.ExpiresAt,
            _ => !(deadline >= entry.ExpiresAt),
        });
        return Reply.Of(entry.Exists && isAllowed && Apply(call.Space, entry, deadline));
    }
}
