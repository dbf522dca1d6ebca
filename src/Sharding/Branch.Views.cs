namespace Picodata.Sharding;

/// <summary>A branch's views, and the holds that make them one moment with those of other places (docs/internals/direct.md).</summary>
public sealed partial class Branch
{
    private DirectCommits.Hold? hold;

    /// <summary>Keep the wide blocks that the view lacks undecided, as long as <see cref="hold"/> stands.</summary>
    private DeciderHolds? atDeciders;

    private BranchCut? cut;

    public PartOptions Parts { get; init; } = new();

    private BranchCut Cut => cut ?? throw new InvalidDataException("a call that needs a cut, without one");

    public async ValueTask<long> CutAsync(CancellationToken cancel)
    {
        // the view applies the blocks that are decided, and the holds keep the others undecided until the image is open
        await BeginStatementAsync(opensView: true, cancel).ConfigureAwait(false);
        cut = new BranchCut(database, Parts);
        return cut.Activity;
    }

    public ValueTask<CutPosition> ConfirmCutAsync() => Cut.ConfirmAsync(statement);

    public ValueTask<ReadOnlyMemory<byte>> MakePartAsync(ReadOnlyMemory<byte> order, CancellationToken stop) =>
        Cut.NextAsync(order, statement, stop);

    public ValueTask<LogProgress> ProgressAsync() => new(new LogProgress(database.Activity, Parts.ArchivedLsn()));

    public ValueTask HoldAsync(TimeSpan length)
    {
        EndHold();
        hold = prepared.Commits.Begin(length);
        return default;
    }

    public ValueTask ReleaseAsync()
    {
        EndHold();
        return default;
    }

    public async ValueTask<bool> ConfirmHoldAsync()
    {
        (DeciderHolds? others, atDeciders) = (atDeciders, null);
        bool wasKept = EndHold();
        return (others is null || await others.ConfirmAsync().ConfigureAwait(false)) && wasKept;
    }

    /// <summary>True when there was a hold, and no direct commit here since it began.</summary>
    private bool EndHold()
    {
        atDeciders?.Release();
        (DirectCommits.Hold? over, hold, atDeciders) = (hold, null, null);
        return over is not null && prepared.Commits.Release(over);
    }

    private ValueTask EndCutAsync()
    {
        (BranchCut? over, cut) = (cut, null);
        return over?.DisposeAsync() ?? default;
    }

    /// <summary>Nothing when there is a view. Else opens one that has all wide blocks which are decided.</summary>
    private async ValueTask OpenViewAsync(ReadScope scope)
    {
        if (transaction.HasView || prepared.Wide is not { Parts: var parts })
        {
            transaction.OpenView();
            return;
        }

        DeciderHolds? others = await parts.OpenViewAsync(scope, transaction, hold?.Length, statement).ConfigureAwait(false);
        atDeciders?.Release();
        atDeciders = others;
        if (hold is null)
        {
            EndHold();
        }
    }

    /// <summary>Before the newest version of a row is read without its lock.</summary>
    private async ValueTask CatchUpAsync(uint spaceId)
    {
        if (prepared.Wide is { Parts: var parts })
        {
            (await parts.OpenViewAsync(new ReadScope(spaceId), null, null, statement).ConfigureAwait(false))?.Release();
        }
    }
}
