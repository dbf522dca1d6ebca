using System.Text.RegularExpressions;
using Picodata.Storage.Files;

namespace Picodata.Unit.Damage;

/// <summary>One way to damage a file.</summary>
/// <param name="What">Names the test.</param>
/// <param name="Kind">What a reader of the file says, one of <see cref="DamageKinds"/>; empty when the file is as good as whole.</param>
/// <param name="Change">Does the damage.</param>
internal sealed record DamageCase(string What, string Kind, Action<DamagedLog> Change)
{
    /// <summary>The block that is named by its offset; negative: a line of the header, counted from 1.</summary>
    public int At { get; init; }

    /// <summary>What a start on the directory says, where that is something else; empty when it starts.</summary>
    public string? Start { get; init; }

    /// <summary>Transactions of the log that are there after a start.</summary>
    public int Kept { get; init; } = DamageCases.Commits;

    /// <summary>The next log is there too.</summary>
    public bool HasNext { get; init; }
}

/// <summary>
/// All that can be wrong with a log of <see cref="Commits"/> blocks, a transaction in each. The one in block <see cref="Wide"/> has three rows, the others have one: [number, number], an INSERT
/// into <see cref="Table"/>.
/// </summary>
internal static partial class DamageCases
{
    public const int Commits = 8, Wide = 5;

    public const uint Table = 1030;

    /// <summary>As <see cref="DamageCase.At"/>: behind all blocks.</summary>
    public const int End = int.MaxValue;

    private static readonly byte[] Space = [0x10, 0xcd, 0x04, 0x06];

    public static readonly DamageCase[] OfHeaders =
    [
        new("another type", DamageKinds.MetaBadType, log => log.Header = log.Header.Replace("XLOG", "XLOF")) { At = -1 },
        new("a later version", DamageKinds.MetaBadVersion, log => log.Header = log.Header.Replace("0.13", "0.14")) { At = -2 },
        new("the version before", "", log => log.Header = log.Header.Replace("0.13", "0.12")),
        new("the UUID of another instance", "", log => log.Header = Uuid().Replace(log.Header, Guid.Empty.ToString().Replace('0', '7'))) { Start = DamageKinds.UuidMismatch },
        new("no UUID", DamageKinds.MetaBadUuid, log => log.Header = Uuid().Replace(log.Header, "somebody")) { At = -4 },
        new("a clock that is not the file's name", DamageKinds.SignatureMismatch, log => log.Header = log.Header.Replace("\nVClock: {1: ", "\nVClock: {1: 9")) { At = -1 },
        new("a clock that is none", DamageKinds.MetaBadVClock, log => log.Header = log.Header.Replace("\nVClock: {", "\nVClock: <")) { At = -5 },
        new("another word for the clock", DamageKinds.SignatureMismatch, log => log.Header = log.Header.Replace("\nVClock:", "\nVClick:")) { At = -1 },
        new("no empty line", DamageKinds.MetaTruncated, log => log.Header = log.Header[..^1]),
        new("another program", "", log => log.Header = log.Header.Replace("\nVersion: ", "\nVersion: other ")),
        new("an unknown line", "", log => log.Header = log.Header.Replace("\nVersion:", "\nNew: 1\nVersion:")),
        new("a line without a colon", DamageKinds.MetaBadLine, log => log.Header = log.Header.Replace("\nVersion:", "\nVersion")) { At = -3 },
    ];

    public static readonly DamageCase[] OfBlocks =
    [
        new("the magic", DamageKinds.BlockBadMagic, log => log.Blocks[1][3] ^= 0x40) { At = 1 },
        new("a plain block that is called compressed", DamageKinds.BlockBadZstd, log => log.Blocks[1][3] = 0xba) { At = 1 },
        new("a length that is too large by one", DamageKinds.BlockBadCrc, log => log.Blocks[1][4]++) { At = 1 },
        new("a length that is too small by one", DamageKinds.BlockBadCrc, log => log.Blocks[1][4]--) { At = 1 },
        new("a length beyond the end, at the end", DamageKinds.TailHidesData, log => log.Blocks[^1][4] = 0x7f) { At = Commits - 1 },
        new("a length beyond the end, early", DamageKinds.TailHidesData, log => Lengthen(log, 1)) { At = 1 },
        new("a length that is no number", DamageKinds.BlockBadFixheader, log => log.Blocks[1][4] = 0xc0) { At = 1 },
        new("the sum of the block before, which nobody looks at", "", log => log.Blocks[1][5] = 1),
        new("the checksum", DamageKinds.BlockBadCrc, log => log.Blocks[1][8] ^= 1) { At = 1 },
        new("the padding", "", log => log.Blocks[1][18] = 0xff),
        new("the length of the padding", DamageKinds.BlockBadFixheader, log => log.Blocks[1][11]--) { At = 1 },
        new("the first byte of the rows", DamageKinds.BlockBadCrc, log => log.Blocks[1][19] ^= 1) { At = 1 },
        new("a byte in the middle", DamageKinds.BlockBadCrc, log => log.Blocks[1][30] ^= 0x80) { At = 1 },
        new("the last byte", DamageKinds.BlockBadCrc, log => log.Blocks[1][^1] ^= 1) { At = 1 },
        new("no rows", DamageKinds.BlockEmpty, log => log.Blocks.Insert(1, DamagedLog.Block([]))) { At = 1 },
        new("compressed", "", log => log.Blocks[1] = DamagedLog.Block(Packed(log, 1), isCompressed: true)),
        new("compressed in two frames", "", log => log.Blocks[Wide] = DamagedLog.Block([.. Pack(log.Payload(Wide)[..20]), .. Pack(log.Payload(Wide)[20..])], isCompressed: true)),
        new("a damaged frame under a right checksum", DamageKinds.BlockBadZstd, log => log.Blocks[1] = DamagedLog.Block(With(Packed(log, 1), 0, 0), isCompressed: true)) { At = 1 },
        new("a frame that ends early", DamageKinds.BlockBadZstd, log => log.Blocks[1] = DamagedLog.Block(Packed(log, 1)[..^3], isCompressed: true)) { At = 1 },
    ];

    public static readonly DamageCase[] OfRows =
    [
        new("a header that is an array", DamageKinds.RowBadMsgPack, log => log.Rewrite(2, row => With(row, 0, (byte)(0x90 | (row[0] & 15))))) { At = 2 },
        new("a header with a text as key", DamageKinds.RowBadMsgPack, log => log.Rewrite(2, row => With(row, 1, 0xa0))) { At = 2 },
        new("a header with a small key that nobody uses", "", log => log.Rewrite(2, row => WithPair(row, 0x0f, 1))),
        new("a header with a key of later versions", "", log => log.Rewrite(2, row => WithPair(row, 0x70, 1))),
        new("a time that is a whole number", DamageKinds.RowBadMsgPack, log => log.Rewrite(2, row => Time(row, [0x04, 0x01]))) { At = 2 },
        new("a row that is longer than its block", DamageKinds.RowBadMsgPack, log => log.Rewrite(2, row => row[..^1])) { At = 2 },
        new("the byte that MessagePack does not use", DamageKinds.RowBadMsgPack, log => log.Rewrite(2, row => With(row, row.Length - 1, 0xc1))) { At = 2 },
        new("a byte behind the last row", DamageKinds.RowBadMsgPack, log => log.Rewrite(2, row => [.. row, 0x01])) { At = 2 },
        new("a body that is an array", "", log => Body(log, 2, [0x92, .. Space])) { Start = DamageKinds.ApplyError },
        new("a space that is a text", "", log => Body(log, 2, [0x82, 0x10, 0xa1, (byte)'x', 0x21, 0x92, 3, 3])) { Start = DamageKinds.ApplyError },
        new("no tuple", "", log => Body(log, 2, [0x81, .. Space])) { Start = DamageKinds.ApplyError },
        new("an unknown request", "", log => log.Rewrite(2, row => With(row, 2, 99))) { Start = DamageKinds.ApplyError },
        new("an unknown space", "", log => Body(log, 2, [0x82, 0x10, 0xcd, 0x27, 0x0f, 0x21, 0x92, 3, 3])) { Start = DamageKinds.ApplyError },
        new("a key that is there", "", log => Body(log, 2, [0x82, .. Space, 0x21, 0x92, 1, 3])) { Start = DamageKinds.ApplyError },
        new("a key of another type", "", log => Body(log, 2, [0x82, .. Space, 0x21, 0x92, 0xa1, (byte)'x', 3])) { Start = DamageKinds.ApplyError },
        new("a key in the body that nobody knows", "", log => Body(log, 2, [0x83, .. Space, 0x21, 0x92, 3, 3, 0x7f, 0xc0])),
        new("longer forms of numbers, in another order", "", log => Body(log, 2, [0x82, 0x21, 0xdd, 0, 0, 0, 2, 0xcd, 0, 3, 3, 0x10, 0xce, 0, 0, 4, 6])),
        new("an LSN twice", DamageKinds.LsnNotMonotonic, log => log.Blocks.Insert(3, log.Blocks[2])) { At = 3 },
        new("a transaction that goes on in the next block", "", Split),
        new("a transaction without its last row", DamageKinds.TxNoCommit, log => log.Rewrite(Wide, FirstRow)) { At = Wide + 1 },
    ];

    public static readonly DamageCase[] OfEnds =
    [
        new("no bytes at all", DamageKinds.MetaTruncated, log => log.Length = 0),
        new("one byte", DamageKinds.MetaTruncated, log => log.Length = 1),
        new("half a header", DamageKinds.MetaTruncated, log => log.Length = 40),
        new("a header only", "", log => log.Length = log.OffsetOf(0)) { Kept = 0 },
        new("a byte of the first block", "", log => log.Length = log.OffsetOf(0) + 1) { Kept = 0 },
        new("a fixheader that lacks a byte", "", log => log.Length = log.OffsetOf(1) + 18) { Kept = 1 },
        new("a fixheader only", "", log => log.Length = log.OffsetOf(1) + 19) { Kept = 1 },
        new("whole blocks", "", log => log.Length = log.OffsetOf(4)) { Kept = 4 },
        new("half a transaction", "", log => log.Length = (log.OffsetOf(Wide) + log.OffsetOf(Wide + 1)) / 2) { Kept = Wide },
        new("half a transaction, and the next log is there", "", log => log.Length = (log.OffsetOf(Wide) + log.OffsetOf(Wide + 1)) / 2) { Start = DamageKinds.HoleBetweenFiles, HasNext = true },
        new("no end marker", "", log => log.End = []),
        new("no end marker, and the next log is there", "", log => log.End = []) { HasNext = true },
        new("a part of the end marker", "", log => log.End = log.End[..3]),
        new("a bit of the end marker", "", log => log.End[1] ^= 1),
        new("a byte behind the end marker", DamageKinds.DataAfterEof, log => log.End = [.. log.End, 0]) { At = Commits },
        new("a block behind the end marker", DamageKinds.DataAfterEof, log => log.End = [.. log.End, .. log.Blocks[0]]) { At = Commits },
        new("zeros", DamageKinds.BlockBadMagic, log => log.End = new byte[64]) { At = Commits, Start = "" }, // a machine that lost its power leaves them
    ];

    /// <summary>The newest snapshot: no start goes on without it, forced or not.</summary>
    public static readonly DamageCase[] OfSnapshots =
    [
        new("no bytes at all", DamageKinds.MetaTruncated, snapshot => snapshot.Length = 0),
        new("half a header", DamageKinds.MetaTruncated, snapshot => snapshot.Length = 40),
        new("a header only", DamageKinds.NoEofMarker, snapshot => snapshot.Length = snapshot.OffsetOf(0)),
        new("half a block", DamageKinds.NoEofMarker, snapshot => snapshot.Length = (snapshot.OffsetOf(0) + snapshot.OffsetOf(1)) / 2),
        new("no end marker", DamageKinds.NoEofMarker, snapshot => snapshot.End = []) { At = End },
        new("a part of the end marker", DamageKinds.NoEofMarker, snapshot => snapshot.End = snapshot.End[..3]) { At = End },
        new("a byte behind the end marker", DamageKinds.DataAfterEof, snapshot => snapshot.End = [.. snapshot.End, 0]) { At = End },
        new("a bit of the rows", DamageKinds.BlockBadCrc, snapshot => snapshot.Blocks[0][100] ^= 1),
        new("another type", DamageKinds.MetaBadType, snapshot => snapshot.Header = snapshot.Header.Replace("SNAP", "XLOG")) { At = -1 },
        new("a clock that is not the file's name", DamageKinds.SignatureMismatch, snapshot => snapshot.Header = snapshot.Header.Replace("\nVClock: {1: ", "\nVClock: {1: 9")) { At = -1 },
    ];

    private static void Lengthen(DamagedLog log, int block)
    {
        byte[] payload = log.Payload(block), changed = DamagedLog.Block(payload);
        BlockFormat.WriteFixheader(changed, false, 100_000, 7);
        log.Blocks[block] = changed;
    }

    /// <summary>The three rows in two blocks.</summary>
    private static void Split(DamagedLog log)
    {
        byte[] rows = log.Payload(Wide), first = FirstRow(rows);
        log.Blocks[Wide] = DamagedLog.Block(first);
        log.Blocks.Insert(Wide + 1, DamagedLog.Block(rows[first.Length..]));
    }

    private static byte[] FirstRow(byte[] rows)
    {
        var reader = new MsgPackReader(rows);
        reader.Skip();
        reader.Skip();
        return rows[..reader.Position];
    }

    /// <summary>Another body behind the header of a block's only row.</summary>
    private static void Body(DamagedLog log, int block, byte[] body) => log.Rewrite(block, row =>
    {
        var reader = new MsgPackReader(row);
        reader.Skip();
        return [.. row[..reader.Position], .. body];
    });

    private static byte[] With(byte[] bytes, int at, byte value)
    {
        byte[] changed = [.. bytes];
        changed[at] = value;
        return changed;
    }

    private static byte[] WithPair(byte[] row, byte key, byte value) => [(byte)(row[0] + 1), key, value, .. row[1..]];

    private static byte[] Time(byte[] row, byte[] pair)
    {
        int at = row.AsSpan().IndexOf((ReadOnlySpan<byte>)[0x04, 0xcb]);
        return [.. row[..at], .. pair, .. row[(at + 10)..]];
    }

    private static byte[] Packed(DamagedLog log, int block) => Pack(log.Payload(block));

    private static byte[] Pack(byte[] bytes)
    {
        using var compressor = new ZstdSharp.Compressor();
        return compressor.Wrap(bytes).ToArray();
    }

    [GeneratedRegex("[0-9a-f]{8}-[0-9a-f-]{27}")]
    private static partial Regex Uuid();
}
