using System.Globalization;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// A cluster that another one goes on from: restored from its backup, or begun on a copy of its directory. Each cluster names all that it comes from, the one that it was made of first: in the row
/// <c>["pico:continues", [[UUID, LSN, milliseconds since 1970], ...]]</c> of <c>_schema</c>, from there in the manifests of its backups, and in the headers of its archived logs.
/// </summary>
/// <param name="Lsn">Last position of its log whose rows the other one has; null: not known.</param>
/// <param name="Until">When the other one began; null: not known.</param>
public sealed record FormerCluster(Guid ClusterUuid, long? Lsn, DateTimeOffset? Until)
{
    /// <summary>So many stand in the header of an archived log, which has little room.</summary>
    private const int InHeader = 4;

    /// <summary>Whom the cluster of a database goes on from.</summary>
    public static IReadOnlyList<FormerCluster> Of(Database database) => Find(database) ?? [];

    /// <summary>Notes in a database that its cluster is another one from now on. Nobody else may be writing there yet.</summary>
    public static void Note(Database database, FormerCluster former)
    {
        IReadOnlyList<FormerCluster>? older = Find(database);
        byte[] row = Row([former, .. (older ?? []).Where(other => other.ClusterUuid != former.ClusterUuid)]); // who was interrupted notes it again
        using Transaction change = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        change.BeginStatement();
        WriteResult written = older is null ? change.Insert(SystemSpaces.Schema, row) : change.Update(SystemSpaces.Schema, SystemSpaces.SchemaKey(KeyFamily.FormerClusters.Text), row);
        if (written.Outcome != WriteOutcome.Done)
        {
            throw new InvalidOperationException("another transaction is writing to a directory that is being opened");
        }

        change.EndStatement();
        change.Commit();
    }

    /// <summary>What a row says; null for all other rows.</summary>
    internal static IReadOnlyList<FormerCluster>? Read(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        var reader = new MsgPackReader(tuple);
        if (spaceId != SystemSpaces.Schema || !reader.TryReadArrayHead(out int fields) || fields != 2 || !reader.TryReadString(out ReadOnlySpan<byte> key) || !KeyFamily.FormerClusters.Matches(key))
        {
            return null;
        }

        var found = new List<FormerCluster>();
        for (int left = reader.ReadArrayHead(); left > 0; left--)
        {
            reader.ReadArrayHead();
            Guid uuid = Guid.Parse(reader.ReadString());
            long? lsn = reader.TryReadNil() ? null : reader.ReadInt64();
            found.Add(new FormerCluster(uuid, lsn, reader.TryReadNil() ? null : DateTimeOffset.FromUnixTimeMilliseconds(reader.ReadInt64())));
        }
        return found;
    }

    internal static byte[] Row(IReadOnlyList<FormerCluster> clusters)
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(2);
        writer.WriteString(KeyFamily.FormerClusters.Text);
        writer.WriteArrayHead(clusters.Count);
        foreach (FormerCluster cluster in clusters)
        {
            writer.WriteArrayHead(3);
            writer.WriteString(cluster.ClusterUuid.ToString("D"));
            Write(cluster.Lsn);
            Write(cluster.Until?.ToUnixTimeMilliseconds());
        }
        return writer.ToArray();

        void Write(long? number)
        {
            if (number is { } known)
            {
                writer.WriteInt64(known);
            }
            else
            {
                writer.WriteNil();
            }
        }
    }

    /// <summary>For a line of a header.</summary>
    internal static string Text(IEnumerable<FormerCluster> clusters) => string.Join(
        "; ", clusters.Take(InHeader).Select(cluster => string.Create(CultureInfo.InvariantCulture, $"{cluster.ClusterUuid:D} {cluster.Lsn?.ToString(CultureInfo.InvariantCulture) ?? "-"} {cluster.Until?.UtcDateTime.ToString("O", CultureInfo.InvariantCulture) ?? "-"}")));

    private static IReadOnlyList<FormerCluster>? Find(Database database)
    {
        using DatabaseImage image = database.OpenImage();
        while (image.MoveNext() && image.SpaceId <= SystemSpaces.Schema)
        {
            if (Read(image.SpaceId, image.Tuple) is { } found)
            {
                return found;
            }
        }
        return null;
    }

    /// <summary>The reverse; what cannot be read is left out.</summary>
    internal static IReadOnlyList<FormerCluster> Parse(string? text)
    {
        var found = new List<FormerCluster>();
        foreach (string[] parts in (text ?? "").Split(';').Select(each => each.Split(' ', StringSplitOptions.RemoveEmptyEntries)))
        {
            if (parts.Length == 3 && Guid.TryParse(parts[0], out Guid uuid))
            {
                long? lsn = long.TryParse(parts[1], CultureInfo.InvariantCulture, out long number) ? number : null;
                found.Add(new FormerCluster(uuid, lsn, DateTimeOffset.TryParse(parts[2], CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset until) ? until : null));
            }
        }
        return found;
    }
}
