using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The commit of a direct block or statement that writes at several owners. This owner decides it.</summary>
/// <param name="isAlive">Asked in the step that writes the decision.</param>
internal sealed class BlockCommit(OwnerReign reign, Guid id, Transaction own, Func<bool> isAlive, BlockPart[] others)
    : IWideCommit
{
    public Guid Id => id;

    public IEnumerable<string> Places => others.Select(part => part.Owner);

    public async Task<bool> PrepareAsync() => !(await reign.Wire.PrepareAsync(Id, others).ConfigureAwait(false)).Contains(false);

    public ValueTask<long?> CommitAsync(Func<Transaction, bool> decide) =>
        reign.Commits.ApplyAsync(own, _ => isAlive(), part => decide(part) ? part.Commit() : null);

    public Task BackOutAsync() => Task.WhenAll(Places.Select(place => reign.Wire.TellAsync(place, PartCall.BackOut, Id)));

    public Task<Task<bool>> TellAsync(string place) => Task.FromResult(reign.Wire.TellAsync(place, PartCall.Commit, Id));
}
