using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>
/// Times the statements of one session. A statement is a Query message, or the Execute messages of one portal. Outside of a block the Sync that commits it is part of it, but not the time
/// that the client takes between the messages. Used by one thread at a time.
/// </summary>
/// <param name="holds">Ended statements count only at <see cref="CountHeld"/>, because their round may still be taken back.</param>
internal sealed class StatementClock(SqlStripe counts, StatementTally tally, TimeProvider time, bool holds)
{
    private readonly List<(StatementSort Sort, TimeSpan Elapsed, bool HasPlan, bool HasFailed)>? held = holds ? [] : null;
    private long resumedAt;
    private TimeSpan elapsed;

    /// <summary>Of <see cref="elapsed"/>, what the completed commands of the open statement have taken.</summary>
    private TimeSpan completed;
    private StatementSort sort;
    private bool isOpen, isRunning, isSorted;

    /// <summary>A new statement runs. The one before has ended well.</summary>
    public void Begin()
    {
        End();
        isOpen = true;
        Resume();
    }

    /// <summary>The open statement runs again. Does nothing when none is open.</summary>
    public void Resume()
    {
        if (isOpen)
        {
            (isRunning, resumedAt) = (true, time.GetTimestamp());
        }
    }

    /// <summary>The open statement waits for the client's next message.</summary>
    public void Pause()
    {
        if (isRunning)
        {
            isRunning = false;
            elapsed += time.GetElapsedTime(resumedAt);
        }
    }

    /// <summary>A plan of the statement runs. With several, a write outweighs a read, and other replicasets outweigh both.</summary>
    public void Runs(bool writes, bool isLocal)
    {
        bool staysLocal = isLocal && (!isSorted || sort != StatementSort.Other);
        sort = !staysLocal ? StatementSort.Other : writes || sort == StatementSort.LocalWrite ? StatementSort.LocalWrite : StatementSort.LocalRead;
        isSorted = true;
    }

    /// <summary>A command of the running statement has completed. A Query message can have several.</summary>
    /// <param name="tag">It may end with the number of rows.</param>
    /// <param name="earlierRows">Rows that the tag does not count, because earlier Execute messages have returned them.</param>
    public void Complete(StatementName name, string tag, long earlierRows = 0)
    {
        TimeSpan now = elapsed + time.GetElapsedTime(resumedAt);
        _ = long.TryParse(tag.AsSpan(tag.LastIndexOf(' ') + 1), out long rows);
        tally.Count(name, now - completed, earlierRows + rows);
        completed = now;
    }

    /// <summary>The open statement has ended well. Does nothing when none is open.</summary>
    public void End()
    {
        if (isOpen)
        {
            Count(hasFailed: false);
        }
    }

    /// <summary>The running statement has failed. When none runs, one has failed before it could: in Parse or Bind.</summary>
    public void Fail()
    {
        if (!isRunning)
        {
            End();
        }

        Count(hasFailed: true);
    }

    /// <summary>The held statements are about to be committed. That time counts for the last one.</summary>
    public void BeginEnd() => resumedAt = time.GetTimestamp();

    /// <summary>Counts the held statements, after <see cref="BeginEnd"/>. Returns how many of them have run a plan.</summary>
    /// <param name="hasFailed">The last one has.</param>
    public int CountHeld(bool hasFailed)
    {
        int planned = 0;
        tally.CountHeld();
        for (int i = 0; i < held!.Count; i++)
        {
            bool isLast = i == held.Count - 1;
            counts.Durations(held[i].Sort, held[i].HasFailed || (hasFailed && isLast))
                .Observe(isLast ? held[i].Elapsed + time.GetElapsedTime(resumedAt) : held[i].Elapsed);
            planned += held[i].HasPlan ? 1 : 0;
        }

        return planned;
    }

    /// <summary>Forgets the open and the held statements.</summary>
    public void Drop()
    {
        Forget();
        held?.Clear();
        tally.Drop();
    }

    private void Forget() =>
        (isOpen, isRunning, isSorted, sort, elapsed, completed) = (false, false, false, StatementSort.Other, TimeSpan.Zero, TimeSpan.Zero);

    private void Count(bool hasFailed)
    {
        Pause();
        if (held is null)
        {
            counts.Durations(sort, hasFailed).Observe(elapsed);
        }
        else
        {
            held.Add((sort, elapsed, isSorted, hasFailed));
        }

        Forget();
    }
}
