namespace Picodata.Harness.Administrators;

/// <summary>One thing that an administrator does; its text is a sentence.</summary>
public abstract record Step
{
    /// <summary>False: it makes no sense at the moment, and is passed over.</summary>
    public abstract bool Fits(Administrator who);

    public abstract Task DoAsync(Administrator who);

    public sealed override string ToString() => Text;

    protected abstract string Text { get; }
}

public sealed record Run(string Directory) : Step
{
    protected override string Text => $"run {Directory}";

    public override bool Fits(Administrator who) => !who.Runs(Directory) && who.Exists(Directory);

    public override Task DoAsync(Administrator who) => who.StartAsync(Directory);
}

/// <summary>With SIGTERM, or with kill -9.</summary>
public sealed record End(string Directory, bool IsKill) : Step
{
    protected override string Text => $"{(IsKill ? "kill" : "stop")} {Directory}";

    public override bool Fits(Administrator who) => who.Runs(Directory);

    public override Task DoAsync(Administrator who) => who.EndAsync(Directory, IsKill);
}

/// <summary>The whole cluster, one instance after the other.</summary>
public sealed record EndAll(bool IsKill) : Step
{
    protected override string Text => $"{(IsKill ? "kill" : "stop")} all instances";

    public override bool Fits(Administrator who) => who.Existing.Any(who.Runs);

    public override async Task DoAsync(Administrator who)
    {
        foreach (string directory in who.Existing.Where(who.Runs))
        {
            await who.EndAsync(directory, IsKill);
        }
    }
}

public sealed record Write(string Directory, int Count) : Step
{
    protected override string Text => $"write {Count} rows through {Directory}";

    public override bool Fits(Administrator who) => who.Serves(Directory);

    public override Task DoAsync(Administrator who) => who.WriteAsync(Directory, Count);
}

public sealed record Checkpoint(string Directory) : Step
{
    protected override string Text => $"checkpoint {Directory}";

    public override bool Fits(Administrator who) => who.Serves(Directory);

    public override Task DoAsync(Administrator who) => who.Machines.CheckpointAsync(Directory);
}

/// <param name="Clears">The target is removed before.</param>
public sealed record Copy(string From, string To, CopyTool Tool, bool Clears) : Step
{
    protected override string Text => $"{(Clears ? $"remove {To}, and " : "")}copy {From} to {To} with {Name(Tool)}";

    public override bool Fits(Administrator who) => From != To && who.Exists(From) && !who.Runs(To) && (!Clears || who.Exists(To));

    public override Task DoAsync(Administrator who) => who.CopyAsync(From, To, Tool, Clears);

    private static string Name(CopyTool tool) => tool switch
    {
        CopyTool.Cp => "cp -r",
        CopyTool.Rsync => "rsync -r",
        CopyTool.RsyncDelete => "rsync -a --delete",
        CopyTool.Tar => "tar",
        _ => "a slow rsync -r",
    };
}

public sealed record DeleteLogs(string Directory, LogChoice Which) : Step
{
    protected override string Text => $"delete {(Which == LogChoice.All ? "all logs" : $"the {Which.ToString().ToLowerInvariant()} log")} in {Directory}";

    public override bool Fits(Administrator who) => who.Exists(Directory) && !who.Runs(Directory);

    public override async Task DoAsync(Administrator who)
    {
        await who.Machines.DeleteLogsAsync(Directory, Which);
        who.Expected.Spoil(Directory, "logs were deleted");
    }
}

/// <summary>All instances end, and each directory is put on a new disk under its old name.</summary>
public sealed record MoveAll(bool IsKill, CopyTool Tool) : Step
{
    private const string OnTheWay = "moving";

    protected override string Text => $"{(IsKill ? "kill" : "stop")} all instances, and copy each to a new disk with {Tool}";

    public override bool Fits(Administrator who) => true;

    public override async Task DoAsync(Administrator who)
    {
        await new EndAll(IsKill).DoAsync(who);
        foreach (string directory in who.Existing)
        {
            await who.CopyAsync(directory, OnTheWay, CopyTool.Cp, clears: false);
            await who.CopyAsync(OnTheWay, directory, Tool, clears: true);
            await who.RemoveAsync(OnTheWay);
        }
    }
}
