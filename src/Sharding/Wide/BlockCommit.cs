using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The commit of a direct block that writes at several owners. This owner decides it.</summary>
internal sealed class BlockCommit(OwnerReign reign, DirectBlock block, IReadOnlyList<BlockPart> others) : IWideCommit
{
    public Guid Id => block.Id;

    public IEnumerable<string> Places => others.Select(part => part.Owner);

    public async Task<bool> PrepareAsync() => !(await reign.Wire.PrepareAsync(Id, others).ConfigureAwait(false)).Contains(false);

    public ValueTask<long?> CommitAsync(Func<Transaction, bool> decide) =>
        reign.Commits.ApplyAsync(block, own => own.IsAlive, own => decide(own.Transaction) ? own.Transaction.Commit() : null);

    public Task BackOutAsync() => Task.WhenAll(Places.Select(place => reign.Wire.TellAsync(place, PartCall.BackOut, Id)));

    public Task<Task<bool>> TellAsync(string place) => Task.FromResult(reign.Wire.TellAsync(place, PartCall.Commit, Id));
}
