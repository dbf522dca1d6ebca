using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>A session uses the database until it has closed, so its engine must not close earlier.</summary>
public sealed class ClosingSessionTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task The_engine_waits_for_a_session_that_another_thread_is_closing()
    {
        Action? loading = null;
        IReadOnlyList<TableTier> Tiers(SqlEngineOptions options)
        {
            Interlocked.Exchange(ref loading, null)?.Invoke();
            return [new TableTier(options.Tier, options.BucketCount, IsDefault: true, HasInstances: true)];
        }

        await using SqlBench bench = await SqlBench.OpenAsync(settle: options => options with { Tiers = () => Tiers(options) });
        var client = new SqlClient(bench.Session());
        await client.RunAsync("create table t (id int primary key)");

        // A session that has run DDL looks for its temporary schema when it closes. It is held while it loads the catalog for that.
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var proceed = new TaskCompletionSource();
        loading = () =>
        {
            held.SetResult();
            proceed.Task.Wait(Patience);
        };
        bench.Engine.CatalogChanged();
        Task session = Task.Run(async () => await client.DisposeAsync());
        await held.Task.WaitAsync(Patience);

        Task sessions = bench.Engine.Sessions.CloseAllAsync();
        bool hasWaited = !sessions.IsCompleted;
        proceed.SetResult();
        await Task.WhenAll(session, sessions).WaitAsync(Patience);
        Assert.True(hasWaited);
    }
}
