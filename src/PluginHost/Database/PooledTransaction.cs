using Picodata.Core;
using Picodata.Plugins;

namespace Picodata.PluginHost;

/// <summary>A transaction of a plugin. It rents a session at its first statement, and returns it at its end.</summary>
internal sealed class PooledTransaction(SessionPool pool, SqlCommand begin) : ISqlTransaction
{
    private static readonly SqlCommand[] Commit = [new("COMMIT", [])], Rollback = [new("ROLLBACK", [])];

    private LocalSession? session;
    private bool hasEnded, hasFailed;

    /// <summary>A forgotten transaction would keep its locks and its place in the pool until the service stops.</summary>
    ~PooledTransaction()
    {
        if (session is not null)
        {
            pool.Reclaim(session);
        }
    }

    public async Task<IReadOnlyList<SqlResult>> RunAsync(IReadOnlyList<SqlCommand> commands, CancellationToken cancellationToken = default)
    {
        RequireOpen();
        hasFailed = true;
        bool isFirst = session is null;
        session ??= await pool.RentAsync(cancellationToken);
        List<SqlResult> results = await session.RunAsync(isFirst ? commands.Prepend(begin) : commands, mayCommit: false, cancellationToken);
        results.RemoveRange(0, isFirst ? 1 : 0);
        hasFailed = false;
        hasEnded = !session.IsInTransaction;
        return results;
    }

    public async Task CommitAsync(CancellationToken cancellationToken = default)
    {
        RequireOpen();
        hasEnded = true;
        try
        {
            if (session is not null)
            {
                await (session.IsUsable
                    ? session.RunAsync(Commit, mayCommit: true, cancellationToken)
                    : throw new DatabaseException(SqlStates.ConnectionFailure, "the session has ended before the commit"));
            }
        }
        finally
        {
            await DisposeAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        hasEnded = true;
        GC.SuppressFinalize(this);
        if (Interlocked.Exchange(ref session, null) is not { } own)
        {
            return;
        }

        try
        {
            if (own is { IsInTransaction: true, IsUsable: true })
            {
                await own.RunAsync(Rollback, mayCommit: false, CancellationToken.None);
            }
        }
        catch (DatabaseException)
        {
            // The session is lost, and its transaction with it.
        }
        finally
        {
            pool.Return(own);
        }
    }

    private void RequireOpen()
    {
        ObjectDisposedException.ThrowIf(hasEnded, typeof(ISqlTransaction));
        if (hasFailed)
        {
            throw new DatabaseException(SqlStates.InFailedSqlTransaction, "the transaction has failed: dispose of it, and begin another");
        }
    }
}
