using Picodata.Core;

namespace Picodata.Storage;

/// <summary>The wait of a transaction that has committed nothing, for the commits of others that it has read.</summary>
public static class ReadWait
{
    /// <summary>
    /// Turns 40003 into 40001. The outcome of the other commits is unknown, but that of the waiting transaction is not: it can run again.
    /// </summary>
    /// <param name="wait">As <see cref="Database.WaitDurableAsync"/> returns it.</param>
    public static ValueTask Retriable(ValueTask wait) => wait.IsCompletedSuccessfully ? wait : TranslateAsync(wait);

    private static async ValueTask TranslateAsync(ValueTask wait)
    {
        try
        {
            await wait.ConfigureAwait(false);
        }
        catch (DbException unknown) when (unknown.SqlState == SqlStates.StatementCompletionUnknown)
        {
            throw new DbException(
                SqlStates.SerializationFailure, "could not confirm what the transaction has read; it has committed nothing",
                detail: unknown.Message, hint: "run the transaction again, on a new connection if this one ends", cause: unknown);
        }
    }
}
