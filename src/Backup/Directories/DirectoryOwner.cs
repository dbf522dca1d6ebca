using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Whose a directory is, by the cluster's catalog that is applied in it. The names are empty if it belongs to no cluster.
/// </summary>
/// <param name="Home">The replicaset that has the catalog and all rows but those of spread tables.</param>
/// <param name="Others">The names of the cluster's other instances.</param>
internal sealed record DirectoryOwner(string Instance, string Replicaset, string? Home, IReadOnlyList<string> Others)
{
    public Guid ReplicasetUuid { get; private init; }

    public static DirectoryOwner Read(DatabaseImage image, Guid instance)
    {
        (string name, string replicaset, string? home) = ("", "", null);
        Guid replicasetUuid = default;
        var others = new List<string>();
        foreach (byte[] tuple in RowsOf(image, SystemSpaces.PicoInstance))
        {
            // [name, uuid, raft_id, replicaset_name, replicaset_uuid, ...]
            var row = new MsgPackReader(tuple);
            row.ReadArrayHead();
            string member = row.ReadString();
            if (Guid.TryParse(row.ReadString(), out Guid uuid) && uuid == instance)
            {
                row.Skip();
                (name, replicaset) = (member, row.ReadString());
                _ = Guid.TryParse(row.ReadString(), out replicasetUuid);
            }
            else
            {
                others.Add(member);
            }
        }

        foreach (byte[] tuple in RowsOf(image, SystemSpaces.PicoProperty))
        {
            // [key, value]
            var row = new MsgPackReader(tuple);
            row.ReadArrayHead();
            home = row.ReadString() == "data_replicaset" ? row.ReadString() : home;
        }

        return new DirectoryOwner(name, replicaset, home, others) { ReplicasetUuid = replicasetUuid };
    }

    private static List<byte[]> RowsOf(DatabaseImage image, uint spaceId)
    {
        var rows = new List<byte[]>();
        if (image.Schema.Space(spaceId) is { IsLocal: true, Primary: not null })
        {
            using IndexCursor cursor = image.OpenCursor(spaceId, KeyRange.All);
            while (cursor.MoveNext())
            {
                rows.Add(cursor.Current.ToArray());
            }
        }

        return rows;
    }
}
