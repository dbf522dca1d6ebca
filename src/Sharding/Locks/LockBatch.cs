using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>A batch of locks, either of found rows or of parents.</summary>
internal sealed class LockBatch(
    Transaction home, uint spaceId, IReadOnlyList<ReadOnlyMemory<byte>> keys, RowLockMode mode, LockPurpose purpose)
    : RowBatch(spaceId, keys)
{
    /// <summary>An owner's answer has no further rows once it has so many bytes.</summary>
    public const int AnswerBytes = 16 << 20;

    public RowLocking Locking { get; } = new(mode, AsFound: purpose != LockPurpose.Parent);

    /// <summary>The newest versions of found rows. Empty for those that an answer has left out.</summary>
    public ReadOnlyMemory<byte>[] Tuples => field ??= new ReadOnlyMemory<byte>[Rows.Count];

    /// <summary>True for each parent that is known to exist.</summary>
    public bool[] Exist => field ??= new bool[Rows.Count];

    /// <summary>An owner without a ticket has locked rows, but not their unique keys.</summary>
    public bool LacksKeys { get; private set; }

    /// <summary>An owner that refuses one row returns none.</summary>
    protected override bool RepeatsRows => true;

    protected override WriteResult Check(HomeLocks locks, ReadOnlySpan<byte> row) => locks.LockRow(row, Locking.Mode);

    protected override WriteResult DoAtHome(int number, ReadOnlySpan<byte> row)
    {
        WriteResult result = Locking.Apply(home, SpaceId, row, out ReadOnlySpan<byte> tuple);
        if (Locking.AsFound)
        {
            Tuples[number] = tuple.ToArray();
        }
        else
        {
            Exist[number] = !tuple.IsEmpty;
        }

        return result;
    }

    /// <remarks>Without a ticket, the locks of parents are held at the home alone.</remarks>
    protected override Task<BranchAnswer> SendAsync(Place place, ReadOnlyMemory<byte> page, List<int> numbers)
    {
        LacksKeys |= place.Ticket == 0;
        return place.Ticket == 0 && !Locking.AsFound
            ? Task.FromResult(default(BranchAnswer))
            : place.AnswerAsync(branch => branch.LockAllAsync(SpaceId, page, Locking.Mode, purpose));
    }

    protected override void Take(Place place, BranchAnswer answer, List<int> numbers)
    {
        place.NoteLocked();
        foreach ((int number, Range value) in numbers.Zip(RowPages.Split(answer.Tuple.Span)))
        {
            if (Locking.AsFound)
            {
                Tuples[number] = answer.Tuple[value];
            }
            else
            {
                Exist[number] = new MsgPackReader(answer.Tuple.Span[value]).ReadBoolean();
            }
        }
    }
}
