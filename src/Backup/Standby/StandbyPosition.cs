using System.Text.Json;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>A replicaset of the source other than its home.</summary>
/// <param name="HoldsRows">If false, it has no rows at the standby's position, and <paramref name="Place"/> may be older.</param>
public sealed record SourcePart(string Replicaset, Guid Uuid, LogPlace Place, bool HoldsRows);

/// <summary>
/// The consistent point of its source that a standby cluster holds. A cluster is a standby exactly while its home has this row of
/// <c>_schema</c>: <c>["pico:standby:position", JSON]</c>.
/// </summary>
/// <param name="Cluster">The UUID of the source.</param>
/// <param name="Home">The name of the source's home.</param>
/// <param name="Place">The position in the log of the source's home.</param>
/// <param name="Time">By the source's clock.</param>
public sealed record StandbyPosition(Guid Cluster, string Home, LogPlace Place, DateTimeOffset Time, IReadOnlyList<SourcePart> Parts)
{
    private static readonly string Key = KeyFamily.Standby.Text + "position";

    /// <summary>An operator has stopped the standby here.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Returns null if the database does not belong to the home of a standby.</summary>
    public static StandbyPosition? Of(Database database)
    {
        using DatabaseImage image = database.OpenImage();
        using IndexCursor found = image.OpenCursor(SystemSpaces.Schema, KeyRange.Prefix(SystemSpaces.SchemaKey(Key)));
        if (!found.MoveNext())
        {
            return null;
        }

        var row = new MsgPackReader(found.Current);
        row.ReadArrayHead();
        row.Skip();
        return JsonSerializer.Deserialize<StandbyPosition>(row.ReadStringBytes(), JsonSerializerOptions.Web);
    }

    public override string ToString() => $"{RecoveryTarget.Format(Time)}, LSN {Place.Lsn}";

    internal RowChange ToRow()
    {
        var row = new MsgPackWriter();
        row.WriteArrayHead(2);
        row.WriteString(Key);
        row.WriteString(JsonSerializer.Serialize(this, JsonSerializerOptions.Web));
        return new RowChange(SystemSpaces.Schema, row.ToArray());
    }
}
