using System.Security.Cryptography;
using System.Text.Json;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Reads a log of frames as the log that is in them: the text header, and the contents of all frames but the first. Where it ends is known without keys; what is in it needs those that it was encrypted for.
///
/// E5 Before any content is given, the sums of all frames are checked, and where signatures are asked for, that of the last one, which vouches for all. What is wrong ends the log, and is <see cref="Problem"/>.
/// E6 The last frame may be torn: it is not there then. It is damage when whole frames follow what cannot be read.
/// Owns the file.
/// </summary>
internal sealed class SealedLog : PiecedFile
{
    /// <summary>The beginning of <see cref="Problem"/> when only the key is missing.</summary>
    public const string Encrypted = "it is encrypted";

    private const int SumBytes = SHA256.HashSizeInBytes, PieceBytes = 1 << 20;

    private readonly IFile file;
    private readonly BackupKeys keys;
    private readonly byte[] header;
    private readonly List<SealedLogFrame> frames = [];

    /// <summary>Where the content of each frame begins in the log that is in them; the last is that log's length.</summary>
    private readonly List<long> starts = [];
    private bool isFound;
    private string? problem;
    private AesGcm? cipher;
    private byte[] content = [];
    private int present = -1;

    private SealedLog(IFile file, byte[] header, BackupKeys keys)
    {
        this.file = file;
        this.header = header;
        this.keys = keys;
    }

    public override string Path => file.Path;

    public override long Length
    {
        get
        {
            lock (Reading)
                return Checked()[^1];
        }
    }

    /// <summary>Why the log ends before its file does, or null.</summary>
    public string? Problem
    {
        get
        {
            lock (Reading)
                Checked();
            return problem;
        }
    }

    /// <summary>The file as it is to be read: itself, unless it consists of frames. Takes it over.</summary>
    public static IFile Over(IFile file, BackupKeys keys)
    {
        if (file is SealedLog)
            return file;
        Span<byte> start = stackalloc byte[LogHeader.MaxLength];
        start = start[..file.Read(0, start)];
        return start.StartsWith("XLOG\n"u8) && LogHeader.TryParse(start, LogFileKind.Xlog, out LogHeader header, out int length, out _) && header.OtherLines.Contains(SealedLogFrame.HeaderLine)
            ? new SealedLog(file, start[..length].ToArray(), keys)
            : file;
    }

    /// <summary>LSN and time of the newest transaction, as the last whole frame says; null when there is none. Reads little.</summary>
    public (long Lsn, DateTimeOffset Time)? FindEnd()
    {
        lock (Reading)
        {
            FindFrames();
            return frames.Count == 0 ? null : (frames[^1].Lsn, frames[^1].Time);
        }
    }

    /// <summary>Checks the sums of all frames, which needs no key. Returns the first damage, or null.</summary>
    public string? FindDamage()
    {
        lock (Reading)
        {
            return CheckSums(out _).Count == 0 ? problem ?? "it has no complete frame" : problem;
        }
    }

    /// <summary>Throws <see cref="CorruptionException"/> unless the text header is signed as the keys ask for, for this place.</summary>
    public void RequireSignedHeader()
    {
        lock (Reading)
        {
            FindFrames();
            if (frames.Count == 0 || !IsSigned(frames[0], Sum(frames[0], SealedLogFrame.Origin(Path, header), out _)))
                throw new CorruptionException(ArchivedLog.NotSigned, Path, header.Length, "a log signed for this location by the required key", "another", "use another copy of the archive");
        }
    }

    /// <summary>What begins in the header ends with it: that much can be read without keys.</summary>
    public override int Read(long offset, Span<byte> buffer)
    {
        if (offset < header.Length)
        {
            int taken = Math.Min(buffer.Length, header.Length - (int)offset);
            header.AsSpan((int)offset, taken).CopyTo(buffer);
            return taken;
        }
        return base.Read(offset, buffer);
    }

    public override void Dispose()
    {
        cipher?.Dispose();
        file.Dispose();
    }

    protected override ReadOnlySpan<byte> PieceFrom(long offset, int wanted)
    {
        Open(starts.FindLastIndex(start => start <= offset));
        return content.AsSpan((int)(offset - starts[present]));
    }

    /// <summary>By their lengths alone; only the last one's sum is looked at.</summary>
    private void FindFrames()
    {
        if (isFound)
            return;
        isFound = true;
        long at = header.Length, end = file.Length;
        Span<byte> head = stackalloc byte[SealedLogFrame.HeadBytes], signature = stackalloc byte[1];
        while (at < end && SealedLogFrame.Read(head[..file.Read(at, head)], at) is { } frame
            && file.Read(frame.SignatureOffset, signature) == 1 && frame.SignatureOffset + 1 + signature[0] <= end)
        {
            frames.Add(frame);
            at = frame.SignatureOffset + 1 + signature[0];
        }
        if (at == end && frames.Count > 0 && !Behind(frames[^1]).AsSpan().StartsWith(Sum(frames[^1], frames.Count > 1 ? Behind(frames[^2]) : SealedLogFrame.Origin(Path, header), out _)))
        {
            at = frames[^1].Offset;
            frames.RemoveAt(frames.Count - 1);
        }
        if (at < end && IsFollowedByFrame(at + 1, end))
            problem = $"the data at offset {at} is not a frame, but more frames follow: the file was changed";
    }

    private bool IsFollowedByFrame(long from, long end)
    {
        byte[] piece = new byte[PieceBytes];
        for (long at = from; at < end; at += piece.Length - SealedLogFrame.Magic.Length + 1)
        {
            if (piece.AsSpan(0, file.Read(at, piece)).IndexOf(SealedLogFrame.Magic) >= 0)
                return true;
        }
        return false;
    }

    /// <summary>E5. Gives <see cref="starts"/>.</summary>
    private List<long> Checked()
    {
        if (starts.Count > 0)
            return starts;
        List<byte[]> sums = CheckSums(out byte[] first);
        int count = sums.Count;
        while (keys.Signers.Count > 0 && count > 0 && !IsSigned(frames[count - 1], sums[count - 1]))
            count--;
        if (count < sums.Count)
            problem = $"the frame at offset {frames[count].Offset} is not signed by the required key";
        Place(count, first);
        return starts;
    }

    /// <summary>The sums of the frames before the first damaged one.</summary>
    private List<byte[]> CheckSums(out byte[] first)
    {
        FindFrames();
        var sums = new List<byte[]>();
        byte[] before = SealedLogFrame.Origin(Path, header);
        first = [];
        foreach (SealedLogFrame frame in frames)
        {
            byte[] sum = Sum(frame, before, out byte[] bytes);
            before = Behind(frame);
            if (!before.AsSpan().StartsWith(sum))
            {
                problem = $"the frame at offset {frame.Offset} does not continue the one before it: it was changed, or belongs elsewhere";
                break;
            }
            first = sums.Count == 0 ? bytes : first;
            sums.Add(sum);
        }
        return sums;
    }

    /// <param name="first">The first frame, which tells how the others are encrypted.</param>
    private void Place(int count, byte[] first)
    {
        starts.Add(header.Length);
        if (count == 0)
        {
            problem ??= "it has no complete frame";
            return;
        }
        try
        {
            BackupEncryption? encryption = BackupManifest.DecodeKeys(first.AsSpan(SealedLogFrame.HeadBytes));
            cipher = keys.Open(encryption)?.OpenFile(System.IO.Path.GetFileName(Path));
            if (encryption is not null && cipher is null)
            {
                problem ??= $"{Encrypted}, and {(keys.Readers.Count == 0 ? "the private key is needed" : "the given key does not open it")}: {string.Join(" or ", encryption.Keys.Select(key => key.Recipient))}";
                return;
            }
        }
        catch (JsonException unreadable)
        {
            problem ??= $"its first frame cannot be read: {unreadable.Message}";
            return;
        }
        starts.Add(header.Length);
        for (int i = 1; i < count; i++)
            starts.Add(starts[^1] + frames[i].Length - (cipher is null ? 0 : BackupSeal.TagBytes));
    }

    /// <summary>Sum and signature, as they stand behind a frame's content.</summary>
    private byte[] Behind(SealedLogFrame frame)
    {
        byte[] bytes = new byte[SumBytes + 1 + byte.MaxValue];
        int read = file.Read(frame.SumOffset, bytes);
        return bytes[..Math.Min(read, SumBytes + 1 + bytes[SumBytes])];
    }

    /// <summary>The sum that a frame should have behind the one before it.</summary>
    private byte[] Sum(SealedLogFrame frame, byte[] before, out byte[] bytes)
    {
        bytes = new byte[SealedLogFrame.HeadBytes + frame.Length];
        _ = file.Read(frame.Offset, bytes);
        return SealedLogFrame.Sum(before, bytes);
    }

    private bool IsSigned(SealedLogFrame frame, byte[] sum)
    {
        byte[] signature = Behind(frame)[(SumBytes + 1)..];
        lock (keys)
            return signature.Length > 0 && keys.Signers.Any(signer => signer.VerifyHash(sum, signature, DSASignatureFormat.Rfc3279DerSequence));
    }

    private void Open(int index)
    {
        if (present == index)
            return;
        byte[] bytes = new byte[frames[index].Length];
        _ = file.Read(frames[index].ContentOffset, bytes);
        (content, present) = (bytes, -1);
        if (cipher is not null)
        {
            content = new byte[bytes.Length - BackupSeal.TagBytes];
            try
            {
                BackupSeal.Decrypt(cipher, index, false, bytes, content);
            }
            catch (CryptographicException)
            {
                throw new CorruptionException("SEAL_BROKEN", Path, frames[index].Offset, "an intact encrypted frame", "data that cannot be decrypted", "use another copy of the archive");
            }
        }
        present = index;
    }
}
