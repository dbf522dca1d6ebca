using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>Counts and sums the rows of all tables as they pass, in the order of a snapshot. Used by one thread.</summary>
public sealed class TableCensus
{
    private readonly SortedDictionary<uint, RowSum> sums = [];
    private readonly Dictionary<uint, string> names = [];
    private readonly RowSumBatch open = new();
    private uint spaceId;

    /// <summary>The clusters that the one of these rows goes on from.</summary>
    internal IReadOnlyList<FormerCluster> Continues { get; private set; } = [];

    /// <summary>Counts all rows of an image but those that tell who somebody is: they differ between the copies of a backup.</summary>
    internal static IReadOnlyList<BackedTable> OfShared(DatabaseImage image, CancellationToken cancel, CommitPace? pace = null) => OfRows(image, cancel, pace).Tables();

    /// <inheritdoc cref="OfShared"/>
    internal static TableCensus OfRows(DatabaseImage image, CancellationToken cancel, CommitPace? pace = null)
    {
        var census = new TableCensus();
        while (image.MoveNext())
        {
            cancel.ThrowIfCancellationRequested();
            pace?.Rest();
            if (!StandaloneRows.TellWhoSomebodyIs(image.SpaceId))
                census.Add(image.SpaceId, image.Tuple);
        }
        return census;
    }

    /// <summary>Adds rows that other replicasets have counted. No row may be added after this.</summary>
    internal void Include(IEnumerable<BackedTable> tables)
    {
        Close();
        foreach (BackedTable table in tables)
        {
            RowSum sum = sums.GetValueOrDefault(table.Id);
            sum.AddText(table.Fingerprint, table.Rows);
            sums[table.Id] = sum;
        }
    }

    public void Add(uint space, ReadOnlySpan<byte> tuple)
    {
        if (space != spaceId)
        {
            Close();
            spaceId = space;
        }
        if (space == SystemSpaces.Space)
            LearnName(tuple);
        else if (space == SystemSpaces.Schema)
            Continues = FormerCluster.Read(space, tuple) ?? Continues;
        open.Add(tuple);
    }

    /// <summary>All tables that have rows, by id.</summary>
    public IReadOnlyList<BackedTable> Tables()
    {
        Close();
        return [.. sums.Select(pair => new BackedTable(pair.Key, names.GetValueOrDefault(pair.Key, ""), pair.Value.Rows, pair.Value.ToString()))];
    }

    private void Close()
    {
        RowSum sum = open.Take();
        sum.Add(sums.GetValueOrDefault(spaceId));
        if (sum.Rows > 0)
            sums[spaceId] = sum;
    }

    /// <summary><c>_space</c>: [id, owner, name, ...].</summary>
    private void LearnName(ReadOnlySpan<byte> tuple)
    {
        var reader = new MsgPackReader(tuple);
        if (reader.TryReadArrayHead(out int fields) && fields > 2 && reader.TryReadUInt32(out uint id) && reader.TrySkip() && reader.TryReadString(out ReadOnlySpan<byte> name))
            names[id] = System.Text.Encoding.UTF8.GetString(name);
    }
}
