using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>The holder's end of one stream of <see cref="LeaseWire"/>. It confirms new claims while it waits for global rows.</summary>
internal sealed class LeaseTalk(OwnerReign reign, HeldLease lease, OwnerPeers peers, BranchFrames frames)
{
    /// <summary>The newest state, and the one for which the copy is catching up; each with its number.</summary>
    private (LeaseState State, long Number)? newest, awaited;

    /// <summary>The copy has been current after a state of this version.</summary>
    private long? currentVersion;

    /// <summary>What the last CONFIRM has said: its last claim, and how many were waiting.</summary>
    private (long Last, int Waiting)? confirmed;

    private long? askedAt;
    private long heardAt;

    /// <summary>Uses the database until it has completed.</summary>
    public Task CatchingUp { get; private set; } = Task.CompletedTask;

    private TimeProvider Time => reign.Time;

    private TimeSpan UntilRenewal =>
        askedAt is { } last ? LeaseWire.RenewalPause(peers.FailoverTime) - Time.GetElapsedTime(last) : TimeSpan.Zero;

    /// <summary>Returns after <paramref name="stopping"/>, and throws when the stream is of no more use.</summary>
    public async Task RunAsync(string address, Task stopping, CancellationToken cancel)
    {
        heardAt = Time.GetTimestamp();
        while (!stopping.IsCompleted)
        {
            Task<bool> next = frames.ReadAhead(keepsBody: false, cancel);
            List<(long Id, Task Wait)> waiting = [.. lease.Waiting];
            await SendDueAsync(waiting, cancel).ConfigureAwait(false);
            Task[] reasons = [next, stopping, awaited is null ? next : CatchingUp, .. waiting.Select(claim => claim.Wait)];
            await Time.PauseAsync(UntilRenewal + TimeSpan.FromMilliseconds(1), reasons).ConfigureAwait(false);
            if (next.IsCompleted)
            {
                await ReadStateAsync(cancel).ConfigureAwait(false);
            }
            else if (Time.GetElapsedTime(heardAt) > peers.FailoverTime || (peers.HomeAddress() ?? address) != address)
            {
                throw new TimeoutException("the home's primary does not answer");
            }

            await CatchUpAsync(cancel).ConfigureAwait(false);
        }

        lease.Drop();
        frames.Open(BranchCall.Return);
        await frames.SendAsync(cancel).ConfigureAwait(false);
    }

    private ValueTask SendDueAsync(List<(long Id, Task Wait)> waiting, CancellationToken cancel)
    {
        // The home grants nothing before the stream's first CONFIRM.
        (long Last, int Waiting)? due = newest is var (state, _) ? (state.LastClaim, waiting.Count) : null;
        bool confirms = due != confirmed, asks = UntilRenewal <= TimeSpan.Zero || (confirms && confirmed is null);
        askedAt = asks ? Time.GetTimestamp() : askedAt;

        // A primary that may have been deposed cannot confirm for its replicaset. So it lets its lease run out.
        if (!(confirms || asks) || !reign.Database.MayAnswer(0))
        {
            return default;
        }

        if (confirms)
        {
            MsgPackWriter body = frames.Open(BranchCall.Confirm);
            body.WriteInt64((confirmed = due)!.Value.Last);
            waiting.ForEach(claim => body.WriteInt64(claim.Id));
        }

        if (asks)
        {
            frames.Open(BranchCall.Ask).WriteInt64(askedAt!.Value);
        }

        return frames.SendAsync(cancel);
    }

    private async ValueTask ReadStateAsync(CancellationToken cancel)
    {
        LeaseState state = await frames.ReadAsync(cancel).ConfigureAwait(false) && frames.Kind == BranchCall.State
            ? LeaseState.Read(frames.Body.Span)
            : throw new EndOfStreamException("the home has closed the stream");
        (newest, heardAt) = ((state, lease.Add(state)), Time.GetTimestamp());
    }

    /// <summary>Completes the states whose global rows are here, and begins to wait for those of the newest one.</summary>
    private async ValueTask CatchUpAsync(CancellationToken cancel)
    {
        if (awaited is var (reached, number) && CatchingUp.IsCompleted)
        {
            await CatchingUp.ConfigureAwait(false);
            lease.Complete(reached, number);
            (awaited, currentVersion) = (null, reached.Version);
        }

        if (awaited is not null || newest is not var (state, newestNumber))
        {
            return;
        }

#if PLANTED_BUGS
        currentVersion = PlantedBugs.AcceptsOldDefinitions ? state.Version : currentVersion;
#endif
        if (state.Version == currentVersion)
        {
            lease.Complete(state, newestNumber);
        }
        else
        {
            (awaited, CatchingUp) = (newest, WaitCurrentAsync(cancel));
        }
    }

    private async Task WaitCurrentAsync(CancellationToken cancel)
    {
        await peers.WaitCurrent(cancel).ConfigureAwait(false);

        // A full disk could take the rows back.
        Database database = reign.Database;
        await database.WaitDurableAsync(database.AppliedLsn, cancel).ConfigureAwait(false);
    }
}
