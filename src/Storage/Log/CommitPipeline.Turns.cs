namespace Picodata.Storage.Log;

/// <summary>
/// A client that commits alone need not wake the log thread, nor be woken by it: its own thread takes the log thread's turn for one batch.
/// One thread writes at a time. Commits that come meanwhile gather for the next batch, which is the log thread's again.
/// </summary>
internal sealed partial class CommitPipeline
{
    /// <summary>So many commits in a row had the disk to themselves, before the next one is expected to.</summary>
    private const int LoneCommitsNeeded = 8;

    private int loneCommits;

    /// <summary>A committing thread has the turn. The log thread touches neither file nor batches.</summary>
    private bool isTurnTaken;

    /// <inheritdoc/>
    public bool TryTakeTurn()
    {
        if (Volatile.Read(ref loneCommits) < LoneCommitsNeeded)
        {
            return false;
        }

        lock (sync)
        {
            bool isFree = idle && !isTurnTaken && !closing && !stopped && mode != WalMode.None && IsDrained;
            isTurnTaken |= isFree;
            return isFree;
        }
    }

    /// <inheritdoc/>
    public void WriteTurn()
    {
        try
        {
            CommitBatch? batch;
            lock (sync)
            {
                batch = TakeNext();
            }

            if (batch is not null)
            {
                Process(batch);
            }
        }
        catch (Exception failure)
        {
            // as at the root of the log thread
            Stop(failure);
        }
        finally
        {
            lock (sync)
            {
                isTurnTaken = false;
                if (closing || stopped || !IsDrained || engine.HasMuchReleased)
                {
                    Monitor.Pulse(sync);
                }
            }
        }
    }

    /// <summary>Under the lock: nothing waits to be written.</summary>
    private bool IsDrained => open.IsEmpty && sealedBatches.Count == 0;

    /// <summary>Under the lock: a batch has been synced.</summary>
    private void CountLoneCommits(CommitBatch batch) => loneCommits = batch.Commits <= 1 && IsDrained ? Math.Min(loneCommits + 1, LoneCommitsNeeded) : 0;
}
