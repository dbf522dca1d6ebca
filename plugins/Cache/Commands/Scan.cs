using System.Globalization;

namespace Picodata.Cache;

/// <summary>
/// The arguments of SCAN and its relatives. A cursor is the next slot to read, so it holds no state and is valid at every instance.
/// </summary>
internal sealed record Scan(long Slot, long Count, byte[]? Pattern, string? Type)
{
    public static long CursorAt(Call call, int index) => ulong.TryParse(call[index], NumberStyles.None, null, out ulong cursor)
        ? long.CreateSaturating(cursor)
        : throw new CommandException("ERR invalid cursor");

    /// <param name="cursorAt">1 for SCAN, which alone has the option TYPE.</param>
    public static Scan Of(Call call, int cursorAt)
    {
        var scan = new Scan(CursorAt(call, cursorAt), 10, null, null);
        for (int i = cursorAt + 1; i < call.Count; i += 2)
        {
            scan = (i + 1 < call.Count ? call.Word(i) : "") switch
            {
                "match" => scan with { Pattern = call[i + 1] },
                "count" when call.Integer(i + 1) is > 0 and var count => scan with { Count = count },
                "type" when cursorAt == 1 => scan with { Type = call.Word(i + 1) },
                _ => throw CommandException.Syntax,
            };
        }

        return scan;
    }

    /// <summary>HSCAN, SSCAN and ZSCAN.</summary>
    public static async ValueTask<Reply> MembersAsync(Call call, Members members, Func<Member, IEnumerable<byte[]>> show)
    {
        CursorAt(call, 2);
        if (call.Of(members.Type) is not { Exists: true } entry)
        {
            return Reply.Array(Reply.Of("0"), Reply.Array());
        }

        Scan scan = Of(call, 2);
        (Member[] page, long lastSlot) = await members.PageAsync(call.Space, entry, scan.Slot, scan.Count);
        return scan.Answer(page.Length, lastSlot, page.Where(member => scan.Matches(member.Name)).SelectMany(show));
    }

    public bool Matches(byte[] name) => Pattern is null || Glob.Matches(Pattern, name);

    /// <param name="read">The number of rows before the pattern was applied.</param>
    public Reply Answer(int read, long lastSlot, IEnumerable<byte[]> found) =>
        Reply.Array(Reply.Of(Numbers.Text(read < Count ? 0 : lastSlot + 1)), Reply.Array(found));
}
