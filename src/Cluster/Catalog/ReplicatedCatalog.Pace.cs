using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Cluster;

/// <summary>Opening the voter again in place: after its log failed, and with other limits for its elections.</summary>
public sealed partial class ReplicatedCatalog
{
    private readonly ElectionPace pace;

    private long lastLook;

    /// <summary>How often the limits of this voter's elections are doubled now.</summary>
    internal int ElectionLevel => pace.Level;

    /// <summary>
    /// Makes the limits of elections longer or shorter when the group's state asks for it. The library has them fixed for a voter's life, so the voter is opened
    /// again with others: some 50 ms in which it does not vote. Never while it leads.
    /// </summary>
    private async Task KeepPaceAsync(RaftVoter voting, CancellationToken cancel)
    {
        long now = environment.Time.GetTimestamp();
        TimeSpan elapsed = lastLook == 0 ? TimeSpan.Zero : environment.Time.GetElapsedTime(lastLook, now);
        lastLook = now;
        // a process that was stopped for a while has not seen elections fail in it
        pace.Look(elapsed < KeepInterval * 2 ? elapsed : KeepInterval * 2, voting.Leader is not null, voting.Term);
        if (voting.Members.Length == 1 || voting.IsLeader)
        {
            return;
        }
        if (pace.IsTooShort(options.Timing.Slower(pace.Level)))
        {
            if (!await CanElectAsync(cancel).ConfigureAwait(false))
            {
                pace.Excuse();
                return;
            }
            await ChangePaceAsync(voting, pace.Lengthen, cancel).ConfigureAwait(false);
            log.LogWarning("Raft elections fail although a majority of voters responds: this machine or another is overloaded; {Address} raises its election timeout to {Times} times the default",
                options.Address, 1 << pace.Level);
        }
        else if (pace.IsTooLong && voting.Leader is not null)
        {
            await ChangePaceAsync(voting, pace.Shorten, cancel).ConfigureAwait(false);
            log.LogInformation("the Raft leader is stable: {Address} lowers its election timeout to {Times} times the default", options.Address, 1 << pace.Level);
        }
    }

    /// <summary>True when a majority of the voters answers, however slowly, and counts this one. Otherwise no limit helps.</summary>
    internal async Task<bool> CanElectAsync(CancellationToken cancel)
    {
        if (voter is not { } voting)
        {
            return false;
        }
        List<Task<CatalogDescription?>> asked = [.. voting.Members.Where(member => !member.Equals(voting.Self)).Select(member => DescribeAsync(member.Address, cancel, options.Patience).AsTask())];
        int there = 1;
        while (there <= voting.Members.Length / 2 && asked.Count > 0)
        {
            // whoever is silent is not waited for when there are enough without it
            Task<CatalogDescription?> first = await Task.WhenAny(asked).ConfigureAwait(false);
            asked.Remove(first);
            there += await first.ConfigureAwait(false) is { IsVoter: true } said && said.VoterIds.Contains(voting.Self.Id) ? 1 : 0;
        }
        return there > voting.Members.Length / 2;
    }

    private async Task ChangePaceAsync(RaftVoter voting, Action change, CancellationToken cancel)
    {
        await roleGate.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            if (voter != voting || voting.IsLeader)
            {
                return;
            }
            change();
            await ReopenVoterAsync(voting.Self, cancel).ConfigureAwait(false);
        }
        finally
        {
            roleGate.Release();
        }
    }

    /// <summary>Stops the voter and starts it on the same files, until that works or they have to be given up. The caller holds the gate of roles.</summary>
    private async Task ReopenVoterAsync(RaftEndPoint self, CancellationToken cancel)
    {
        await StopVoterAsync().ConfigureAwait(false);
        string? told = null;
        for (int attempt = 1; voter is null; attempt++)
        {
            try
            {
                await StartVoterAsync(self, isFounder: false, cancel).ConfigureAwait(false);
            }
            catch (Exception again) when (!cancel.IsCancellationRequested)
            {
                // a full disk empties; damaged files stay so, and a voter that never comes back is one that the others count on
                if (attempt >= RestartsMax && OtherAddresses.Any() && WhyUnwritable() is null)
                {
                    log.LogError(again, "the Raft files in {Directory} are unusable: this instance does not vote until the others admit it again", RaftDirectory);
                    GiveUpRaft();
                    return;
                }
                if (told != again.Message)
                {
                    log.LogError("the Raft log of {Address} cannot be opened; trying again every {Pause} s: {Reason}", self, RestartPause.TotalSeconds, told = again.Message);
                }
                await environment.Time.WaitAsync(RestartPause, cancel).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Why nothing can be written beside the voter's files; null when it can. The library tells a full disk from damaged files by texts alone, and files that are
    /// given up for a full disk would be a vote that is lost for nothing.
    /// </summary>
    private string? WhyUnwritable()
    {
        string probe = Path.Combine(options.Directory, "raft.probe");
        try
        {
            try
            {
                using IFile file = environment.Files.Create(probe);
                file.Write(0, new byte[RaftVoter.ChunkBytes * 2]);
                file.Sync();
            }
            finally
            {
                if (environment.Files.FileExists(probe))
                {
                    environment.Files.Delete(probe);
                }
            }
            return null;
        }
        catch (IOException unwritable)
        {
            return unwritable.Message;
        }
    }
}
