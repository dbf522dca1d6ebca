using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>One reader in a <see cref="CutQueue"/>.</summary>
/// <param name="Deciders">Further replicasets that the cut includes unless they are silent.</param>
internal sealed record CutReader(IReadOnlyCollection<string> Owners, IReadOnlyCollection<string> Deciders, ViewUses Uses)
{
    public TaskCompletionSource<IMoment?> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Disposes of the moment if the reader has stopped waiting.</summary>
    public void Give(IMoment? moment)
    {
        if (!Answer.TrySetResult(moment))
        {
            moment?.Dispose();
        }
    }
}
