namespace Picodata.Server;

/// <summary>Damages the log of a running instance, lets it repair itself, and proves the repair by a start after kill -9.</summary>
internal sealed class RepairAct(DemoStage stage, TransferLoad load)
{
    /// <summary>Kills the instance, and returns a new process with the given options in its directory.</summary>
    public async Task<DemoInstance> RunAsync(DemoInstance instance, string[] options, CancellationToken cancel)
    {
        FileInfo log = new DirectoryInfo(instance.Directory).GetFiles("*.xlog").MaxBy(file => file.Length)!;
        await using (var file = new FileStream(log.FullName, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            file.Position = file.Length / 2;
            await file.WriteAsync(new byte[512], cancel);
        }

        var reach = new PeerReach([instance.IprotoAddress], new PeerProof(""), TimeSpan.FromSeconds(20));
        ScrubReport[] reports = await stage.StepAsync(
            $"clear a sector of {log.Name} while the instance runs, and scrub", () => new ScrubClient(reach).RunAsync(_ => { }, cancel));
        instance.Kill();
        DemoInstance again = await stage.StepAsync(
            "kill -9, and start from the repaired files", () => DemoInstance.StartAsync(instance.Directory, cancel, options));
        try
        {
            IReadOnlyList<string> problems = await TransferLoad.CheckAsync(again, load.AcknowledgedNow(), cancel);
            stage.Judge(
                "P1: a damaged log is found and replaced from memory", load.Acknowledged,
                reports[0].Results.Any(result => result.LastRepair is not null) ? problems : ["no repair was reported", .. problems],
                $"all {load.Acknowledged:N0} acknowledged transfers are there");
            return again;
        }
        catch
        {
            again.Dispose();
            throw;
        }
    }
}
