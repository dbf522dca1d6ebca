namespace Picodata.Sharding;

/// <summary>A cut that the home has lent. It stays open until its borrower and its keepers have disposed of this. Thread-safe.</summary>
internal sealed class CutLoan(IMoment moment) : IDisposable
{
    private readonly Lock gate = new();
    private int users = 1;

    public IMoment Moment => moment;

    /// <summary>Completes when the borrower needs the cut no more.</summary>
    public TaskCompletionSource Returned { get; } = new();

    /// <summary>Adds a user. Returns false when the cut has ended.</summary>
    public bool TryKeep()
    {
        lock (gate)
        {
            return users > 0 && ++users > 0;
        }
    }

    /// <summary>Each user calls this once.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            if (--users > 0)
            {
                return;
            }
        }

        moment.Dispose();
    }
}
