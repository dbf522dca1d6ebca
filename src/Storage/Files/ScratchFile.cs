using System.Buffers.Binary;
using System.Security.Cryptography;
using Picodata.Core;

namespace Picodata.Storage.Files;

/// <summary>
/// A file of blocks for one statement's intermediate rows. It never gets a name. Blocks are encrypted with a key that exists only in this
/// object, so nothing readable stays on the disk, even after a crash. Used by one thread at a time.
/// </summary>
public sealed class ScratchFile : IDisposable
{
    /// <summary>The most bytes of one block.</summary>
    public const int BlockSize = SlotSize - TagSize;

    private const int SlotSize = 16 << 10, TagSize = 16, SlotsBetweenChecks = 256;

    private readonly PendingFile file;
    private readonly AesGcm cipher = new(RandomNumberGenerator.GetBytes(32), TagSize);
    private readonly byte[] slot = new byte[SlotSize];
    private readonly Stack<int> freeSlots = [];
    private readonly Func<long> room;
    private readonly long limit;
    private int slots;
    private long written;

    /// <param name="limit">The file's largest size.</param>
    /// <param name="room">The bytes of the disk that statements may still take.</param>
    internal ScratchFile(IFileSystem files, string path, long limit, Func<long> room)
    {
        (this.limit, this.room) = (limit, room);
        try
        {
            file = files.CreatePending(path);
        }
        catch (IOException failure)
        {
            cipher.Dispose();
            throw Failed(failure);
        }
    }

    /// <summary>The most bytes that the file has held.</summary>
    public long Size => (long)slots * SlotSize;

    /// <summary>Throws 53400 at the limit, 53100 when the disk is nearly full, and 58030.</summary>
    public ScratchBlock Write(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var block = new ScratchBlock(freeSlots.TryPop(out int free) ? free : Grow(), bytes.Length, ++written);
            cipher.Encrypt(NonceOf(block), bytes, slot.AsSpan(TagSize, bytes.Length), slot.AsSpan(0, TagSize));
            file.Content.Write((long)block.Slot * SlotSize, slot.AsSpan(0, TagSize + bytes.Length));
            return block;
        }
        catch (IOException failure)
        {
            throw Failed(failure);
        }
    }

    /// <summary>Throws 58030 when the disk fails, or returns other bytes than were written.</summary>
    public void Read(ScratchBlock block, Span<byte> bytes)
    {
        try
        {
            file.Content.Read((long)block.Slot * SlotSize, slot.AsSpan(0, TagSize + block.Length));
            cipher.Decrypt(NonceOf(block), slot.AsSpan(TagSize, block.Length), slot.AsSpan(0, TagSize), bytes[..block.Length]);
        }
        catch (Exception failure) when (failure is IOException or AuthenticationTagMismatchException)
        {
            throw Failed(failure);
        }
    }

    /// <summary>Lets another block take this one's place.</summary>
    public void Free(ScratchBlock block) => freeSlots.Push(block.Slot);

    public void Dispose()
    {
        cipher.Dispose();
        file.Dispose();
    }

    private static byte[] NonceOf(ScratchBlock block)
    {
        byte[] nonce = new byte[12];
        BinaryPrimitives.WriteInt64LittleEndian(nonce, block.Number);
        return nonce;
    }

    private static DbException Failed(Exception cause) => new(
        cause is DiskFullException ? SqlStates.DiskFull : SqlStates.IoError, $"could not use a temporary file: {cause.Message}",
        hint: "free space on the disk of the instance directory, or check that disk", cause: cause);

    private int Grow()
    {
        if (Size + SlotSize > limit)
        {
            throw new DbException(
                SqlStates.ConfigurationLimitExceeded, $"statement needs more than its limit of {limit} bytes of temporary files",
                hint: "reduce the rows that are sorted, grouped or joined, or raise sql_statement_disk_max");
        }

        return slots % SlotsBetweenChecks != 0 || room() >= SlotsBetweenChecks * SlotSize ? slots++
            : throw new DiskFullException("the rest of the disk is kept for the log and the next snapshot");
    }
}

/// <summary>A block in a <see cref="ScratchFile"/>.</summary>
/// <param name="Number">Counts the file's writes, so that no two blocks are encrypted alike.</param>
public readonly record struct ScratchBlock(int Slot, int Length, long Number);
