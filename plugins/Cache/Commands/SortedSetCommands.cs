using static Picodata.Cache.Command;

namespace Picodata.Cache;

/// <summary>ZADD and its relatives.</summary>
internal static class SortedSetCommands
{
    private static readonly Members Sets = Members.OfSortedSets;

    public static Command[] All { get; } =
    [
        Simple("zcard", 2, Access.ReadKeys, KeyPlaces.One, call => Reply.Of(Set(call).Size)),
        Read("zscore", 3, async call => (await ScoresAsync(call))[0]),
        Read("zmscore", -3, async call => Reply.Array(await ScoresAsync(call))),
        Read("zrank", 3, call => RankAsync(call, isReversed: false)),
        Read("zrevrank", 3, call => RankAsync(call, isReversed: true)),
        Read("zcount", 4, call => CountAsync(call, RangeKind.Score)),
        Read("zlexcount", 4, call => CountAsync(call, RangeKind.Lex)),
        Read("zrange", -4, call => RangeAsync(call, null, null)),
        Read("zrevrange", -4, call => RangeAsync(call, RangeKind.Rank, isReversed: true)),
        Read("zrangebyscore", -4, call => RangeAsync(call, RangeKind.Score, isReversed: false)),
        Read("zrevrangebyscore", -4, call => RangeAsync(call, RangeKind.Score, isReversed: true)),
        Read("zrangebylex", -4, call => RangeAsync(call, RangeKind.Lex, isReversed: false)),
        Read("zrevrangebylex", -4, call => RangeAsync(call, RangeKind.Lex, isReversed: true)),
        Read("zscan", -3, call => Scan.MembersAsync(call, Sets, WithScore)),
        Write("zadd", -4, call => AddAsync(call, [])),
        Write("zincrby", 4, call => AddAsync(call, ["incr"])),
        Write("zrem", -3, async call =>
            Reply.Of(Sets.Remove(call.Space, Set(call), (await Sets.FindAsync(call.Space, Set(call), call.From(2))).Keys))),
        Write("zremrangebyrank", 4, call => RemoveRangeAsync(call, RangeKind.Rank)),
        Write("zremrangebyscore", 4, call => RemoveRangeAsync(call, RangeKind.Score)),
        Write("zremrangebylex", 4, call => RemoveRangeAsync(call, RangeKind.Lex)),
        Write("zpopmin", -2, call => PopAsync(call, isReversed: false)),
        Write("zpopmax", -2, call => PopAsync(call, isReversed: true)),
    ];

    private static Entry Set(Call call) => call.Of(KeyTypes.SortedSet);

    private static IEnumerable<byte[]> WithScore(Member member) => [member.Name, Numbers.Text((double)member.Value!)];

    private static async ValueTask<Reply[]> ScoresAsync(Call call)
    {
        Dictionary<byte[], object?> found = await Sets.FindAsync(call.Space, Set(call), call.From(2));
        return [.. call.From(2).Select(name => found.GetValueOrDefault(name) is double score ? Reply.Of(Numbers.Text(score)) : Reply.Nil)];
    }

    private static async ValueTask<Reply> RankAsync(Call call, bool isReversed)
    {
        Entry set = Set(call);
        if ((await Sets.FindAsync(call.Space, set, [call[2]])).GetValueOrDefault(call[2]) is not double score)
        {
            return Reply.Nil;
        }

        string before = isReversed ? ">" : "<";
        return Reply.Of((long)(await call.Space.QueryAsync(
            "SELECT count(*) FROM cache.sorted_sets WHERE key = $1 AND db = $2 "
                + $"AND score {before}= $3 AND (score <> $3 OR member {before} $4)",
            set.Key, set.Db, score, call[2]))[0][0]!);
    }

    private static async ValueTask<Reply> CountAsync(Call call, RangeKind kind) =>
        Reply.Of(await new SortedRange(kind, call[2], call[3]).CountAsync(call.Space, Set(call)));

    /// <summary>Only ZRANGE has options for the kind and the direction, and passes null for both.</summary>
    private static async ValueTask<Reply> RangeAsync(Call call, RangeKind? kind, bool? isReversed)
    {
        (bool withScores, long offset, long limit) = (false, 0, -1);
        for (int i = 4; i < call.Count; i++)
        {
            switch (call.Word(i))
            {
                case "withscores":
                    withScores = true;
                    break;
                case "limit" when i + 2 < call.Count:
                    (offset, limit) = (call.Integer(++i), call.Integer(++i));
                    break;
                case "rev" when isReversed is null:
                    isReversed = true;
                    break;
                case ("byscore" or "bylex") and var word when kind is null:
                    kind = word == "bylex" ? RangeKind.Lex : RangeKind.Score;
                    break;
                default:
                    throw CommandException.Syntax;
            }
        }

        kind ??= RangeKind.Rank;
        if (kind == RangeKind.Rank ? limit != -1 : kind == RangeKind.Lex && withScores)
        {
            throw new CommandException(kind == RangeKind.Rank
                ? "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX"
                : "ERR syntax error, WITHSCORES not supported in combination with BYLEX");
        }

        (byte[] min, byte[] max) = isReversed == true && kind != RangeKind.Rank ? (call[3], call[2]) : (call[2], call[3]);
        Member[] members = await new SortedRange(kind.Value, min, max).ReadAsync(call.Space, Set(call), isReversed == true, offset, limit);
        return Reply.Array(withScores ? members.SelectMany(WithScore) : members.Select(member => member.Name));
    }

    private static async ValueTask<Reply> RemoveRangeAsync(Call call, RangeKind kind)
    {
        Member[] members = await new SortedRange(kind, call[2], call[3]).ReadAsync(call.Space, Set(call), isReversed: false);
        return Reply.Of(Sets.Remove(call.Space, Set(call), members.Select(member => member.Name)));
    }

    private static async ValueTask<Reply> PopAsync(Call call, bool isReversed)
    {
        long count = call.Count switch { 2 => 1, 3 => Numbers.Count(call[2]), _ => throw CommandException.Syntax };
        Entry set = Set(call);
        Member[] members = count == 0 ? [] : await new SortedRange(0, count - 1).ReadAsync(call.Space, set, isReversed);
        Sets.Remove(call.Space, set, members.Select(member => member.Name));
        return Reply.Array(members.SelectMany(WithScore));
    }

    private static async ValueTask<Reply> AddAsync(Call call, HashSet<string> options)
    {
        Member[] given = ReadAdditions(call, options);
        Dictionary<byte[], object?> known = await Sets.FindAsync(call.Space, Set(call), given.Select(member => member.Name));
        (long counted, double? last) = (0, null);
        foreach (Member member in given)
        {
            double? old = (double?)known.GetValueOrDefault(member.Name);
            if (options.Contains(old is null ? "xx" : "nx"))
            {
                continue;
            }

            // Adding zero turns -0 into 0.
            double score = (double)member.Value! + (options.Contains("incr") ? old ?? 0 : 0);
            if (double.IsNaN(score))
            {
                throw new CommandException("ERR resulting score is not a number (NaN)");
            }

            last = (options.Contains("gt") && score <= old) || (options.Contains("lt") && score >= old) ? null : score;
            if (last is not null && score != old)
            {
                counted += Sets.Put(call.Space, Set(call), known, member with { Value = score }) || options.Contains("ch") ? 1 : 0;
            }
        }

        return !options.Contains("incr") ? Reply.Of(counted) : last is { } sum ? Reply.Of(Numbers.Text(sum)) : Reply.Nil;
    }

    private static Member[] ReadAdditions(Call call, HashSet<string> options)
    {
        string[] flags = [.. call.From(2).Select(Bytes.Word).TakeWhile(word => word is "nx" or "xx" or "gt" or "lt" or "ch" or "incr")];
        options.UnionWith(flags);
        byte[][][] pairs = [.. call.From(2 + flags.Length).Chunk(2)];
        string? refusal = pairs is [] or [.., [_]] ? "syntax error"
            : options.IsSupersetOf(["nx", "xx"]) ? "XX and NX options at the same time are not compatible"
            : options.Count(option => option is "nx" or "gt" or "lt") > 1 ? "GT, LT, and/or NX options at the same time are not compatible"
            : options.Contains("incr") && pairs.Length > 1 ? "INCR option supports a single increment-element pair"
            : null;
        return refusal is null
            ? [.. pairs.Select(pair => new Member(pair[1], Numbers.Float(pair[0])))]
            : throw new CommandException($"ERR {refusal}");
    }
}
