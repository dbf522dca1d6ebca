namespace Picodata.Harness.Administrators;

/// <summary>A backup that was made, and the rows of its moment.</summary>
public sealed record MadeBackup(string Name, Guid Cluster, Rows Rows);

public sealed record BackUp(string Directory) : Step
{
    protected override string Text => $"back up through {Directory}";

    public override bool Fits(Administrator who) => who.Serves(Directory);

    public override async Task DoAsync(Administrator who)
    {
        Answer made = await who.Machines.BackUpAsync(Directory);
        if (made.Outcome == Outcome.Done)
        {
            who.Expected.BackedUp(Directory, made.Text);
        }
        else if (who.Existing.All(who.Serves))
        {
            throw new Complaint($"all instances serve, and there is no backup: {made.Text}");
        }
    }
}

/// <summary>What a restore is given beside the backup.</summary>
public enum ArchiveChoice
{
    None,
    Mounted,

    /// <summary>The empty folder that is left where the archive is not mounted.</summary>
    NotMounted,
}

/// <summary>Restores the newest backup as a cluster of its own, over whatever is in the directory.</summary>
public sealed record Restore(string Directory, ArchiveChoice Archive) : Step
{
    protected override string Text => $"restore to {Directory}, archive: {Archive}";

    public override bool Fits(Administrator who) => who.Expected.Backup is not null && !who.Runs(Directory);

    public override async Task DoAsync(Administrator who)
    {
        MadeBackup backup = who.Expected.Backup!;
        List<string> orders = await RunAsync(who, "--first");
        bool isWhole = !orders.Contains("--incomplete");
        if (isWhole && Archive == ArchiveChoice.NotMounted)
        {
            throw new Complaint("a restore without its archive has passed for whole");
        }

        Rows newest = who.Expected.Archived(backup.Cluster);
        who.Made(Directory, Archive != ArchiveChoice.Mounted ? backup.Rows : isWhole ? newest : newest with { Sure = backup.Rows.Sure });
    }

    /// <summary>Runs the command, and follows its refusals until it succeeds. Returns the options that it had then.</summary>
    public async Task<List<string>> RunAsync(Administrator who, params string[] first)
    {
        List<string> orders = [.. first];
        string backup = who.Expected.Backup!.Name;
        while (await who.Machines.RestoreAsync(backup, Directory, Archive, orders) is { Outcome: Outcome.Refused } refusal)
        {
            who.Note($"  the restore is refused: {refusal.Text}");
            if (refusal.Text.Contains("before-restore holds the files from before the last restore: remove it", StringComparison.Ordinal))
            {
                who.Refusals.Add("restore: remove what the last one has kept");
                await who.Machines.RemoveAsync($"{Directory}/before-restore");
                continue;
            }

            string order = Array.Find(["--replace", "--incomplete"], flag => !orders.Contains(flag) && refusal.Text.Contains(flag, StringComparison.Ordinal))
                ?? throw new Complaint("the restore is refused, and nobody is told what to do");
            who.Refusals.Add($"restore: {order}");
            orders.Add(order);
        }

        return orders;
    }
}
