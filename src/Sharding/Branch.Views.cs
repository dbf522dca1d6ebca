namespace Picodata.Sharding;

/// <summary>A branch's views, and the holds that make them one moment with those of other places (docs/internals/direct.md).</summary>
public sealed partial class Branch
{
    private DirectCommits.Hold? hold;

    /// <summary>Keep the wide blocks that the view lacks undecided, as long as <see cref="hold"/> stands.</summary>
    private DeciderHolds? atDeciders;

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
