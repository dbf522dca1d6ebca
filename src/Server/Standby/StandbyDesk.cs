using System.Globalization;
using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>Answers <c>picodata standby</c>, and reports a standby's state to <c>picodata status</c> and the metrics.</summary>
internal sealed class StandbyDesk
{
    private const string HomeProcedure = ".proc_standby_home", NoteProcedure = ".proc_standby_note";

    private static readonly TimeSpan EnginePatience = TimeSpan.FromSeconds(10);

    private readonly InstanceContext here;
    private readonly Membership member;
    private readonly SqlInRole sql;

    public StandbyDesk(InstanceContext here, Membership member, SqlInRole sql)
    {
        (this.here, this.member, this.sql) = (here, member, sql);
        Note = new HomeNote(here, member, NoteProcedure, _ => Task.FromResult(Describe()));
    }

    public HomeNote Note { get; }

    private StandbyFollower? Follower => sql.Beside as StandbyFollower;

    public void Serve()
    {
        Note.Serve();
        here.Services.Add(HomeProcedure, ObeyAsync);
        here.Services.Add(StandbyOrder.Procedure, (arguments, cancel) =>
            member.SelfIfKnown is not null && member.HomePrimaryAddress() is { } home
                ? here.Network.CallAsync(home, HomeProcedure, arguments, cancel)
                : ObeyAsync(arguments, cancel));
    }

    public void Measure(Scrape scrape)
    {
        if (Follower?.State is { } state)
        {
            scrape.Set("pico_standby_lsn", state.Position.Place.Lsn);
            scrape.Set("pico_standby_lag_seconds", LagOf(state));
            scrape.Set("pico_standby_delay_seconds", here.Config.Standby.Delay.TotalSeconds);
        }
    }

    private static PeerException Refused(string reason) => new(PeerFailure.Refused, reason);

    private double LagOf(StandbyState state) =>
        Math.Max(0, (here.Time.GetUtcNow() - new[] { state.CurrentUntil, state.Position.Time }.Max()).TotalSeconds);

    private string Describe()
    {
        if (Follower?.State is not { } state)
        {
            return sql.Writes && here.Config.Standby.Archives.Count > 0
                ? "\n NOT A STANDBY: this cluster accepts writes; remove `instance.standby.archive` from its configuration\n"
                : "";
        }

        string delay = here.Config.Standby.Delay.TotalSeconds is > 0 and var seconds ? $", with a delay of {seconds} s" : "";
        string stop = state.Position.IsPaused ? " PAUSED: `picodata standby resume` continues\n"
            : state.Problem is not null ? $" STALLED: {state.Problem}\n" : "";
        stop += member.Model.Rebalances ? " Buckets move after the promotion\n" : "";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"\n STANDBY of cluster {state.Position.Cluster:D}: at {state.Position}, {LagOf(state):F1} s behind{delay}\n{stop}");
    }

    private async ValueTask<ReadOnlyMemory<byte>> ObeyAsync(ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        const string NoPrimary = "the home replicaset has no primary right now; run the command again";
        StandbyOrder order = JsonMessage.Decode<StandbyOrder>(arguments);
        StandbyFollower follower = Follower ?? throw Refused(sql.Writes ? "this cluster is not a standby: it accepts writes" : NoPrimary);
        try
        {
            bool wasPaused = follower.State.Position.IsPaused;
            StandbyAnswer answer = await follower.ObeyAsync(order);
            if (follower.HasEnded || answer.Position.IsPaused != wasPaused || (answer.IsDone && wasPaused))
            {
                Audit(follower.HasEnded ? "promoted" : answer.Position.IsPaused ? "paused" : "resumed", answer);
            }

            return JsonMessage.Encode(answer);
        }
        catch (Exception failure) when (failure is not PeerException)
        {
            throw Refused(failure is OperationCanceledException ? NoPrimary : failure.Message);
        }
        finally
        {
            await (follower.HasEnded && Follower == follower ? ReopenAsync() : Task.CompletedTask);
        }
    }

    /// <summary>The next engine writes, because it finds no position of a standby.</summary>
    private async Task ReopenAsync()
    {
        await sql.CloseAsync("the standby cluster was promoted");
        here.Changes.Beat();
        await here.UntilAsync(() => sql.IsOpen, EnginePatience, here.Ending);
    }

    private void Audit(string done, StandbyAnswer answer) => here.Audit.Tell(
        new AuditEvent("change_standby", AuditSeverity.High, InstanceAudit.Admin, $"the standby was {done} at {answer.Position}")
        {
            Fields = [("state", done), ("source_uuid", answer.Position.Cluster.ToString("D")), ("left_out", answer.LeftOut ?? "")],
        });
}
