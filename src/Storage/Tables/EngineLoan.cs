namespace Picodata.Storage;

/// <summary>
/// A large commit can hold the gate for long, while it notifies search indexes or releases locks. Meanwhile it lends what readers need,
/// and does not touch that itself: the list of views, the locks of tables, and the list of their holders. Everybody else waits at the gate.
///
/// The loan rule: views that are opened on loan show the state at which the loan began. So it ends before anybody can learn of a newer one.
/// </summary>
internal sealed partial class Engine
{
    /// <summary>So many writes or row locks take about a millisecond.</summary>
    internal const int LargeCommit = 4096;

    private const int LookMilliseconds = 1;

    /// <summary>Takes the place of the gate among those who borrow.</summary>
    private readonly Lock loan = new();

    /// <summary>The newest of all views while readers may borrow, else null.</summary>
    private volatile ReadView? lent;

    /// <summary>The same, until it is closed.</summary>
    private ReadView? loanView;

    private int waitingReaders;

    /// <summary>The gate is not fair: who takes it again and again has to look here.</summary>
    internal bool HasWaitingReaders => Volatile.Read(ref waitingReaders) > 0;

    /// <summary>Takes the gate, or borrows from who has it.</summary>
    internal ReadersTurn EnterToRead()
    {
        if (Gate.TryEnter())
        {
            return new ReadersTurn(Gate, null);
        }

        Interlocked.Increment(ref waitingReaders);
        try
        {
            return WaitToRead();
        }
        finally
        {
            Interlocked.Decrement(ref waitingReaders);
        }
    }

    /// <summary>Under the gate.</summary>
    internal void BeginLoan()
    {
        var shown = new ReadView(this, roots.RentCopy());
        Open(shown);
        lent = loanView = shown;
    }

    /// <summary>Under the gate: nobody borrows any more. Never throws, and does nothing without a loan.</summary>
    internal void StopLending()
    {
        if (lent is not null)
        {
            lock (loan)
            {
                lent = null;
            }
        }
    }

    /// <summary>The same, and frees what was kept for readers alone.</summary>
    internal void EndLoan()
    {
        StopLending();
        if (loanView is { } shown)
        {
            loanView = null;
            epochs.Close(shown);
            epochs.FreeAll(shown.Garbage);
            Arena.RemoveReader();
        }
    }

    /// <summary>A loan may begin while it waits for the gate.</summary>
    private ReadersTurn WaitToRead()
    {
        do
        {
            if (lent is not null)
            {
                loan.Enter();
                if (lent is { } shown)
                {
                    return new ReadersTurn(loan, shown);
                }

                loan.Exit();
            }
        }
        while (!Gate.TryEnter(LookMilliseconds));
        return new ReadersTurn(Gate, null);
    }

    /// <summary>The gate or the loan, until it is disposed of.</summary>
    internal readonly ref struct ReadersTurn(Lock held, ReadView? lent)
    {
        /// <summary>What views show; null under the gate.</summary>
        public ReadView? Lent => lent;

        public void Dispose() => held.Exit();
    }
}
