using System.Security.Cryptography;
using Picodata.Core;
using Picodata.Replication;
using Picodata.Storage.Files;

namespace Picodata.Cluster;

/// <summary>
/// How far the shared rows of a directory were when somebody last looked, and whether the instance has stopped cleanly there. It stands in the file <c>position</c>, which is written anew while rows come in, and when
/// everything else was closed.
/// <code>
/// [1, instance uuid, boots, term, lsn, stopped b, inode, birth] sha256
/// </code>
/// N1 The file's own inode is in it. Copying tools leave alone what looks the same to them, the identity file too; but not this one, when there were rows since: who finds another inode stands on files that were put back.
/// N2 Rows never end before it, unless they were put back or lost.
/// N3 While the instance runs it is not synced: with the power it may go or be torn, and says nothing then.
/// N4 A hot copy may hold a younger file than its logs: a clean stop counts only when the rows really end there.
/// </summary>
/// <param name="Instance">UUID of the instance.</param>
/// <param name="Boots">See <see cref="InstanceIdentity.Boots"/>.</param>
/// <param name="End">Where the shared rows ended, durably.</param>
/// <param name="IsStopped">Nothing was written behind it.</param>
public sealed record LastPosition(Guid Instance, long Boots, ReplicaPosition End, bool IsStopped)
{
    public const string FileName = "position";

    private const int Version = 1;

    /// <summary>The file in which this stands is the one that it was written to (N1).</summary>
    public bool IsInPlace { get; private init; } = true;

    /// <summary>Null where there is none, and where it cannot be read.</summary>
    public static LastPosition? Read(IFileSystem files, string directory)
    {
        string path = Path.Combine(directory, FileName);
        if (!files.FileExists(path))
        {
            return null;
        }

        byte[] bytes = RaftStateMachine.ReadAll(files, path);
        int length = bytes.Length - SHA256.HashSizeInBytes;
        if (length <= 0 || !SHA256.HashData(bytes.AsSpan(0, length)).AsSpan().SequenceEqual(bytes.AsSpan(length)))
        {
            return null;
        }

        var reader = new MsgPackReader(bytes.AsSpan(0, length));
        if (reader.ReadArrayHead() < 8 || reader.ReadInt64() != Version)
        {
            return null;
        }

        var found = new LastPosition(CatalogCommand.ReadId(ref reader), reader.ReadInt64(), new ReplicaPosition(reader.ReadInt64(), reader.ReadInt64()), reader.ReadBoolean());
        FileIdentity own = files.Identify(path);
        return found with { IsInPlace = reader.ReadUInt64() == own.Inode && reader.ReadInt64() == own.Birth };
    }

    /// <param name="isDurable">It survives a loss of power when this returns.</param>
    public void Write(IFileSystem files, string directory, bool isDurable)
    {
        using PendingFile pending = files.CreatePending(Path.Combine(directory, FileName));
        pending.Content.Write(0, Encode(pending.Identity));
        if (isDurable)
        {
            pending.Commit();
        }
        else
        {
            pending.Publish();
        }
    }

    /// <summary>Why the rows in a directory cannot be all that its instance has had there, or null.</summary>
    /// <param name="end">Where they end.</param>
    public string? WhyRowsAreOld(ReplicaPosition end) =>
        !IsInPlace ? $"{FileName} is not the file that this instance wrote: the directory was restored from a copy"
        : End.CompareTo(end) > 0 ? $"its rows end at LSN {end.Lsn}, but had earlier reached LSN {End.Lsn}"
        : null;

    private byte[] Encode(FileIdentity own)
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(8);
        writer.WriteInt64(Version);
        writer.WriteBinary(Instance.ToByteArray());
        writer.WriteInt64(Boots);
        writer.WriteInt64(End.Term);
        writer.WriteInt64(End.Lsn);
        writer.WriteBoolean(IsStopped);
        writer.WriteUInt64(own.Inode);
        writer.WriteInt64(own.Birth);
        writer.WriteRaw(SHA256.HashData(writer.WrittenSpan));
        return writer.ToArray();
    }
}
