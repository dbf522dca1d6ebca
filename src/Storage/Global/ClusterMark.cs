using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>The position of one replicaset at a cut of the cluster.</summary>
public sealed record MarkedPart(string Replicaset, Guid Uuid, LogPlace Place);

/// <summary>
/// A consistent point in time of a sharded cluster: one position in the log of each replicaset that holds rows (docs/reference/backup-
/// format.md).
/// The home logs it as a row of <c>_schema</c>, and the next mark replaces that row:
/// <c>["pico:mark", milliseconds, [term, start, lsn], [[name, uuid, [term, start, lsn]], ...], [name, ...]]</c>.
///
/// M1 A transaction is before these positions at all of its replicasets, or at none. A record that is still prepared there is undecided.
/// M2 Every transaction that was acknowledged before <paramref name="Time"/> is before them.
/// M3 All positions are acknowledged when the row is written. The row itself comes after <paramref name="Home"/>.
/// </summary>
/// <param name="Parts">The replicasets other than the home that hold rows. None: the home's log has all changes from here on.</param>
/// <param name="Absent">Replicasets that hold rows and could not be reached. M1 and M2 do not cover them.</param>
public sealed record ClusterMark(DateTimeOffset Time, LogPlace Home, IReadOnlyList<MarkedPart> Parts, IReadOnlyList<string> Absent)
{
    /// <summary>True if other replicasets than the home hold rows.</summary>
    public bool IsSharded() => Parts.Count + Absent.Count > 0;

    /// <summary>Returns null for any other row.</summary>
    public static ClusterMark? Read(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        var row = new MsgPackReader(tuple);
        if (spaceId != SystemSpaces.Schema || !row.TryReadArrayHead(out int fields) || fields < 5
            || !row.TryReadString(out ReadOnlySpan<byte> key) || !KeyFamily.Mark.Matches(key))
        {
            return null;
        }

        DateTimeOffset time = DateTimeOffset.FromUnixTimeMilliseconds(row.ReadInt64());
        LogPlace home = ReadPlace(ref row);
        var parts = new MarkedPart[row.ReadArrayHead()];
        for (int i = 0; i < parts.Length; i++)
        {
            row.ReadArrayHead();
            parts[i] = new MarkedPart(row.ReadString(), Guid.Parse(row.ReadString()), ReadPlace(ref row));
        }

        string[] absent = new string[row.ReadArrayHead()];
        for (int i = 0; i < absent.Length; i++)
        {
            absent[i] = row.ReadString();
        }

        return new ClusterMark(time, home, parts, absent);
    }

    public byte[] ToRow()
    {
        var row = new MsgPackWriter(128);
        row.WriteArrayHead(5);
        row.WriteString(KeyFamily.Mark.Text);
        row.WriteInt64(Time.ToUnixTimeMilliseconds());
        Write(row, Home);
        row.WriteArrayHead(Parts.Count);
        foreach (MarkedPart part in Parts)
        {
            row.WriteArrayHead(3);
            row.WriteString(part.Replicaset);
            row.WriteString(part.Uuid.ToString("D"));
            Write(row, part.Place);
        }

        row.WriteArrayHead(Absent.Count);
        foreach (string name in Absent)
        {
            row.WriteString(name);
        }

        return row.ToArray();
    }

    private static LogPlace ReadPlace(ref MsgPackReader row)
    {
        row.ReadArrayHead();
        return new LogPlace(row.ReadInt64(), row.ReadInt64(), row.ReadInt64());
    }

    private static void Write(MsgPackWriter row, LogPlace place)
    {
        row.WriteArrayHead(3);
        row.WriteInt64(place.Term);
        row.WriteInt64(place.TermStart);
        row.WriteInt64(place.Lsn);
    }
}
