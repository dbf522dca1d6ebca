using System.Collections.Immutable;

namespace Picodata.Sharding;

/// <summary>
/// Serializable commits on their way that have only read at some owner. That owner guards their reads in its memory, and forgets them when its
/// primary changes. Transactions that had a branch there are over then; those that begin before such a commit shows learn of the loss here.
/// Thread-safe.
/// </summary>
internal sealed class CertifiedCommits
{
    private ImmutableList<Task<bool>> running = [];

    /// <summary>Each ends with false when it may have committed while its reads were not guarded.</summary>
    public IReadOnlyList<Task<bool>> Running => Volatile.Read(ref running);

    /// <summary>Before any owner is asked. The result goes to <see cref="End"/>, whatever happens.</summary>
    public TaskCompletionSource<bool> Begin()
    {
        var commit = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        ImmutableInterlocked.Update(ref running, list => list.Add(commit.Task));
        return commit;
    }

    public void End(TaskCompletionSource<bool> commit, bool wasGuarded)
    {
        ImmutableInterlocked.Update(ref running, list => list.Remove(commit.Task));
        commit.SetResult(wasGuarded);
    }
}
