using Picodata.Core;
using Picodata.Harness.Scheduling;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>Lets the statements of a <see cref="TestBlock"/> wait for locks, as those of a rented session do.</summary>
/// <param name="limit">Stands for the client's cancel.</param>
internal sealed class TestWaits(TimeSpan limit)
{
    /// <summary>Why the last wait was given up; null when it was not, or has reached the limit.</summary>
    public HomeReason? Obstacle { get; private set; }

    /// <summary>The SQLSTATE with which the last wait has failed; null when it has not.</summary>
    public string? Error { get; private set; }

    /// <summary>Repeats the body of an open statement after each wait. Returns MustWait when a wait has ended without the lock.</summary>
    public async Task<WriteResult> RunAsync(
        Transaction transaction, IDirectTicket ticket, Func<Transaction, WriteResult> body, CancellationToken closing)
    {
        long began = Surroundings.Time.GetTimestamp();
        WriteResult result;
        while ((result = body(transaction)).Wait is { } wait)
        {
            transaction.RollbackStatement();
            while (!wait.IsCompleted && !closing.IsCancellationRequested && Surroundings.Time.GetElapsedTime(began) is var age
                && age < limit && (Obstacle = ticket.ObstacleAfter(age, transaction)) is null)
            {
                await Surroundings.Time.PauseAsync(TimeSpan.FromMilliseconds(5), wait);
            }

            Error = (wait.Exception?.InnerException as DbException)?.SqlState;
            transaction.StopWaiting();
            transaction.BeginStatement();
            if (!wait.IsCompletedSuccessfully)
            {
                break;
            }
        }

        return result;
    }
}
