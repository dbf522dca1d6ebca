using Picodata.Sql;
using Picodata.Sql.Types;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// A batch of new rows that expects duplicates. A place writes the outcome of each row as one value: true for an inserted row, false for
/// one that is left out, or else the locked row that has its key.
/// </summary>
internal sealed class UpsertBatch(Transaction home, uint spaceId, IReadOnlyList<ReadOnlyMemory<byte>> tuples, UpsertRule rule)
    : RowBatch(spaceId, tuples)
{
    /// <summary>A place stops when its outcomes are this long.</summary>
    public const int AnswerBytes = 256 << 10;

    private static readonly WriteResult Stop = new(WriteOutcome.Gone);

    private readonly UpsertOutcome[] outcomes = new UpsertOutcome[tuples.Count];
    private readonly MsgPackWriter own = new();

    /// <summary>Of the rows that are done.</summary>
    public UpsertOutcome[] Outcomes => outcomes[..Done];

    protected override bool RepeatsRows => false;

    /// <summary>Does one row in the database that has it. It writes the outcome only if the result is Done.</summary>
    public static WriteResult Apply(Transaction transaction, uint spaceId, ReadOnlySpan<byte> tuple, UpsertRule rule, MsgPackWriter outcome)
    {
        WriteResult result = transaction.Insert(spaceId, tuple);
        bool isInserted = result.Outcome == WriteOutcome.Done;
        uint index = result.Index?.Id ?? 0;
        if (!isInserted && (result.Outcome != WriteOutcome.Duplicate || index != (rule.Arbiter ?? index)))
        {
            return result;
        }

        if (isInserted || !rule.Locks)
        {
            outcome.WriteBoolean(isInserted);
            return default;
        }

        // The insert has locked the unique key, so its row keeps it.
        SpaceDef space = transaction.Schema.Space(spaceId)!;
        if (index != 0 && !transaction.TryGetLatest(spaceId, index, KeyOf(tuple, space.Index(index)!), out tuple))
        {
            return Stop;
        }

        result = transaction.LockRow(spaceId, KeyOf(tuple, space.Index(0)!), isShown: true, out ReadOnlySpan<byte> taken);
        outcome.WriteRaw(result.Outcome == WriteOutcome.Done ? taken : default);
        return result;
    }

    /// <summary>The rows that it has locked.</summary>
    public LockedRows Locked()
    {
        IndexDef primary = home.Schema.Space(SpaceId)!.Index(0)!;
        ReadOnlyMemory<byte>[] taken = [.. outcomes.Take(Done).Select(outcome => outcome.Taken).Where(row => !row.IsEmpty)];
        return new LockedRows(home, SpaceId, Array.ConvertAll(taken, row => (ReadOnlyMemory<byte>)KeyOf(row.Span, primary)), taken);
    }

    /// <remarks>The home cannot lock a row that only its owner will find.</remarks>
    protected override WriteResult Check(HomeLocks locks, ReadOnlySpan<byte> row) => locks.AreAsked ? Stop : default;

    protected override WriteResult DoAtHome(int number, ReadOnlySpan<byte> row)
    {
        int start = own.Length;
        WriteResult result = start >= AnswerBytes ? Stop : Apply(home, SpaceId, row, rule, own);
        if (result.Outcome == WriteOutcome.Done)
        {
            outcomes[number] = OutcomeOf(own.WrittenSpan[start..].ToArray());
        }

        return result;
    }

    protected override Task<BranchAnswer> SendAsync(Place place, ReadOnlyMemory<byte> page, List<int> numbers) =>
        place.AnswerAsync(branch => branch.UpsertAllAsync(SpaceId, page, rule));

    protected override void Take(Place place, BranchAnswer answer, List<int> numbers)
    {
        foreach ((int number, Range value) in numbers.Zip(RowPages.Split(answer.Tuple.Span)))
        {
            UpsertOutcome outcome = outcomes[number] = OutcomeOf(answer.Tuple[value]);
            if (outcome.IsInserted)
            {
                place.CountWrites(SpaceId, 1);
            }
            else if (rule.Locks)
            {
                place.NoteLocked();
            }
        }
    }

    private static UpsertOutcome OutcomeOf(ReadOnlyMemory<byte> value) =>
        new MsgPackReader(value.Span).TryReadBoolean(out bool isInserted) ? new(isInserted, default) : new(IsInserted: false, value);

    private static byte[] KeyOf(ReadOnlySpan<byte> tuple, IndexDef index)
    {
        var key = new MsgPackWriter(32);
        var fields = new TupleReader(tuple);
        key.WriteArrayHead(index.Parts.Count);
        foreach (KeyPart part in index.Parts)
        {
            key.WriteRaw(fields.Raw(part.Field));
        }

        return key.ToArray();
    }
}
