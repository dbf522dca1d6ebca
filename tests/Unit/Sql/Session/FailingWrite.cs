using Picodata.Harness.Disk;

namespace Picodata.Unit.Sql.Session;

/// <summary>Holds the next write to a disk until <see cref="Fail"/>, so that a commit is applied and then taken back.</summary>
internal sealed class FailingWrite
{
    private readonly TaskCompletionSource began = new(TaskCreationOptions.RunContinuationsAsynchronously), fails = new();

    public FailingWrite(ModelledDisk disk) => disk.Faults = operation =>
    {
        if (operation.Kind != DiskOperationKind.Write || !began.TrySetResult())
        {
            return DiskFault.None;
        }

        fails.Task.Wait();
        return DiskFault.Full;
    };

    public Task Began => began.Task;

    public void Fail() => fails.SetResult();
}
