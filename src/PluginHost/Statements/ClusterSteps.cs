using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PluginHost;

/// <summary>Sends the steps of one statement to all online instances, and collects the warnings for its client.</summary>
/// <param name="callbackLimit">The time of one callback.</param>
internal sealed class ClusterSteps(IPluginCluster cluster, PluginId plugin, TimeSpan callbackLimit)
{
    private readonly List<string> warnings = [];

    public Guid Operation { get; } = Guid.NewGuid();

    public IReadOnlyList<string> Warnings
    {
        get
        {
            lock (warnings)
            {
                return [.. warnings.Distinct()];
            }
        }
    }

    /// <summary>A step may wait for rows, load code, start a service, and drain and stop it again.</summary>
    private TimeSpan Limit => (callbackLimit + Callback.Grace) * 6;

    public void Warn(string warning)
    {
        lock (warnings)
        {
            warnings.Add(warning);
        }
    }

    /// <summary>Takes the files from any instance that has them in its share directory. All that have them must have the same.</summary>
    public async Task<PluginPackage> FindPackageAsync(string ownFolder, CancellationToken cancel)
    {
        (string Instance, StepAnswer Answer)[] answers = await AskAllAsync(new Step(StepKind.Describe), cancel);
        ILookup<string, string> holders =
            answers.Where(one => one.Answer.Digest is not null).ToLookup(one => one.Answer.Digest!, one => one.Instance);
        if (holders.Count == 0 && FirstError(answers) is { } error)
        {
            throw new DbException(SqlStates.IoError, $"Failed to install plugin `{plugin}`: {error}");
        }

        if (holders.Count != 1)
        {
            throw holders.Count == 0
                ? new DbException(
                    SqlStates.UndefinedObject,
                    $"Error while discovering manifest for plugin `{Path.Combine(ownFolder, PluginManifest.FileName)}`: no instance has it",
                    hint: "copy the plugin's folder to SHARE_DIR/NAME/VERSION on any one instance")
                : new DbException(
                    SqlStates.ObjectNotInPrerequisiteState, $"Failed to install plugin `{plugin}`: instances have different files",
                    $"{string.Join("; ", holders.Select(same => $"{string.Join(", ", same)}: {same.Key}"))}.",
                    "remove the folders that are wrong; one instance is enough");
        }

        (string holder, StepAnswer fetched) = await AskAsync(holders.Single().First(), new Step(StepKind.Fetch), cancel);
        return fetched is { Package: { } archive } && fetched.Digest == holders.Single().Key
            ? PluginPackage.Unpack(archive, fetched.Digest)
            : throw new DbException(
                SqlStates.IoError, $"Failed to install plugin `{plugin}`: {holder}: {fetched.Error ?? "its files changed or went away"}");
    }

    /// <summary>Starts the services that a state adds. Returns the first failure, or null.</summary>
    public async Task<string?> TryAsync(PluginState next, CancellationToken cancel)
    {
        var step = new Step(StepKind.Try) { Generation = next.Generation, State = next with { Routes = [] } };
        return FirstError(await AskAllAsync(step, cancel));
    }

    /// <summary>Never fails: an instance that misses these steps comes to the same state by itself.</summary>
    /// <param name="switches">Calls of the old version are served until no instance gives it new work.</param>
    public async Task SettleAsync(long generation, bool switches)
    {
        foreach (StepKind kind in switches ? [StepKind.Switch, StepKind.Settle] : (StepKind[])[StepKind.Settle])
        {
            foreach ((string instance, StepAnswer answer) in await AskAllAsync(new Step(kind) { Generation = generation }, default))
            {
                if (answer.Error is { } error)
                {
                    Warn($"instance {instance} will follow later: {error}");
                }
            }
        }
    }

    private static string? FirstError((string Instance, StepAnswer Answer)[] answers) =>
        answers.Where(one => one.Answer.Error is not null)
            .Select(one => $"[instance name:{one.Instance}] {one.Answer.Error}").FirstOrDefault();

    private Task<(string Instance, StepAnswer Answer)[]> AskAllAsync(Step step, CancellationToken cancel) => Task.WhenAll(
        cluster.Members.Where(member => member.IsOnline || member.Name == cluster.Self.Name)
            .Select(one => AskAsync(one.Name, step, cancel)));

    private async Task<(string Instance, StepAnswer Answer)> AskAsync(string instance, Step step, CancellationToken cancel)
    {
        StepAnswer answer;
        try
        {
            answer = await cluster.AskAsync(instance, step with { Operation = Operation, Plugin = plugin }, Limit, cancel);
        }
        catch (PeerException failed)
        {
            answer = failed.Failure == PeerFailure.Unknown
                ? new StepAnswer { Error = $"Timeout: no response ({failed.Message})" }
                : new StepAnswer { Warning = "is not reachable, and will follow when it is back" };
        }

        if (answer.Warning is { } warning)
        {
            Warn($"instance {instance} {warning}");
        }

        return (instance, answer);
    }
}
