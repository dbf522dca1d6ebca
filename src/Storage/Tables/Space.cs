using System.Collections.Immutable;
using Picodata.Core;

namespace Picodata.Storage;

/// <summary>An index of a space with its tree.</summary>
/// <param name="Def">Definition.</param>
/// <param name="Key">Order; null for kinds that are not held (rtree, bitset, functional, multikey) and without a primary.</param>
/// <param name="Tree">Rows; null when not held, or during recovery for secondary indexes.</param>
internal sealed record SpaceIndex(IndexDef Def, KeyDef? Key, RowTree? Tree);

/// <summary>What belongs to a space as long as it exists, through all changes of its definition. Changed under the gate.</summary>
internal sealed class SpaceState(uint id)
{
    private long lastLsn;
    private long wholeLsn;

    /// <summary>The <see cref="CommitUndo.Attempt"/> of the last commits that have touched the space, and its rows.</summary>
    public long TouchedIn, RowsTouchedIn;
    private ImmutableList<IndexDraft> drafts = [];

    public uint Id { get; } = id;

    /// <summary>Kept by <see cref="GlobalTables"/>. Null until it is asked about a committed table.</summary>
    public bool? IsGlobalTable { get; set; }

    /// <summary>The newest commit that changed the space.</summary>
    public long LastLsn
    {
        get => Volatile.Read(ref lastLsn);
        set => Volatile.Write(ref lastLsn, value);
    }

    /// <summary>The newest commit that changed it without a note of the keys (<see cref="KeyLsns"/>): its definition, or very many rows.</summary>
    public long WholeLsn
    {
        get => Volatile.Read(ref wholeLsn);
        set => Volatile.Write(ref wholeLsn, value);
    }

    /// <summary>Bytes of committed rows.</summary>
    public long RowBytes { get; set; }

    /// <summary>Rows that commits have put or deleted since the start.</summary>
    public long Writes { get; set; }

    /// <summary>No committed row has more fields.</summary>
    public int MostFields { get; private set; }

    public TableLock Lock { get; } = new();

    /// <summary>Held by the one <see cref="CommitFork"/> of the table. It is taken before the gate, and is not guarded by it.</summary>
    public Lock ForkLock { get; } = new();

    /// <summary>Trees that a new index can take instead of building its own. Any thread may read and change the list.</summary>
    public ImmutableList<IndexDraft> Drafts => drafts;

    public void OfferDraft(IndexDraft draft) => ImmutableInterlocked.Update(ref drafts, list => list.Add(draft));

    public void WithdrawDraft(IndexDraft draft) => ImmutableInterlocked.Update(ref drafts, list => list.Remove(draft));

    /// <summary>Counts a row that enters the table.</summary>
    public unsafe void Add(nint row)
    {
        byte* data = RowArena.Data(row);
        MostFields = Math.Max(MostFields, (int)RawTuple.ArrayHead(ref data));
        RowBytes += RowArena.BlockSize(RowArena.Length(row));
    }

    /// <summary>Adds changes that were counted separately, from zero.</summary>
    public void Add(SpaceState changes)
    {
        MostFields = Math.Max(MostFields, changes.MostFields);
        RowBytes += changes.RowBytes;
        Writes += changes.Writes;
    }
}

/// <summary>
/// A version of a space: definition and trees. Immutable but for what happens inside the trees; a change of the definition makes a new
/// one that shares the trees that stay as they are.
/// </summary>
internal sealed class Space
{
    public Space(SpaceDef def, SpaceIndex[] indexes, SpaceState state)
    {
        Def = def;
        Indexes = indexes;
        State = state;
        Format = new TupleFormat(def);
        KeepsRows = def.Engine == "memtx" && !def.IsView;
    }

    public uint Id => Def.Id;

    public SpaceDef Def { get; }

    /// <summary>Indexes in order of their ids, as in <see cref="SpaceDef.Indexes"/>.</summary>
    public SpaceIndex[] Indexes { get; }

    public SpaceState State { get; }

    public TupleFormat Format { get; }

    /// <summary>False for views and for engines without rows of their own.</summary>
    public bool KeepsRows { get; }

    public long IndexBytes => Indexes.Sum(index => (index.Tree?.NodeCount ?? 0) * RowTree.NodeSize);

    public RowTree? Primary => Indexes.Length > 0 && Indexes[0].Def.Id == 0 ? Indexes[0].Tree : null;

    public SpaceIndex? Index(uint id)
    {
        if (id < Indexes.Length && Indexes[id].Def.Id == id)
        {
            return Indexes[id];
        }

        foreach (SpaceIndex index in Indexes)
        {
            if (index.Def.Id == id)
            {
                return index;
            }
        }

        return null;
    }

    /// <summary>The primary tree; an error when rows cannot be written.</summary>
    public RowTree Writable() => KeepsRows && Primary is { } tree
        ? tree
        : throw new DbException(
            KeepsRows ? SqlStates.ObjectNotInPrerequisiteState : SqlStates.FeatureNotSupported,
            KeepsRows ? $"table \"{Def.Name}\" has no primary key" : $"\"{Def.Name}\" ({(Def.IsView ? "view" : Def.Engine)}) has no rows of its own");

    public bool Has(RowTree tree)
    {
        foreach (SpaceIndex index in Indexes)
        {
            if (ReferenceEquals(index.Tree, tree))
            {
                return true;
            }
        }

        return false;
    }
}
