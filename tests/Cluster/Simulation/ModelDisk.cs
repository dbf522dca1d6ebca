using Picodata.Core;
using Picodata.Storage;

namespace Picodata.ClusterUnit.Simulation;

/// <summary>A row of the modelled log; that with which a reign begins has the value 0.</summary>
internal readonly record struct ModelRow(long Term, long Value);

/// <summary>What a disk takes.</summary>
internal enum DiskRoom
{
    All,

    /// <summary>No rows; there is room for the few bytes of a promise, and for the catalog's votes.</summary>
    Promises,

    None,
}

/// <summary>
/// What outlives a process. The log is written in blocks, one after the other, and synced as a whole; a process that dies leaves what was written, a machine
/// that loses its power what was synced, and of the other blocks some, in no order: reading ends at the first that is missing.
/// </summary>
internal sealed class ModelDisk(PlantedBug planted)
{
    private readonly List<int> blocks = [];

    /// <summary>Planted: the rows of a copy that nothing has synced.</summary>
    private bool isCopyAtRisk;

    /// <summary>Rows by LSN, from 1; those that are not written yet are the process's memory. Never changed once it is shorter: streams read from it.</summary>
    public List<ModelRow> Log { get; private set; } = [];

    /// <summary>Reigns whose rows the log holds.</summary>
    public List<ReignRow> Reigns { get; private set; } = [];

    public int Written { get; private set; }

    public int Synced { get; private set; }

    /// <summary>The promised term.</summary>
    public long Promise { get; private set; }

    /// <summary>The one that is being written.</summary>
    public long PromiseOnItsWay { get; set; }

    public long Boots { get; set; }

    public DiskRoom Room { get; private set; }

    /// <summary>When it got full.</summary>
    public long FullSince { get; private set; }

    public void Fill(DiskRoom room, long now) => (Room, FullSince) = (room, Room == DiskRoom.All ? now : FullSince);

    public void RequireRoomForPromises()
    {
        if (Room == DiskRoom.None)
        {
            throw new DiskFullException("no room for a promise");
        }
    }

    /// <summary>Rows that could not be written are gone.</summary>
    public void TakeBack() => Cut(Written);

    public void Append(ModelRow row)
    {
        Log.Add(row);
        if (row.Value == 0)
        {
            Reigns.Add(new ReignRow(row.Term, Log.Count, Guid.Empty));
        }
    }

    /// <summary>All rows are written, each as a block of its own.</summary>
    public void Write()
    {
        while (Written < Log.Count)
        {
            blocks.Add(++Written);
        }
    }

    public void Sync(int upto)
    {
        Synced = Math.Max(Synced, upto);
        blocks.RemoveAll(end => end <= Synced);
    }

    public void SyncPromise() => Promise = PromiseOnItsWay;

    /// <summary>A copy takes the place of all rows. There must be room for it.</summary>
    public void Replace(IReadOnlyList<ModelRow> rows)
    {
        IEnumerable<ModelRow> old = planted == PlantedBug.KeepsOldRowsBehindACopy ? Log.Skip(rows.Count) : [];
        Log = [];
        Reigns = [];
        blocks.Clear();
        Written = Synced = 0;
        foreach (ModelRow row in rows.Concat(old))
        {
            Append(row);
        }

        Write();
        Sync(Written);
        isCopyAtRisk = planted == PlantedBug.DoesNotSyncACopy;
    }

    /// <summary>The process has died. What was written is still there; it is durable when the next process has synced it.</summary>
    public void Die(Random chance)
    {
        Promise = PromiseOnItsWay = chance.Next(2) == 0 ? PromiseOnItsWay : Promise;
        Cut(Written);
    }

    /// <param name="chance">Draws what is left of each block that was not synced.</param>
    public void LosePower(Random chance)
    {
        int whole = Synced, from = Synced;
        List<ModelRow> beyond = [];
        foreach (int end in blocks)
        {
            if (chance.Next(3) > 0)
            {
                beyond.AddRange(whole == from ? [] : Log[from..end]);
                whole = whole == from ? end : whole;
            }

            from = end;
        }

        Promise = PromiseOnItsWay = chance.Next(2) == 0 ? PromiseOnItsWay : Promise;
        bool isTorn = planted == PlantedBug.TakesATornRowForWhole && whole < Written;
        Cut(whole);
        if (planted == PlantedBug.ReadsOnBehindHoles)
        {
            beyond.ForEach(Append);
        }

        if (isTorn)
        {
            Append(new ModelRow(0, -1));
        }

        Write();
        if (isCopyAtRisk)
        {
            Synced = 0;
            Cut(0);
        }
    }

    /// <summary>The directory as it was when the log had this many rows.</summary>
    public void PutBack(int length)
    {
        Synced = Math.Min(Synced, length);
        Cut(length);
        Promise = PromiseOnItsWay = Reigns.Count > 0 ? Reigns[^1].Term : 0;
    }

    private void Cut(int length)
    {
        Log = Log[..length];
        Reigns = [.. Reigns.Where(reign => reign.StartLsn <= length)];
        blocks.RemoveAll(end => end > length);
        Written = length;
    }
}
