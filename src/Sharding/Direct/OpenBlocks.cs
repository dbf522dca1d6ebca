using Picodata.Core;

namespace Picodata.Sharding;

/// <summary>The parts of direct blocks at one primary. Used in the turn of direct commits.</summary>
internal sealed class OpenBlocks
{
    private readonly Dictionary<Guid, DirectBlock> open = [];

    public static DbException Lost() => new(
        SqlStates.SerializationFailure,
        "the replicaset that ran the transaction has aborted it",
        "an instance or a connection between instances has failed, or has stalled for about a second",
        "run the transaction again");

    public bool TryAdd(DirectBlock block) => open.TryAdd(block.Id, block);

    public DirectBlock? Find(Guid id) => open.GetValueOrDefault(id);

    /// <summary>Null when the block is lost, is in a step, or has run another number of statements.</summary>
    public DirectBlock? Enter(Guid id, int statements) => Find(id) is { } block && block.TryEnter(statements) ? block : null;

    /// <summary>The same for a block that may have more statements, which its client has rolled back or has not heard of.</summary>
    public DirectBlock? EnterWithAtLeast(Guid id, int statements) => Enter(id, Math.Max(statements, Find(id)?.Statements ?? 0));

    public void Remove(DirectBlock block)
    {
        if (Find(block.Id) == block)
        {
            open.Remove(block.Id);
        }
    }

    public void GiveUp(Func<DirectBlock, bool> isOver) => open.Values.Where(isOver).ToList().ForEach(block => block.GiveUp());
}
