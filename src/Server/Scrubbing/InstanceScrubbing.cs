using Picodata.Cluster;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>Asks for the results of scrubbing.</summary>
/// <param name="Starts">Requests all checks first.</param>
/// <param name="Patience">How long to wait for each instance.</param>
internal sealed record ScrubQuestion(bool Starts, TimeSpan Patience);

/// <param name="IsPending">A requested check has not ended.</param>
/// <param name="Silence">Why the instance gave no results.</param>
internal sealed record ScrubReport(string Instance, ScrubResult[] Results, bool IsPending = false, string? Silence = null);

/// <summary>Runs the checks of an instance, and answers <c>picodata scrub</c> and <c>picodata status</c>.</summary>
internal sealed class InstanceScrubbing
{
    /// <summary>Takes a <see cref="ScrubQuestion"/>, and gives a <see cref="ScrubReport"/> for each member of the cluster.</summary>
    public const string Procedure = ".proc_scrub_cluster";

    private const string OwnProcedure = ".proc_scrub";

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1), CopyEvery = TimeSpan.FromHours(1);

    private readonly InstanceContext here;
    private readonly Membership member;
    private readonly ReplicasCheck replicas;
    private readonly ScrubJob[] jobs;

    public InstanceScrubbing(InstanceContext here, Membership member, InstanceRows rows, SqlInRole sql, InstanceBackups backups)
    {
        (this.here, this.member, replicas) = (here, member, new ReplicasCheck(here, member, rows));
        long Rate() => sql.Parameter("scrub_rate")?.AsInt ?? throw new IOException("the instance has not opened its rows");
        ScrubJob Job(IScrubCheck check, string interval) =>
            new(check, () => TimeSpan.FromSeconds(sql.Parameter(interval)?.AsInt ?? 0), here.Scrubs, here.Time);
        var copies = new ScrubJob(
            new CopiesCheck(here, member, sql, new Pruning(here, member, backups.Trial)), () => CopyEvery, here.Scrubs, here.Time);
        backups.Made += copies.Request;
        jobs =
        [
            Job(new OwnFilesCheck(here, rows, Rate), "scrub_interval"),
            Job(replicas, "scrub_interval"),
            Job(new BackupsCheck(here, member, sql, Rate), "backup_scrub_interval"),
            Job(new ArchiveCheck(here, member, backups.Archive, Rate), "backup_scrub_interval"),
            copies,
        ];
    }

    public void Serve()
    {
        replicas.Serve();
        here.Services.Add(OwnProcedure, (arguments, _) => new(JsonMessage.Encode(Answer(JsonMessage.Decode<ScrubQuestion>(arguments)))));
        here.Services.Add(Procedure, async (arguments, cancel) =>
        {
            ScrubQuestion question = JsonMessage.Decode<ScrubQuestion>(arguments);
            IEnumerable<InstanceRow> members = member.Model.Instances.Values.Where(row => !row.IsExpelled).OrderBy(row => row.RaftId);
            return JsonMessage.Encode(await Task.WhenAll(members.Select(row => AskAsync(row, question, cancel))));
        });
    }

    /// <summary>The jobs run side by side, so that a repository that hangs does not stop the other checks.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        Task[] running = [.. jobs.Select(_ => Task.CompletedTask)];
        try
        {
            while (true)
            {
                await here.Time.WaitForTickAsync(Tick, cancel);
                for (int i = 0; i < jobs.Length; i++)
                {
                    running[i] = running[i].IsCompleted ? jobs[i].RunIfDueAsync(cancel) : running[i];
                }
            }
        }
        finally
        {
            await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private ScrubReport Answer(ScrubQuestion question)
    {
        if (question.Starts)
        {
            Array.ForEach(jobs, job => job.Request());
        }

        bool isPending = jobs.Any(job => job.IsPending);
        return new ScrubReport(member.Self.Name, here.Scrubs.All, isPending);
    }

    private async Task<ScrubReport> AskAsync(InstanceRow row, ScrubQuestion question, CancellationToken cancel)
    {
        try
        {
            return row.Name == member.Self.Name ? Answer(question)
                : !Sql.MemberVersions.Know([row.PicodataVersion], Sql.ClusterFeature.Scrubbing)
                ? new ScrubReport(row.Name, [], Silence: $"version {row.PicodataVersion} does not scrub")
                : await JsonMessage.CallAsync<ScrubQuestion, ScrubReport>(
                    here.Network, member.Model.AddressOf(row)!, OwnProcedure, question, question.Patience, cancel);
        }
        catch (PeerException silent)
        {
            return new ScrubReport(row.Name, [], Silence: silent.Message);
        }
    }
}
