using System.Text.RegularExpressions;

namespace Picodata.Harness.Administrators;

/// <summary>
/// Does steps, reads what is said, types what refusals tell to type, and compares what instances show with what may be expected. At the end everything that is there is run.
/// </summary>
public sealed class Administrator(IMachines machines, Random chance)
{
    /// <summary>Refusals of one start that are followed, one after the other.</summary>
    private const int Patience = 12;

    /// <summary>Directories with an instance that runs, and whether it serves.</summary>
    private readonly Dictionary<string, bool> running = [];
    private readonly HashSet<string> existing = [];
    private readonly List<string> diary = [];
    private int rows;

    public IMachines Machines => machines;

    public Expectations Expected { get; } = new();

    /// <summary>What was done and said, a line each.</summary>
    public IReadOnlyList<string> Diary => diary;

    /// <summary>Refusals that were followed by what they tell to do, by names.</summary>
    public List<string> Refusals { get; } = [];

    public IReadOnlyList<string> Existing => [.. existing.Order(StringComparer.Ordinal)];

    public bool Exists(string directory) => existing.Contains(directory);

    public bool Runs(string directory) => running.ContainsKey(directory);

    public bool Serves(string directory) => running.GetValueOrDefault(directory);

    public void Note(string line) => diary.Add(line);

    /// <summary>Does one step if it makes sense now.</summary>
    public async Task<bool> DoAsync(Step step)
    {
        if (!step.Fits(this))
        {
            return false;
        }

        Note($"{step}");
        await step.DoAsync(this);
        return true;
    }

    /// <summary>Runs an instance, following what refusals tell, until it serves or waits for others.</summary>
    public async Task StartAsync(string directory, params string[] orders)
    {
        existing.Add(directory);
        Answer answer = await machines.RunAsync(directory, orders);
        for (int attempt = 1; answer.Outcome == Outcome.Refused; attempt++)
        {
            Note($"  {directory} refuses: {answer.Text}");
            (Remedy remedy, Match said) = Remedy.For(answer.Text, chance) ?? throw new Complaint($"{directory} is refused, and nobody is told what to do");
            if (remedy.IsAboutFiles && Expected.SpoiltBy(directory) is null)
            {
                throw new Complaint($"{directory} is refused ({remedy.Name}), and nobody has spoilt it");
            }

            if (attempt > Patience)
            {
                throw new Complaint($"{directory} is refused after {attempt} remedies still");
            }

            Note($"  remedy: {remedy.Name}");
            Refusals.Add(remedy.Name);
            if (await remedy.FollowAsync(this, directory, said) is not { } next)
            {
                await LookAroundAsync();
                return;
            }

            answer = next;
        }

        running[directory] = answer.Outcome == Outcome.Done;
        await LookAroundAsync();
    }

    public async Task EndAsync(string directory, bool isKill)
    {
        if (!running.Remove(directory))
        {
            return;
        }

        await (isKill ? machines.KillAsync(directory) : machines.StopAsync(directory));
        Expected.Ended(directory);
        await LookAroundAsync();
    }

    public async Task WriteAsync(string directory, int count)
    {
        int first = rows + 1;
        rows += count;
        int done = await machines.WriteAsync(directory, first, count);
        Expected.Wrote(directory, Enumerable.Range(first, count), Enumerable.Range(first, done));
        if (done < count)
        {
            Note($"  {done} of them were acknowledged");
        }
    }

    public async Task CopyAsync(string from, string to, CopyTool tool, bool clears)
    {
        if (clears)
        {
            await RemoveAsync(to);
        }

        bool isMixed = Exists(to) && tool != CopyTool.RsyncDelete;
        Rows begun = Expected.Held(from);
        await machines.CopyAsync(from, to, tool, () => MeanwhileAsync(from));
        existing.Add(to);
        Expected.Copied(from, to, begun, isMixed);
    }

    /// <summary>A restore has filled a directory.</summary>
    public void Made(string directory, Rows restored)
    {
        existing.Add(directory);
        Expected.Restored(directory, restored);
    }

    public async Task RemoveAsync(string directory)
    {
        await machines.RemoveAsync(directory);
        existing.Remove(directory);
        Expected.Removed(directory);
    }

    /// <summary>Runs everything that is there, and writes through each instance that serves: then all must show what their clusters have.</summary>
    public async Task FinishAsync()
    {
        Note("at the end:");
        foreach (string directory in Existing.Where(directory => !Runs(directory)))
        {
            Note($"run {directory}");
            await StartAsync(directory);
        }

        await machines.SettleAsync();
        await LookAroundAsync();
        foreach (string directory in Existing.Where(directory => Runs(directory) && !Serves(directory)))
        {
            await RecoverAsync(directory);
        }

        foreach (string directory in Existing.Where(Serves))
        {
            await WriteAsync(directory, 1);
        }

        await LookAroundAsync();
    }

    /// <summary>Instances that wait may serve by now, and the other way round. All that serve are asked for their rows.</summary>
    public async Task LookAroundAsync()
    {
        Dictionary<string, Content> shown = await LookAtAllAsync();
        if (shown.Values.GroupBy(content => content.Cluster).Any(cluster => !cluster.Any(content => content.HoldsRows)))
        {
            // whoever has their rows began to serve after it was looked at
            shown = await LookAtAllAsync();
        }

        if (Expected.Judge(shown) is { } wrong)
        {
            throw new Complaint(wrong);
        }
    }

    private async Task<Dictionary<string, Content>> LookAtAllAsync()
    {
        var shown = new Dictionary<string, Content>();
        foreach (string directory in running.Keys.Order(StringComparer.Ordinal).ToArray())
        {
            Answer answer = await machines.LookAsync(directory);
            if (answer.Outcome == Outcome.Refused)
            {
                Note($"  {directory} has ended: {answer.Text}");
                running.Remove(directory);
                Expected.Ended(directory);
                continue;
            }

            // an instance that has just lost its majority answers until its lease ends
            Content? content = answer.Outcome == Outcome.Done ? await machines.ReadAsync(directory) : null;
            running[directory] = content is not null;
            if (content is not null)
            {
                shown[directory] = content;
            }
            else
            {
                Expected.Ended(directory);
            }
        }

        return shown;
    }

    private async Task RecoverAsync(string directory)
    {
        if (Serves(directory))
        {
            return;
        }

        Answer plan = await machines.RecoverAsync(directory);
        Note($"  recover, asked at {directory}: {plan.Text}");
        if (plan.Outcome != Outcome.Done && plan.Text.Contains($"LEFT BEHIND at {machines.AddressOf(directory)}:", StringComparison.Ordinal))
        {
            Refusals.Add("left behind: start it again");
            await EndAsync(directory, isKill: false);
            await StartAsync(directory);
            return;
        }

        if (plan.Outcome != Outcome.Done && !Expected.HasAnyRows)
        {
            Refusals.Add("nobody has the rows any more");
            return;
        }

        if (plan.Outcome != Outcome.Done && plan.Text.Contains("start another member first", StringComparison.Ordinal) && Expected.SpoiltBy(directory) is not null)
        {
            // all members that are left have been started; on modelled disks the start itself ends with these words
            Refusals.Add("the catalog is lost: start another member first");
            await EndAsync(directory, isKill: false);
            return;
        }

        if (plan.Outcome != Outcome.Done)
        {
            await StartRowsAsync(directory, plan.Text);
            return;
        }

        Refusals.Add("waits: recover");
        Expected.GoOnWith(running.Keys);
        await LookAroundAsync();
    }

    /// <summary>Nobody that answers has the rows: a copy of them, or a restored backup, is to be started, unless they are served already.</summary>
    private async Task StartRowsAsync(string waiting, string said)
    {
        string? copy = Existing.FirstOrDefault(directory => !Runs(directory) && !Expected.Held(directory).Sure.IsEmpty);
        bool isServed = Existing.Any(Serves);
        bool helps = said.Contains("or a copy of its directory (`picodata run --rescue`)", StringComparison.Ordinal)
            ? copy is not null || isServed
            : said.Contains("from a backup (`picodata restore`)", StringComparison.Ordinal) && copy is null && isServed && Expected.Backup is not null;
        if (!helps)
        {
            throw new Complaint($"{waiting} waits, and recover does not help");
        }

        Refusals.Add("waits for rows: start a copy of them");
        await EndAsync(waiting, isKill: false);
        if (copy is not null)
        {
            Note($"run {copy} --rescue");
            await StartAsync(copy, "--rescue");
        }
    }

    private async Task MeanwhileAsync(string from)
    {
        if (Serves(from) && chance.Next(3) == 0)
        {
            await (chance.Next(4) == 0 ? machines.CheckpointAsync(from) : WriteAsync(from, 1 + chance.Next(3)));
        }
    }
}

/// <summary>Something that must not be.</summary>
public sealed class Complaint(string what) : Exception(what);
