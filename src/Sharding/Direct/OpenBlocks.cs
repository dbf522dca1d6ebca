using Picodata.Sql;

namespace Picodata.Sharding;

/// <summary>The direct blocks at an owner. The home has no locks for them. Used in the turn of direct commits.</summary>
internal sealed class OpenBlocks
{
    private readonly Dictionary<Guid, DirectBlock> open = [];

    public bool TryAdd(DirectBlock block) => open.TryAdd(block.Id, block);

    /// <summary>Null when the block is lost, is in a step, or has run another number of statements.</summary>
    public DirectBlock? Enter(Guid id, int statements) =>
        open.GetValueOrDefault(id) is { } block && block.TryEnter(statements) ? block : null;

    public List<BlockLock> Locks() => [.. open.Values.SelectMany(block =>
        block.Transaction.TableLocks().Where(held => held.IsGranted).Select(held => new BlockLock(block.Id, held.SpaceId, held.Mode)))];

    public void Remove(DirectBlock block)
    {
        if (open.GetValueOrDefault(block.Id) == block)
        {
            open.Remove(block.Id);
        }
    }

    public void GiveUp(Func<DirectBlock, bool> isOver) => open.Values.Where(isOver).ToList().ForEach(block => block.GiveUp());
}
