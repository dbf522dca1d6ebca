using Picodata.Core;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Unit.Sharding;

/// <summary>What happens to a call on its way to an owner and back.</summary>
internal enum Fate
{
    Arrives,

    /// <summary>The connection breaks before the owner gets it.</summary>
    IsLost,

    /// <summary>The connection breaks before the answer is back.</summary>
    AnswerIsLost,

    /// <summary>The coordinator gives up, and the owner does it later, unless a fence has ended the branch by then.</summary>
    ComesLate,
}

/// <summary>
/// Owners in this process, each a database, on a way that loses what a test says. As real ones they end a branch whose connection broke, but for prepared ones; a fence ends all, and resolves those.
/// </summary>
internal sealed class TestOwners : IOwners, IAsyncDisposable
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, OwnerReign> owners;
    private readonly Dictionary<string, List<TestBranch>> open;
    private readonly Dictionary<string, SemaphoreSlim> shaking;
    private IDecisions? decisions;
    private Func<bool> isUpgraded = () => true;
    private int reign;

    public TestOwners(IReadOnlyDictionary<string, Database> databases)
    {
        open = databases.Keys.ToDictionary(name => name, _ => new List<TestBranch>());
        shaking = databases.Keys.ToDictionary(name => name, _ => new SemaphoreSlim(1));
        owners = databases.ToDictionary(pair => pair.Key, pair => new OwnerReign(pair.Value, new QuestionsToHome(arguments => AskHomeAsync(pair.Key, arguments)).For(pair.Key, () => isUpgraded())));
    }

    /// <summary>Answers the questions of parts.</summary>
    public Coordinator? Home { get; set; }

    /// <summary>Asked for each call: owner and name of the call.</summary>
    public Func<string, string, Fate> FateOf { get; set; } = (_, _) => Fate.Arrives;

    /// <summary>Awaited before each call.</summary>
    public Func<string, string, Task> Delay { get; set; } = (_, _) => Task.CompletedTask;

    /// <summary>An owner's SQL engine.</summary>
    public Func<string, IFragments?> Fragments { get; set; } = _ => null;

    public List<PreparedPart> PartsAt(string replicaset) => owners[replicaset].Parts.FindAll(_ => true);

    public void Ask(IDecisions decisions, Func<bool> isUpgraded) => (this.decisions, this.isUpgraded) = (decisions, isUpgraded);

    public async ValueTask<ReadOnlyMemory<byte>> CallAsync(string replicaset, ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        await PassAsync(replicaset, "tell");
        return await owners[replicaset].Desk.AnswerAsync(arguments);
    }

    public async ValueTask DisposeAsync()
    {
        // A page that was asked for ahead may still be read. A real owner ends its branches before its database too.
        List<TestBranch> all;
        lock (gate)
        {
            reign++;
            all = [.. open.Values.SelectMany(branches => branches)];
        }
        await Task.WhenAll(all.Select(branch => branch.BreakAsync()));
        foreach (OwnerReign owner in owners.Values)
            await owner.DisposeAsync();
    }

    private async ValueTask<ReadOnlyMemory<byte>> AskHomeAsync(string replicaset, ReadOnlyMemory<byte> arguments)
    {
        await PassAsync(replicaset, "ask");
        return await (Home ?? throw Lost("home")).AnswerPartAsync(arguments);
    }

    private async Task PassAsync(string replicaset, string call)
    {
        await Delay(replicaset, call);
        if (FateOf(replicaset, call) != Fate.Arrives)
            throw Lost(replicaset);
    }

    /// <summary>The way of the next coordinator. From here on owners refuse those before it (S5), also what these have begun to ask.</summary>
    public IOwners ForNextReign()
    {
        int of;
        lock (gate)
            of = ++reign;
        return new Way(this, (replicaset, isolation) => BeginAsync(replicaset, isolation, of), (replicaset, cancel) => FenceAsync(replicaset, of, cancel));
    }

    public ValueTask<IBranch> BeginAsync(string replicaset, IsolationLevel isolation, CancellationToken cancel) => BeginAsync(replicaset, isolation, reign);

    public ValueTask FenceAsync(string replicaset, CancellationToken cancel) => FenceAsync(replicaset, reign, cancel);

    private async ValueTask<IBranch> BeginAsync(string replicaset, IsolationLevel isolation, int of)
    {
        await PassAsync(replicaset, "begin");
        var branch = new TestBranch(this, replicaset, new Branch(owners[replicaset], isolation) { Fragments = () => Fragments(replicaset) });
        lock (gate)
        {
            if (of != reign)
                throw Lost(replicaset);
            open[replicaset].Add(branch);
        }
        return branch;
    }

    private async ValueTask FenceAsync(string replicaset, int of, CancellationToken cancel)
    {
        await PassAsync(replicaset, "fence");
        await shaking[replicaset].WaitAsync(cancel);
        try
        {
            await ShakeAsync(replicaset, of, cancel);
        }
        finally
        {
            shaking[replicaset].Release();
        }
    }

    private async Task ShakeAsync(string replicaset, int of, CancellationToken cancel)
    {
        List<TestBranch> all;
        lock (gate)
        {
            if (of != reign)
                throw Lost(replicaset);
            all = [.. open[replicaset]];
        }
        foreach (TestBranch branch in all)
            await branch.BreakAsync();
        if (isUpgraded())
        {
            await owners[replicaset].Questions.EndOrphansAsync(cancel);
            return;
        }
        foreach (PreparedPart part in PartsAt(replicaset))
            await owners[replicaset].Parts.SettleAsync(part.Id, await decisions!.WasDecidedAsync(part.Id, cancel));
    }

    public static PeerException Lost(string owner) => new(PeerFailure.Unknown, $"the connection to {owner} broke");

    public void Forget(string owner, TestBranch branch)
    {
        lock (gate)
            open[owner].Remove(branch);
    }
}

/// <summary>The owners as one coordinator reaches them.</summary>
internal sealed class Way(TestOwners owners, Func<string, IsolationLevel, ValueTask<IBranch>> begin, Func<string, CancellationToken, ValueTask> fence) : IOwners
{
    public void Ask(IDecisions decisions, Func<bool> isUpgraded) => owners.Ask(decisions, isUpgraded);

    public ValueTask<IBranch> BeginAsync(string replicaset, IsolationLevel isolation, CancellationToken cancel) => begin(replicaset, isolation);

    public ValueTask FenceAsync(string replicaset, CancellationToken cancel) => fence(replicaset, cancel);

    public ValueTask<ReadOnlyMemory<byte>> CallAsync(string replicaset, ReadOnlyMemory<byte> arguments, CancellationToken cancel) => owners.CallAsync(replicaset, arguments, cancel);
}

/// <summary>One branch behind a connection that may break.</summary>
internal sealed class TestBranch(TestOwners owners, string owner, Branch branch) : IBranch
{
    private readonly SemaphoreSlim calling = new(1);
    private readonly CancellationTokenSource ending = new();
    private CancellationTokenSource? statement;
    private bool hasTicket;
    private bool isBroken;
    private bool isEnded;

    public ValueTask BeginStatementAsync(bool opensView, CancellationToken cancel, ReadScope scope = default)
    {
        statement = CancellationTokenSource.CreateLinkedTokenSource(cancel, ending.Token);
        return CallAsync("statement", () => branch.BeginStatementAsync(opensView, statement.Token, scope));
    }

    public ValueTask EndStatementAsync(bool takesBack) => CallAsync("end", () => branch.EndStatementAsync(takesBack));

    public ValueTask<bool> TryBeginStatementAsync(long cut, ReadScope scope, CancellationToken cancel)
    {
        statement = CancellationTokenSource.CreateLinkedTokenSource(cancel, ending.Token);
        return CallAsync("statement", () => branch.TryBeginStatementAsync(cut, scope, statement.Token));
    }

    public ValueTask<HoldAnswer> HoldAsync(long cut, TimeSpan length, CancellationToken cancel) => CallAsync("hold", () => branch.HoldAsync(cut, length, ending.Token));

    public ValueTask<OpenAnswer> OpenCutAsync(OpenOrder order, CancellationToken cancel) => CallAsync("open", () => branch.OpenCutAsync(order, ending.Token));

    public ValueTask<long?> OpenImageAsync(long cut, CancellationToken cancel) => CallAsync("statement", () => branch.OpenImageAsync(cut, cancel));

    public async ValueTask ExportViewAsync(long cut) => await CallAsync("cut", async () =>
    {
        await branch.ExportViewAsync(cut);
        return true;
    });

    public ValueTask<CutPosition> ConfirmCutAsync() => CallAsync("cut", branch.ConfirmCutAsync);

    public ValueTask<ReadOnlyMemory<byte>> MakePartAsync(ReadOnlyMemory<byte> order, CancellationToken stop) => CallAsync("part", () => branch.MakePartAsync(order, stop));

    public ValueTask<LogProgress> ProgressAsync() => CallAsync("progress", branch.ProgressAsync);

    public ValueTask<IReadOnlyList<AdoptedStage>> AdoptAsync(Guid block, int statements, IReadOnlyList<int> savepoints) =>
        CallAsync("adopt", () => branch.AdoptAsync(block, statements, savepoints));

    public ValueTask ConfirmAdoptionAsync() => CallAsync("adopt", branch.ConfirmAdoptionAsync);

    public ValueTask JoinAsync(Guid block, int statements) => CallAsync("join", () => branch.JoinAsync(block, statements));

    public ValueTask<bool> KeepAsync(IReadOnlyList<SpreadTable> tables) => CallAsync("keep", () => branch.KeepAsync(tables));

    public ValueTask TakeBackAsync() => CallAsync("take back", branch.TakeBackAsync);

    public ValueTask SuspendAsync() => CallAsync("suspend", branch.SuspendAsync);

    public ValueTask ResumeAsync() => CallAsync("resume", branch.ResumeAsync);

    public ValueTask<ReadOnlyMemory<byte>> GetAsync(uint spaceId, uint indexId, ReadOnlyMemory<byte> key, bool isLatest) => CallAsync("get", () => branch.GetAsync(spaceId, indexId, key, isLatest));

    public ValueTask<BranchRows> ScanAsync(uint spaceId, uint indexId, KeyRange range, bool descending) => CallAsync("scan", () => branch.ScanAsync(spaceId, indexId, range, descending));

    public ValueTask<BranchRows> FindAsync(SpreadTable table, IReadOnlyList<int> buckets) => CallAsync("scan", () => branch.FindAsync(table, buckets));

    public ValueTask<BranchRows> TakeAsync(uint spaceId, ReadOnlyMemory<byte> primaryKeys) =>
        CallAsync(primaryKeys.IsEmpty ? "confirm" : "write", () => branch.TakeAsync(spaceId, primaryKeys));

    public ValueTask<BranchSample> SampleAsync(uint spaceId, int count) => CallAsync("sample", () => branch.SampleAsync(spaceId, count));

    public ValueTask<BranchRows> WritesAsync() => CallAsync("scan", branch.WritesAsync);

    public ValueTask<BranchRows> RunAsync(ReadOnlyMemory<byte> fragment, CancellationToken stop) => CallAsync("run", () => branch.RunAsync(fragment, stop));

    public ValueTask<BranchRows> ContinueAsync(int scan, CancellationToken stop) => CallAsync("continue", () => branch.ContinueAsync(scan, stop));

    public ValueTask EndScanAsync(int scan) => CallAsync("end", () => branch.EndScanAsync(scan));

    public ValueTask<BranchAnswer> LockAsync(uint spaceId, ReadOnlyMemory<byte> primaryKey, bool asFound, RowLockMode mode) =>
        CallAsync("lock", () => branch.LockAsync(spaceId, primaryKey, asFound, OnTheWire(mode)));

    public ValueTask<BranchAnswer> LockAllAsync(uint spaceId, ReadOnlyMemory<byte> primaryKeys, RowLockMode mode, LockPurpose purpose) =>
        CallAsync("lock", () => branch.LockAllAsync(spaceId, primaryKeys, OnTheWire(mode), hasTicket ? purpose : LockPurpose.Found));

    public ValueTask<BranchAnswer> UpsertAllAsync(uint spaceId, ReadOnlyMemory<byte> tuples, UpsertRule rule) =>
        CallAsync("upsert", () => branch.UpsertAllAsync(spaceId, tuples, rule));

    public ValueTask UseTicketAsync(long ticket, bool seizes)
    {
        hasTicket = true;
        return CallAsync("ticket", () => branch.UseTicketAsync(ticket, seizes));
    }

    public ValueTask<BranchAnswer> AwaitLockAsync(RowLockRequest request, TimeSpan limit, CancellationToken stop) =>
        CallAsync("await", () => branch.AwaitLockAsync(request, limit, stop));

    public ValueTask StopWaitingAsync() => CallAsync("stop", branch.StopWaitingAsync);

    public ValueTask TrimBatchAsync(int rows) => CallAsync("trim", () => branch.TrimBatchAsync(rows));

    public ValueTask<BranchRows> RowLocksAsync() => CallAsync("locks", branch.RowLocksAsync);

    public ValueTask<BranchAnswer> WriteAsync(BranchWrite write, uint spaceId, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> tuple) => CallAsync("write", () => branch.WriteAsync(write, spaceId, key, tuple));

    public ValueTask<BranchAnswer> WriteAllAsync(BranchWrite write, uint spaceId, ReadOnlyMemory<byte> rows) =>
        CallAsync(write == BranchWrite.Insert ? "inserts" : "writes", () => branch.WriteAllAsync(write, spaceId, rows));

    public ValueTask<int> SavepointAsync() => CallAsync("savepoint", branch.SavepointAsync);

    public ValueTask RollbackToAsync(int savepoint, long ticket) => CallAsync("savepoint", () => branch.RollbackToAsync(savepoint, ticket));

    public ValueTask CertifyAsync() => CallAsync("certify", branch.CertifyAsync);

    public ValueTask<Task> CommitAsync() => CallAsync("commit", branch.CommitAsync);

    public ValueTask TryDefinitionAsync(ReadOnlyMemory<byte> description) => CallAsync("try", () => branch.TryDefinitionAsync(description));

    public ValueTask DraftIndexAsync(ReadOnlyMemory<byte> indexRow) => CallAsync("draft", () => branch.DraftIndexAsync(indexRow));

    public ValueTask<ReadOnlyMemory<byte>> LookUpAsync(uint spaceId, uint indexId, ReadOnlyMemory<byte> keys) =>
        CallAsync("look up", () => branch.LookUpAsync(spaceId, indexId, keys));

    public ValueTask<int> FindMissingAsync(uint spaceId, uint indexId, ReadOnlyMemory<byte> keys) =>
        CallAsync("missing", () => branch.FindMissingAsync(spaceId, indexId, keys));

    public ValueTask PrepareAsync(PartPromise promise) => CallAsync("prepare", () => branch.PrepareAsync(promise));

    public ValueTask<Task> CommitPreparedAsync() => CallAsync("apply", branch.CommitPreparedAsync);

    public ValueTask RollbackAsync() => CallAsync("rollback", branch.RollbackAsync);

    public ValueTask DisposeAsync() => new(BreakAsync());

    /// <summary>
    /// The connection ends, and with it the branch, if it is not prepared: no call has any effect from here on. One that runs is ended, as an owner does it: it may wait for the lock of a branch that is
    /// to end behind this one.
    /// </summary>
    public async Task BreakAsync()
    {
        await ending.CancelAsync();
        await calling.WaitAsync();
        isBroken = isEnded = true;
        await branch.DisposeAsync();
        calling.Release();
        owners.Forget(owner, this);
    }

    private RowLockMode OnTheWire(RowLockMode mode) => hasTicket ? mode : RowLockMode.NoKeyUpdate;

    private async ValueTask CallAsync(string name, Func<ValueTask> call) => await CallAsync(name, async () =>
    {
        await call();
        return true;
    });

    private async ValueTask<T> CallAsync<T>(string name, Func<ValueTask<T>> call)
    {
        await owners.Delay(owner, name);
        Fate fate = owners.FateOf(owner, name);
        await calling.WaitAsync();
        try
        {
            if (isBroken)
                throw TestOwners.Lost(owner);
            isBroken = fate != Fate.Arrives;
            if (fate == Fate.ComesLate)
                _ = CallLateAsync(name, call);
            if (fate is Fate.IsLost or Fate.ComesLate)
                throw TestOwners.Lost(owner);
            T answer = await call();
            return isBroken ? throw TestOwners.Lost(owner) : answer;
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            throw TestOwners.Lost(owner);
        }
        finally
        {
            calling.Release();
        }
    }

    private async Task CallLateAsync<T>(string name, Func<ValueTask<T>> call)
    {
        await Task.Yield();
        await owners.Delay(owner, "late " + name);
        await calling.WaitAsync();
        try
        {
            if (!isEnded)
                await call();
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // it came too late
        }
        finally
        {
            calling.Release();
        }
    }
}
