namespace Picodata.Sharding;

/// <summary>The direct blocks that an owner's permit stands for: the home has no locks for them yet. Used in the turn of direct commits.</summary>
internal sealed class OpenBlocks
{
    private readonly Dictionary<Guid, DirectBlock> open = [];
    private TaskCompletionSource? emptied;

    /// <summary>Completes when there is none.</summary>
    public Task Emptied => open.Count == 0 ? Task.CompletedTask : (emptied ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    public bool TryAdd(DirectBlock block) => open.TryAdd(block.Id, block);

    /// <summary>Null when the block is lost, is in a step, or has run another number of statements.</summary>
    public DirectBlock? Enter(Guid id, int statements) => open.GetValueOrDefault(id) is { } block && block.TryEnter(statements) ? block : null;

    public void Remove(DirectBlock block)
    {
        if (open.GetValueOrDefault(block.Id) == block && open.Remove(block.Id) && open.Count == 0)
        {
            emptied?.SetResult();
            emptied = null;
        }
    }

    public void GiveUp(Func<DirectBlock, bool> isOver) => open.Values.Where(isOver).ToList().ForEach(block => block.GiveUp());
}
