using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Parsing;

namespace Picodata.PluginHost;

/// <summary>The home primary's part: it runs one statement about plugins at a time, and answers the other instances. Thread-safe.</summary>
internal sealed class PluginCoordinator(IPluginInstance instance, IPluginCluster cluster, PluginLoader loader)
{
    private static readonly StepAnswer NotHome = new() { Error = "it is not the home's primary" };

    private readonly SemaphoreSlim turn = new(1, 1);
    private volatile ClusterSteps? running;

    public async Task<IReadOnlyList<string>> RunAsync(PluginStatement statement, PluginStore store, CancellationToken cancel)
    {
        await turn.WaitAsync(cancel);
        try
        {
            ClusterSteps steps = running = new ClusterSteps(cluster, new PluginId(statement.Name, statement.Version), store.CallbackLimit);
            await Detached.Run(() => new PluginOperation(statement, store, steps, loader, instance, cancel).RunAsync());
            return steps.Warnings;
        }
        catch (Exception failed) when (failed is DbException or OperationCanceledException)
        {
            // A validator's message may quote a secret value, so the event has only the code.
            instance.Audit.Tell(new AuditEvent("plugin_statement_failed", AuditSeverity.Medium, "admin", $"{statement.Tag} failed")
            {
                Fields =
                [
                    ("name", statement.Name), ("version", statement.Version),
                    ("error", (failed as DbException)?.SqlState ?? SqlStates.QueryCanceled),
                ],
            });
            throw;
        }
        finally
        {
            running = null;
            turn.Release();
        }
    }

    /// <summary>
    /// The statement is read before the generation, so the answer includes the commit of any statement that it does not name.
    /// </summary>
    public async Task<StepAnswer> TellStatusAsync(CancellationToken cancel)
    {
        Guid operation = running?.Operation ?? Guid.Empty;
        return await instance.UseStoreAsync(
            store => store.IsOfStandbyCluster ? new StepAnswer { IsStandbyCluster = true }
                : store.IsWritable ? new StepAnswer { Operation = operation, Generation = store.Read().Generation }
                : NotHome,
            cancel) ?? NotHome;
    }

    public async Task<StepAnswer> TakeRoutesAsync(Step step, CancellationToken cancel) => await instance.UseStoreAsync(
        store =>
        {
            try
            {
                store.TryChangeRoutes(state => PluginRules.Routes(state, step.Instance!, step.Routes, cluster.Members));
                return StepAnswer.Done;
            }
            catch (DbException refused)
            {
                return new StepAnswer { Error = refused.Message };
            }
        },
        cancel) ?? NotHome;
}
