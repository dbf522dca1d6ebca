using Picodata.Core;

namespace Picodata.Sql;

/// <summary>How the commit of a transaction with notifications has ended.</summary>
public enum CommitOutcome
{
    Open,
    Durable,
    Failed,
    Unknown,
}

/// <summary>The notifications of one direct transaction.</summary>
/// <param name="Id">Names one attempt to commit it.</param>
public sealed record DirectBatch(Guid Id, uint Database, IReadOnlyList<Notification> Notifications);

/// <summary>Tells the home of the notifications of direct transactions (docs/internals/direct.md#notifications). Thread-safe.</summary>
public interface INotificationCourier
{
    /// <summary>Call this before the commit. After false the transaction must not be committed here. Throws nothing.</summary>
    ValueTask<bool> TryReserveAsync(DirectBatch batch);

    /// <summary>Call this after <see cref="TryReserveAsync"/>, whatever that has returned. Throws nothing.</summary>
    ValueTask SettleAsync(DirectBatch batch, CommitOutcome outcome);
}

/// <summary>Brings together the two calls of an <see cref="INotificationCourier"/> and the commit between them.</summary>
public static class NotifyingCommit
{
    /// <summary>The outcome of a commit that has ended with an error.</summary>
    public static CommitOutcome OutcomeOf(string? sqlState) =>
        sqlState is null or SqlStates.StatementCompletionUnknown or SqlStates.InternalError ? CommitOutcome.Unknown : CommitOutcome.Failed;

    /// <summary>Returns the default value when the home cannot be told, and nothing was committed.</summary>
    /// <param name="outcomeOf">Reads a result of <paramref name="commit"/>.</param>
    public static async ValueTask<T?> CommitAsync<T>(
        this INotificationCourier courier, DirectBatch batch, Func<ValueTask<T>> commit, Func<T, CommitOutcome> outcomeOf)
    {
        CommitOutcome outcome = CommitOutcome.Failed;
        try
        {
            if (!await courier.TryReserveAsync(batch).ConfigureAwait(false))
            {
                return default;
            }

            T result = await commit().ConfigureAwait(false);
            outcome = outcomeOf(result);
            return result;
        }
        catch (Exception failure)
        {
            outcome = OutcomeOf((failure as DbException)?.SqlState);
            throw;
        }
        finally
        {
            await courier.SettleAsync(batch, outcome).ConfigureAwait(false);
        }
    }
}
