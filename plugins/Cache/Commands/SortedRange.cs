namespace Picodata.Cache;

internal enum RangeKind { Rank, Score, Lex }

/// <summary>
/// A range of a sorted set, by rank, by score or by name, and the queries over it. Each costs time for the members that it passes.
/// </summary>
internal sealed class SortedRange
{
    private readonly List<object?> values = [];
    private readonly (long Start, long Stop)? ranks;
    private readonly string conditions = "";

    /// <summary>Throws Redis' errors for ends that are not valid.</summary>
    public SortedRange(RangeKind kind, byte[] min, byte[] max)
    {
        if (kind == RangeKind.Rank)
        {
            ranks = (Numbers.Integer(min), Numbers.Integer(max));
        }
        else
        {
            conditions = kind == RangeKind.Score ? ByScore(min, ">") + ByScore(max, "<") : ByName(min, ">", '-') + ByName(max, "<", '+');
        }
    }

    public SortedRange(long start, long stop) => ranks = (start, stop);

    private string Rows => $"FROM cache.sorted_sets WHERE key = $1 AND db = $2{conditions}";

    public async ValueTask<long> CountAsync(Keyspace space, Entry set) =>
        set.Size == 0 ? 0 : (long)(await space.QueryAsync($"SELECT count(*) {Rows}", [set.Key, set.Db, .. values]))[0][0]!;

    /// <param name="limit">Negative: all.</param>
    public async ValueTask<Member[]> ReadAsync(Keyspace space, Entry set, bool isReversed, long offset = 0, long limit = -1)
    {
        (offset, limit) = ranks is var (start, stop) ? Numbers.Range(start, stop, set.Size) : (offset, limit < 0 ? set.Size : limit);
        if (set.Size == 0 || limit == 0 || offset < 0)
        {
            return [];
        }

        // Ranks are counted from the nearer end.
        bool isTurned = ranks is not null && offset > set.Size - offset - limit;
        string order = isReversed != isTurned ? "score DESC, member DESC" : "score, member";
        IEnumerable<object?[]> rows = await space.QueryAsync(
            $"SELECT member, score {Rows} ORDER BY {order} LIMIT ${values.Count + 3} OFFSET ${values.Count + 4}",
            [set.Key, set.Db, .. values, limit, isTurned ? set.Size - offset - limit : offset]);
        return [.. (isTurned ? rows.Reverse() : rows).Select(Member.Of)];
    }

    private string ByScore(byte[] end, string comparison) => end is [(byte)'(', .. var open]
        ? Condition($"score {comparison}", Numbers.Float(open, "ERR min or max is not a float"))
        : Condition($"score {comparison}=", Numbers.Float(end, "ERR min or max is not a float"));

    private string ByName(byte[] end, string comparison, char unbounded) => end switch
    {
        [(byte)'(', .. var open] => Condition($"member {comparison}", open),
        [(byte)'[', .. var closed] => Condition($"member {comparison}=", closed),
        [(byte)'+' or (byte)'-'] => end[0] == unbounded ? "" : " AND false",
        _ => throw new CommandException("ERR min or max not valid string range item"),
    };

    private string Condition(string comparison, object value)
    {
        values.Add(value);
        return $" AND {comparison} ${values.Count + 2}";
    }
}
