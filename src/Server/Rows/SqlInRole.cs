using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.PgWire;
using Picodata.Replication;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>A SQL engine, and what is there as long as it is: disposed of behind its sessions.</summary>
internal sealed record EngineInRole(SqlEngine Sql, IAsyncDisposable? Beside = null) : IAsyncDisposable
{
    public bool OnlyReads { get; init; }

    public async ValueTask DisposeAsync()
    {
        await Sql.DisposeAsync();
        await (Beside?.DisposeAsync() ?? ValueTask.CompletedTask);
    }
}

/// <summary>
/// Runs the SQL engine that fits the instance's role: a primary's writes, a replica's only reads. Thread-safe.
///
/// 1. Sessions of a deposed primary are ended before anything else happens to its data.
/// 2. A promotion waits for no client: sessions that only read are told to end, and go while the new engine begins.
/// 3. Following and closing come one after the other, and the role is read in between: no engine begins on data that are being given up. Who closes waits for no engine that is
///    still being opened.
/// 4. A deposed primary leads again only when its old engine has ended. That engine's memory lacks what the other primary has done.
/// 5. An engine is shown only while it accepts sessions. Connections wait until it is shown, and would be refused if they came earlier.
/// </summary>
/// <param name="open">Opens an engine on the present database; true: one that only reads.</param>
internal sealed class SqlInRole(SwitchedEngine sessions, Func<bool, CancellationToken, Task<EngineInRole>> open, ILogger log)
{
    private readonly SemaphoreSlim turn = new(1, 1);
    private volatile CancellationTokenSource? opening;
    private int closers;
    private volatile EngineInRole? engine;

    /// <summary>The engine that is told of changes of the catalog. That begins before it is shown.</summary>
    private volatile SqlEngine? refreshed;
    private Task leaving = Task.CompletedTask;

    /// <summary>Not null from the opening of a primary's engine until its end.</summary>
    private volatile TaskCompletionSource? primary;

    /// <summary>Doors whose sessions end with the engine; added when they are made.</summary>
    public ConcurrentBag<PgConnectionService> Doors { get; } = [];

    /// <summary>Is called with each new engine, before it gets sessions.</summary>
    public Action<SqlEngine>? Opened { get; set; }

    /// <summary>Sessions of a primary run here.</summary>
    public bool IsOpen => engine is { OnlyReads: false };

    /// <summary>Sessions that write run here: this is the home's primary, and the cluster is not a standby.</summary>
    public bool Writes => Beside is Coordination;

    /// <summary>Sessions of a replica run here, and no others.</summary>
    public bool IsStandby => engine is { OnlyReads: true };

    /// <summary>Runs parts of statements that another instance coordinates; null while there is no engine.</summary>
    public IFragments? Fragments => engine?.Sql;

    /// <summary>Rows that wait for other replicasets; null while there is no engine.</summary>
    public Outboxes? Outboxes => engine?.Sql.Outboxes;

    /// <summary>Sessions for direct statements; null while there is no engine.</summary>
    public DirectSessions? Direct => engine?.Sql.Direct;

    /// <summary>Null unless <see cref="Writes"/>.</summary>
    public DirectNotifications? Notifications => engine is { Beside: Coordination } home ? home.Sql.Direct.Notifications : null;

    /// <summary>What is there as long as the engine is; null when there is none.</summary>
    public IAsyncDisposable? Beside => engine?.Beside;

    /// <summary>The value of a parameter of ALTER SYSTEM; null while there is no engine.</summary>
    public Datum? Parameter(string name) => engine?.Sql.Parameter(name);

    /// <summary>Counts an answer to a log-in's question; null where that is not done: sessions of a primary do not run here.</summary>
    public LoginVerdict? Judge(string user, bool isRight, bool isHttp) => IsOpen ? engine?.Sql.Judge(user, isRight, isHttp) : null;

    /// <summary>For <c>picodata status</c>: users whose stored password is enough to log in with; empty when there are none or no engine.</summary>
    public string DescribeOldPasswords() => engine?.Sql.UsersWithMd5 is { Count: > 0 } names
        ? $"\n MD5 PASSWORDS: {string.Join(", ", names)}: anyone with a copy of a backup can log in as these users with the stored hashes. Set new passwords, which are stored more securely: ALTER USER ... WITH PASSWORD '...'\n"
        : "";

    /// <summary>Brings the engine in line with the role. When opening fails there is none, and the next call tries again.</summary>
    public async Task FollowAsync(Func<ReplicationRole> role, CancellationToken cancel)
    {
        await turn.WaitAsync(cancel);
        try
        {
            await FollowAsync(role(), cancel);
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>When it ends, no session touches the database any more.</summary>
    /// <param name="last">Done before any engine can begin again.</param>
    public async Task CloseAsync(string reason, Action? last = null)
    {
        Interlocked.Increment(ref closers);
        GiveUpOpening();
        await turn.WaitAsync();
        try
        {
            await Task.WhenAll(leaving, EndAsync(reason));
            last?.Invoke();
        }
        finally
        {
            Interlocked.Decrement(ref closers);
            turn.Release();
        }
    }

    /// <summary>Rule 4. The role must not be primary during this wait.</summary>
    public Task WaitForPrimaryToEndAsync(CancellationToken cancel)
    {
        if (primary is not { } ended)
        {
            return Task.CompletedTask;
        }

        GiveUpOpening();
        return ended.Task.WaitAsync(cancel);
    }

    /// <summary>Runs brief work on the engine, which does not close meanwhile. Does nothing while there is none.</summary>
    public async Task UseAsync(Action<SqlEngine> work, CancellationToken cancel)
    {
        await turn.WaitAsync(cancel);
        try
        {
            if (engine is { } open)
            {
                work(open.Sql);
            }
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>Somebody else than a session has changed the catalog.</summary>
    public void Refresh() => refreshed?.Refresh();

    private async Task FollowAsync(ReplicationRole role, CancellationToken cancel)
    {
        bool isPrimary = role == ReplicationRole.Primary;
        if (isPrimary && IsStandby)
        {
            leaving = Task.WhenAll(leaving, EndAsync("the instance is primary now"));
        }
        else if (!isPrimary && IsOpen)
        {
            await Task.WhenAll(leaving, EndAsync("the primary that ran this session has stepped down; connect again"));
        }

        if (engine is not null || !(isPrimary || role == ReplicationRole.Following))
        {
            return;
        }

        await OpenAsync(onlyReads: !isPrimary, cancel);
    }

    private async Task OpenAsync(bool onlyReads, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        opening = limit;
        primary = onlyReads ? null : new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            if (Volatile.Read(ref closers) == 0)
            {
                await ShowAsync(await open(onlyReads, limit.Token) with { OnlyReads = onlyReads });
            }
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // given up: the data go
        }
        catch (Exception problem) when (problem is DbException or IOException)
        {
            log.LogWarning("sessions cannot run here yet: {Reason}", problem.Message);
        }
        finally
        {
            opening = null;
            if (engine is null)
            {
                NotePrimaryEnded();
            }
        }
    }

    private async Task ShowAsync(EngineInRole opened)
    {
        try
        {
            refreshed = opened.Sql;
            Refresh(); // A call while the engine opened had no effect.
            Opened?.Invoke(opened.Sql);
        }
        catch
        {
            refreshed = null;
            await opened.DisposeAsync();
            throw;
        }

        sessions.Serve(opened.Sql, isReplica: opened.OnlyReads);
        engine = opened;
    }

    private void GiveUpOpening()
    {
        try
        {
            opening?.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // it has ended by itself
        }
    }

    private async Task EndAsync(string reason)
    {
        if (engine is not { } closing)
        {
            return;
        }

        (engine, refreshed) = (null, null);
        sessions.Stop();
        await Task.WhenAll(Doors.Select(door => door.EndSessionsAsync(reason)));
        await closing.DisposeAsync();
        if (!closing.OnlyReads)
        {
            NotePrimaryEnded();
        }
    }

    private void NotePrimaryEnded() => Interlocked.Exchange(ref primary, null)?.SetResult();
}
