using System.Buffers;

namespace Picodata.Storage.Files;

/// <summary>
/// Consecutive blocks of a file that were read in one piece and are decoded together: many small ones or one large.
/// What the scanner met behind them comes with them, so that everything is told in the order of the file.
/// Reused by its reader.
/// </summary>
internal sealed class BlockUnit : IDisposable
{
    /// <summary>The pool would round a larger array up, and keep it alive afterwards.</summary>
    private const int MostPooled = 4 << 20;

    private readonly List<LogBlock> blocks = [];
    private readonly List<LogProblem> remarks = [];
    private LogRow[] rows = [];
    private int rowCount;

    /// <summary>Bytes as they are in the file, from <see cref="Start"/> on.</summary>
    public byte[] Stored { get; private set; } = [];

    public int StoredLength { get; private set; }

    /// <summary>It holds a large transaction. Such a unit is not reused, and no other one is read while it is in memory.</summary>
    public bool IsLarge => StoredLength > MostPooled;

    /// <summary>Offset of the first block in the file.</summary>
    public long Start { get; private set; }

    public int Count { get; private set; }

    /// <summary>How many of the blocks are compressed.</summary>
    public int Compressed { get; private set; }

    /// <summary>Damage that the scanner met behind the last block, or null.</summary>
    public LogProblem? Problem { get; set; }

    /// <summary>The end, when the scanner met it behind the last block.</summary>
    public LogEnd? End { get; set; }

    public IReadOnlyList<LogProblem> Remarks => remarks;

    /// <summary>Unpacked payloads of the compressed blocks, one behind the other.</summary>
    public MsgPackWriter Unpacked { get; } = new(16);

    public LogBlock this[int index] => blocks[index];

    public void Reset(long start)
    {
        Start = start;
        StoredLength = 0;
        Count = 0;
        Compressed = 0;
        rowCount = 0;
        Problem = null;
        End = null;
        remarks.Clear();
        Unpacked.Clear();
    }

    /// <summary>Room for so many stored bytes; what was there is kept.</summary>
    public Span<byte> Resize(int length)
    {
        if (Stored.Length < length)
        {
            byte[] larger = length > MostPooled ? GC.AllocateUninitializedArray<byte>(length) : ArrayPool<byte>.Shared.Rent(length);
            Stored.AsSpan(0, StoredLength).CopyTo(larger);
            Return(Stored);
            Stored = larger;
        }

        StoredLength = length;
        return Stored.AsSpan(0, length);
    }

    /// <summary>Uses the buffer of a large block that another reader has loaded.</summary>
    public void Share(byte[] block)
    {
        Return(Stored);
        (Stored, StoredLength) = (block, block.Length);
    }

    public void AddBlock(long offset, long storedSize, bool isCompressed, uint crc)
    {
        if (Count == blocks.Count)
        {
            blocks.Add(new LogBlock());
        }

        Compressed += isCompressed ? 1 : 0;
        blocks[Count++].SetPlace(offset, storedSize, isCompressed, crc);
    }

    public void AddRemark(string kind, long offset, string expected, string found) => remarks.Add(new LogProblem(kind, offset, expected, found, false));

    public int RowCount => rowCount;

    public LogRow[] RowArray => rows;

    /// <param name="rest">The block's payload from this row on.</param>
    public ref LogRow AddRow(ReadOnlySpan<byte> rest)
    {
        if (rowCount == rows.Length)
        {
            int length = Math.Max(256, RowCapacity.After(rows.Length, rest));
            LogRow[] larger = length > RowCapacity.Small ? new LogRow[length] : ArrayPool<LogRow>.Shared.Rent(length);
            rows.AsSpan(0, rowCount).CopyTo(larger);
            ReturnRows();
            rows = larger;
        }

        rows[rowCount] = default;
        return ref rows[rowCount++];
    }

    /// <summary>Frees the buffers, even if a reader still refers to one of the blocks.</summary>
    public void Discard()
    {
        foreach (LogBlock block in blocks)
        {
            block.SetPayload([], 0, 0);
            block.SetRows([], 0, 0);
        }

        Dispose();
    }

    public void DropLastRow() => rowCount--;

    /// <inheritdoc/>
    public void Dispose()
    {
        Return(Stored);
        ReturnRows();
        Stored = [];
        rows = [];
    }

    private void ReturnRows()
    {
        if (rows.Length is > 0 and <= RowCapacity.Small)
        {
            // rows refer to texts of problems; nothing of them may be kept alive or seen by others
            ArrayPool<LogRow>.Shared.Return(rows, clearArray: true);
        }
    }

    private static void Return(byte[] bytes)
    {
        if (bytes.Length is > 0 and <= MostPooled)
        {
            ArrayPool<byte>.Shared.Return(bytes);
        }
    }
}
