using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>Finds the branch for a row of a batch; null for a row of the home.</summary>
internal delegate WriteResult RowRouter(ReadOnlySpan<byte> row, out Place? place);

/// <summary>
/// Locks or writes many rows, with one request to each owner. The owners work at the same time, but the result is as if the rows
/// were done in order: when one has to wait, the later ones are given back. Otherwise two equal statements could deadlock.
/// </summary>
internal abstract class RowBatch(uint spaceId, IReadOnlyList<ReadOnlyMemory<byte>> rows)
{
    /// <summary>The number of rows before the first one that is not done.</summary>
    public int Done { get; private set; }

    public uint SpaceId => spaceId;

    protected IReadOnlyList<ReadOnlyMemory<byte>> Rows => rows;

    /// <summary>True when a new attempt begins with the first row again.</summary>
    protected abstract bool RepeatsRows { get; }

    /// <summary>Returns the result of the first row that is not done.</summary>
    public WriteResult Run(LockClient locks, RowRouter route, CancellationToken cancel)
    {
        using LockClient.Operation operation = locks.Begin(spaceId);
        while (true)
        {
            if (Attempt(locks, route, cancel) is { } result)
            {
                return result;
            }

            Done = RepeatsRows ? 0 : Done;
        }
    }

    protected abstract WriteResult Check(HomeLocks locks, ReadOnlySpan<byte> row);

    protected abstract WriteResult DoAtHome(int number, ReadOnlySpan<byte> row);

    /// <param name="page">The rows, one after the other.</param>
    /// <param name="numbers">Their numbers in the batch.</param>
    protected abstract Task<BranchAnswer> SendAsync(Place place, ReadOnlyMemory<byte> page, List<int> numbers);

    /// <summary>Takes an answer that is Done, or any answer unless <see cref="RepeatsRows"/>.</summary>
    protected virtual void Take(Place place, BranchAnswer answer, List<int> numbers)
    {
    }

    /// <summary>Null after a brief wait.</summary>
    private WriteResult? Attempt(LockClient locks, RowRouter route, CancellationToken cancel)
    {
        var parts = new Dictionary<Place, List<int>>();
        var atHome = new List<int>();
        WriteResult result = Divide(locks.AtHome, route, parts, atHome);
        (Place Place, BranchAnswer Answer)? refusal = AskOwners(parts, cancel);
        foreach (int number in atHome.TakeWhile(number => number < Done))
        {
            if (DoAtHome(number, rows[number].Span) is { Outcome: not WriteOutcome.Done } obstacle)
            {
                (Done, result, refusal) = (number, obstacle, null);
            }
        }

        foreach ((Place place, List<int> numbers) in parts.Where(part => part.Key.Ticket != 0 && part.Value[^1] > Done))
        {
            int kept = numbers.FindIndex(number => number > Done);
            place.Send(branch => branch.TrimBatchAsync(kept));
        }

        return refusal is var (refusing, answer) ? locks.ResultOf(answer, refusing, spaceId, waits: true, cancel) : result;
    }

    /// <summary>Sorts the rows by their places, up to the first one that meets an obstacle at the home.</summary>
    private WriteResult Divide(HomeLocks locks, RowRouter route, Dictionary<Place, List<int>> parts, List<int> atHome)
    {
        for (; Done < rows.Count; Done++)
        {
            WriteResult result = route(rows[Done].Span, out Place? place);
            if (result.Outcome == WriteOutcome.Done && (place is not null || locks.AreTaken))
            {
                result = Check(locks, rows[Done].Span);
            }

            if (result.Outcome != WriteOutcome.Done)
            {
                return result;
            }

            (place is null ? atHome : parts.GetValueOrDefault(place) ?? (parts[place] = [])).Add(Done);
        }

        return default;
    }

    /// <summary>Returns the refusal of the earliest row, and lowers <see cref="Done"/> to that row.</summary>
    private (Place, BranchAnswer)? AskOwners(Dictionary<Place, List<int>> parts, CancellationToken cancel)
    {
        (Place, BranchAnswer)? refusal = null;
        Task<BranchAnswer>[] sent = [.. parts.Select(part => SendAsync(part.Key, PageOf(part.Value), part.Value))];
        foreach (((Place place, List<int> numbers), Task<BranchAnswer> coming) in parts.Zip(sent))
        {
            BranchAnswer answer = coming.WaitAsync(cancel).GetAwaiter().GetResult();
            if (answer.Outcome == WriteOutcome.Done || !RepeatsRows)
            {
                Take(place, answer, numbers);
            }

            if (answer.Outcome != WriteOutcome.Done && numbers[answer.Row] < Done)
            {
                (Done, refusal) = (numbers[answer.Row], (place, answer));
            }
        }

        return refusal;
    }

    private ReadOnlyMemory<byte> PageOf(List<int> numbers) => RowPages.Join(numbers.Select(number => rows[number]));
}
