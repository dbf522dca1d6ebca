using System.Data;
using Microsoft.Extensions.Logging;
using Picodata.Plugins;

namespace Picodata.PluginHost;

/// <summary>The SQL sessions of one service. Disposing of it ends them all, also those in use. Thread-safe.</summary>
internal sealed class SessionPool(IPluginInstance instance, string application) : IDatabase, IDisposable
{
    /// <summary>Sessions count towards <c>max_connections</c>.</summary>
    private const int MostInUse = 32, MostIdle = 4;

    private readonly SemaphoreSlim room = new(MostInUse);
    private readonly Stack<LocalSession> idle = [];
    private readonly HashSet<LocalSession> all = [];
    private bool isDisposed;

    public async Task<IReadOnlyList<SqlResult>> RunAsync(IReadOnlyList<SqlCommand> commands, CancellationToken cancellationToken = default)
    {
        LocalSession session = await RentAsync(cancellationToken);
        try
        {
            List<SqlResult> results = await session.RunAsync(commands, mayCommit: true, cancellationToken);
            return session.IsInTransaction
                ? throw new InvalidOperationException("the statements left a transaction open, and were rolled back: use BeginTransaction")
                : results;
        }
        finally
        {
            Return(session);
        }
    }

    public ISqlTransaction BeginTransaction(IsolationLevel isolation = IsolationLevel.ReadCommitted, bool readOnly = false)
    {
        string level = isolation switch
        {
            IsolationLevel.Serializable => "SERIALIZABLE",
            IsolationLevel.RepeatableRead or IsolationLevel.Snapshot => "REPEATABLE READ",
            IsolationLevel.ReadCommitted or IsolationLevel.ReadUncommitted or IsolationLevel.Unspecified => "READ COMMITTED",
            _ => throw new ArgumentOutOfRangeException(nameof(isolation)),
        };
        return new PooledTransaction(this, new SqlCommand($"BEGIN ISOLATION LEVEL {level}{(readOnly ? " READ ONLY" : "")}", []));
    }

    public async Task<LocalSession> RentAsync(CancellationToken cancel)
    {
        await room.WaitAsync(cancel);
        try
        {
            return TakeIdle() ?? Adopt(await LocalSession.OpenAsync(instance, application, cancel));
        }
        catch
        {
            room.Release();
            throw;
        }
    }

    public void Return(LocalSession session)
    {
        lock (all)
        {
            if (idle.Count < MostIdle && !session.IsInTransaction)
            {
                idle.Push(session);
            }
            else
            {
                Close(session);
            }
        }

        room.Release();
    }

    /// <summary>Takes back the session of a transaction that nothing refers to any more.</summary>
    public void Reclaim(LocalSession session)
    {
        instance.Loggers.CreateLogger("Plugins").LogWarning(
            "{Service} has not disposed of a transaction, which is now rolled back: begin it with `await using`", application);
        Return(session);
    }

    public void Dispose()
    {
        lock (all)
        {
            isDisposed = true;
            Array.ForEach([.. all], Close);
        }
    }

    private LocalSession? TakeIdle()
    {
        lock (all)
        {
            ObjectDisposedException.ThrowIf(isDisposed, typeof(IDatabase));
            while (idle.TryPop(out LocalSession? session))
            {
                if (session.IsUsable)
                {
                    return session;
                }

                Close(session);
            }

            return null;
        }
    }

    private LocalSession Adopt(LocalSession session)
    {
        lock (all)
        {
            if (isDisposed)
            {
                session.Dispose();
                throw new ObjectDisposedException(nameof(IDatabase));
            }

            all.Add(session);
            return session;
        }
    }

    private void Close(LocalSession session)
    {
        all.Remove(session);
        session.Dispose();
    }
}
