using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>Who may read an archive's logs, and who vouches for them.</summary>
/// <param name="Signer">Signs; null: nobody does.</param>
/// <param name="Recipients">Public keys; none: nothing is encrypted.</param>
public sealed record ArchiveSeal(ECDsa? Signer, IReadOnlyList<RSA> Recipients)
{
    private IEnumerable<string> PublicKeys =>
        Recipients.Select(key => key.ExportSubjectPublicKeyInfoPem()).Prepend(Signer?.ExportSubjectPublicKeyInfoPem() ?? "");

    public bool HasKeysOf(ArchiveSeal? other) => other is not null && PublicKeys.SequenceEqual(other.PublicKeys);
}

/// <summary>
/// The head of a frame: a log of an archive that is signed or encrypted consists of frames (docs/reference/backup-format.md).
///
///   magic 8 | length of the content 4 | LSN of the newest row so far 8 | milliseconds since 1970 of its transaction 8 | content | SHA-256 32 | length of the signature 1 | signature
///
/// Numbers have their highest byte first.
/// </summary>
/// <param name="Offset">Where it begins in the file.</param>
/// <param name="Length">Of the content.</param>
internal readonly record struct SealedLogFrame(long Offset, int Length, long Lsn, DateTimeOffset Time)
{
    public const int HeadBytes = 28;

    /// <summary>Line of the text header that tells such a log.</summary>
    public const string HeaderLine = "Frames: 1";

    public static ReadOnlySpan<byte> Magic => "\u0001PICOLOG"u8;

    public long ContentOffset => Offset + HeadBytes;

    public long SumOffset => ContentOffset + Length;

    /// <summary>Of its length, which is one byte.</summary>
    public long SignatureOffset => SumOffset + SHA256.HashSizeInBytes;

    public void Write(Span<byte> target)
    {
        Magic.CopyTo(target);
        BinaryPrimitives.WriteInt32BigEndian(target[8..], Length);
        BinaryPrimitives.WriteInt64BigEndian(target[12..], Lsn);
        BinaryPrimitives.WriteInt64BigEndian(target[20..], Time.ToUnixTimeMilliseconds());
    }

    /// <summary>Null where no frame begins.</summary>
    public static SealedLogFrame? Read(ReadOnlySpan<byte> head, long offset)
    {
        if (head.Length < HeadBytes || !head.StartsWith(Magic))
            return null;
        int length = BinaryPrimitives.ReadInt32BigEndian(head[8..]);
        long time = BinaryPrimitives.ReadInt64BigEndian(head[20..]);
        return length < 0 || time < 0 || time > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() ? null
            : new SealedLogFrame(offset, length, BinaryPrimitives.ReadInt64BigEndian(head[12..]), DateTimeOffset.FromUnixTimeMilliseconds(time));
    }

    /// <summary>What the first frame's sum continues: which log of which run of which cluster it is, and its text header.</summary>
    public static byte[] Origin(string path, ReadOnlySpan<byte> header)
    {
        string[] parts = path.Split('/');
        string place = string.Join('/', parts[Math.Max(0, parts.Length - 3)..]).Replace(LogFileName.InProgress, "", StringComparison.Ordinal);
        return Sum(Encoding.UTF8.GetBytes(place + "\n"), header);
    }

    /// <param name="before">What stands behind the content of the frame before: sum and signature; or the origin.</param>
    /// <param name="bytes">Head and content.</param>
    public static byte[] Sum(ReadOnlySpan<byte> before, ReadOnlySpan<byte> bytes)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(before);
        hash.AppendData(bytes);
        return hash.GetHashAndReset();
    }
}

/// <summary>
/// Writes a log of an archive as frames, one for each write, each with its own seal: the tail can grow for ever. Owns the file.
///
/// E3 A log has a data key of its own, and a frame's nonce is its number: no key and nonce are used twice.
/// E4 A frame's sum continues the one before, its signature included, and the first one's the log's place and header; the signature is of the sum. So each frame vouches for all before it.
/// </summary>
internal sealed class SealedLogWriter(IFile file, ArchiveSeal seal) : IFile
{
    private AesGcm? cipher;
    private byte[] before = [];
    private long frames;
    private long written;
    private long put;

    public string Path => file.Path;

    public long Length => written;

    /// <summary>LSN and time of the newest transaction that the next write holds.</summary>
    public (long Lsn, DateTimeOffset Time) Newest { get; set; }

    public int Read(long offset, Span<byte> buffer) => throw new NotSupportedException();

    /// <summary>The text header comes first, as a write of its own.</summary>
    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        if (offset != written)
            throw new InvalidOperationException($"{Path} is written from start to end: {offset} does not follow {written}");
        written += bytes.Length;
        if (offset == 0)
            Begin(bytes);
        else
            Put(bytes, cipher);
    }

    public void Reserve(long offset, long length) => throw new NotSupportedException();

    public void Truncate(long length) => throw new NotSupportedException();

    public void Sync() => file.Sync();

    public void Dispose()
    {
        cipher?.Dispose();
        file.Dispose();
    }

    private void Begin(ReadOnlySpan<byte> header)
    {
        file.Write(0, header);
        put = header.Length;
        before = SealedLogFrame.Origin(Path, header);
        BackupSeal? data = seal.Recipients.Count > 0 ? BackupSeal.Draw() : null;
        cipher = data?.OpenFile(LogFileName.Of(LogFileKind.Xlog, Newest.Lsn));
        Put(BackupManifest.EncodeKeys(data?.For(seal.Recipients)), null);
    }

    private void Put(ReadOnlySpan<byte> content, AesGcm? with)
    {
        var frame = new SealedLogFrame(put, content.Length + (with is null ? 0 : BackupSeal.TagBytes), Newest.Lsn, Newest.Time);
        byte[] bytes = new byte[SealedLogFrame.HeadBytes + frame.Length];
        frame.Write(bytes);
        if (with is null)
            content.CopyTo(bytes.AsSpan(SealedLogFrame.HeadBytes));
        else
            BackupSeal.Encrypt(with, frames, false, content, bytes.AsSpan(SealedLogFrame.HeadBytes));
        frames++;
        byte[] sum = SealedLogFrame.Sum(before, bytes), signature = seal.Signer?.SignHash(sum, DSASignatureFormat.Rfc3279DerSequence) ?? [];
        before = [.. sum, (byte)signature.Length, .. signature];
        file.Write(put, [.. bytes, .. before]);
        put += bytes.Length + before.Length;
    }
}
