namespace Picodata.Storage;

/// <summary>
/// The steps of <see cref="HeldRows"/>, at 16 bytes each. Neighbouring steps mostly have the same few indexes, and similar numbers of
/// writes. So a step keeps only what differs from its <see cref="Group"/>.
///
/// G1 The steps are divided into blocks of 256. A group belongs to one block, and the groups are in the order of their blocks.
/// G2 Each group has a step. So a block has at most 256 groups, and one byte finds a step's group.
/// </summary>
internal sealed class LockSteps
{
    private const int BlockShift = 8;

    /// <summary>A new step looks among so many groups for one to join.</summary>
    private const int RecentGroups = 16;

    private readonly ChunkedList<Step> steps = new();
    private readonly ChunkedList<Group> groups = new();

    /// <summary>The first group of each block after the first one.</summary>
    private ChunkedList<int>? laterBlocks;

    public int Count => steps.Count;

    /// <summary>The reference is valid until a step is added or removed.</summary>
    public ref Step this[int position] => ref steps[position];

    public LockKey KeyAt(int position)
    {
        ref readonly Group group = ref GroupAt(position);
        return new LockKey(group.Space, group.Index, steps[position].Hash);
    }

    public bool HasKey(int position, in LockKey key) => steps[position].Hash == key.Hash && KeyAt(position) == key;

    /// <summary>How many writes the transaction had made when it took the step.</summary>
    public int WritesAt(int position) => GroupAt(position).Writes + steps[position].ExtraWrites;

    public void Add(in LockKey key, RowLockMode before, RowLockMode privateMode, int writes)
    {
        // All allocations come first, so that a failure keeps G2.
        int block = Count >> BlockShift;
        steps.EnsureCapacity(Count + 1);
        groups.EnsureCapacity(groups.Count + 1);
        if (block > (laterBlocks?.Count ?? 0))
        {
            (laterBlocks ??= new ChunkedList<int>()).Add(groups.Count);
        }

        int first = FirstGroupOf(block), group = FindOrAddGroup(first, key, writes);
        steps.Add(new Step(key.Hash, (byte)(group - first), (ushort)(writes - groups[group].Writes), before) { PrivateMode = privateMode });
    }

    /// <summary>Keeps the first steps.</summary>
    public void Truncate(int count)
    {
        steps.Truncate(count);
        int lastBlock = Math.Max(count - 1, 0) >> BlockShift, usedGroups = 0;
        for (int position = lastBlock << BlockShift; position < count; position++)
        {
            usedGroups = Math.Max(usedGroups, steps[position].GroupInBlock + 1);
        }

        groups.Truncate(FirstGroupOf(lastBlock) + usedGroups);
        laterBlocks?.Truncate(lastBlock);
    }

    private int FirstGroupOf(int block) => block == 0 ? 0 : laterBlocks![block - 1];

    private ref Group GroupAt(int position) => ref groups[FirstGroupOf(position >> BlockShift) + steps[position].GroupInBlock];

    private int FindOrAddGroup(int first, in LockKey key, int writes)
    {
        for (int i = groups.Count - 1; i >= Math.Max(first, groups.Count - RecentGroups); i--)
        {
            ref readonly Group group = ref groups[i];
            if (group.Space == key.Space && group.Index == key.Index && writes - group.Writes is >= 0 and <= ushort.MaxValue)
            {
                return i;
            }
        }

        groups.Add(new Group(key.Space, key.Index, writes));
        return groups.Count - 1;
    }

    internal struct Step(ulong hash, byte groupInBlock, ushort extraWrites, RowLockMode before)
    {
        public readonly ulong Hash = hash;

        /// <summary>The next private step of the same bucket.</summary>
        public int Next;

        /// <summary>The writes beyond those of the group.</summary>
        public readonly ushort ExtraWrites = extraWrites;

        public readonly byte GroupInBlock = groupInBlock;

        private byte modes = (byte)before;

        /// <summary>The mode that the transaction held until this step.</summary>
        public readonly RowLockMode Before => (RowLockMode)(modes & 0xF);

        /// <summary>None for a listed step.</summary>
        public RowLockMode PrivateMode
        {
            readonly get => (RowLockMode)(modes >> 4);
            set => modes = (byte)((modes & 0xF) | ((int)value << 4));
        }
    }

    /// <param name="Writes">The number of writes at the group's first step.</param>
    private readonly record struct Group(uint Space, uint Index, int Writes);
}
