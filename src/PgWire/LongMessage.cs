using System.Buffers;
using Picodata.Core;

namespace Picodata.PgWire;

/// <summary>
/// The body of a message that is too long to wait in the connection's pipe. Its memory grows with what has arrived, and is counted first; when there is none left, the rest of the body is thrown away as it comes, so
/// that the connection goes on behind it.
/// </summary>
internal sealed class LongMessage(byte type, int length, MemoryShare memory) : IDisposable
{
    /// <summary>Bytes; shorter bodies wait in the pipe.</summary>
    public const int Least = 64 * 1024;

    private byte[] _bytes = [];
    private int _arrived;

    public byte Type { get; } = type;

    public bool IsComplete => _arrived == length;

    /// <summary>The body was handed out: its memory is free as soon as the next message is asked for.</summary>
    public bool IsRead { get; private set; }

    /// <summary>Null while there is memory for it.</summary>
    public DbException? Refusal { get; private set; }

    /// <summary>Takes what belongs to the message; how many bytes that were.</summary>
    public long Gather(ReadOnlySequence<byte> arrived)
    {
        ReadOnlySequence<byte> own = arrived.Slice(0, Math.Min(arrived.Length, length - _arrived));
        int count = (int)own.Length;
        if (Refusal is null && _arrived + count > _bytes.Length)
        {
            Grow(_arrived + count);
        }

        if (Refusal is null)
        {
            own.CopyTo(_bytes.AsSpan(_arrived));
        }

        _arrived += count;
        return count;
    }

    public ReadOnlyMemory<byte> Read()
    {
        IsRead = true;
        return Refusal is null ? _bytes.AsMemory(0, length) : default;
    }

    public void Dispose()
    {
        memory.GiveBack(_bytes.Length);
        _bytes = [];
    }

    private void Grow(int needed)
    {
        int wanted = (int)Math.Min(length, Math.Max(needed, Math.Max(4L * Least, 2L * _bytes.Length)));
        try
        {
            memory.Take(wanted);
        }
        catch (DbException refused)
        {
            Refusal = refused;
            Dispose();
            return;
        }

        byte[] larger = GC.AllocateUninitializedArray<byte>(wanted);
        _bytes.AsSpan(0, _arrived).CopyTo(larger);
        Dispose();
        _bytes = larger;
    }
}
