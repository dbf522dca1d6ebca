using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>A transaction that writes at several places, as its <see cref="Decider"/> commits it.</summary>
internal interface IWideCommit
{
    Guid Id { get; }

    /// <summary>The replicasets that have a part, except the decider.</summary>
    IEnumerable<string> Places { get; }

    /// <summary>Returns true when all parts are prepared and acknowledged.</summary>
    Task<bool> PrepareAsync();

    /// <summary>Commits the decider's own part in the <see cref="CommitTurn"/>. Returns its number, or null if nothing happened.</summary>
    /// <param name="decide">Adds the decision to that part. Returns false when the transaction cannot be committed any more.</param>
    ValueTask<long?> CommitAsync(Func<Transaction, bool> decide);

    /// <summary>Ends the parts without a commit. A part that does not hear of this asks the decider.</summary>
    Task BackOutAsync();

    /// <summary>
    /// The first attempt to tell a part of the decision. The inner task returns true when the part's commit is acknowledged.
    /// </summary>
    Task<Task<bool>> TellAsync(string place);
}

/// <summary>A decision that is written.</summary>
/// <param name="Number">Of its commit.</param>
/// <param name="Told">Completes when it is acknowledged and the first attempts to tell the parts have ended. Fails if it is not.</param>
internal readonly record struct WrittenDecision(long Number, Task Told);
