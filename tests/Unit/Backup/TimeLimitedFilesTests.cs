using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Xunit;

namespace Picodata.Unit.Backup;

public sealed class TimeLimitedFilesTests
{
    [Fact]
    public async Task A_mount_that_hangs_costs_one_thread_and_is_used_again_when_it_answers()
    {
        var mount = new HangingMount();
        var time = new ManualTime();
        var files = new TimeLimitedFiles(mount, TimeSpan.FromSeconds(1), time, CancellationToken.None);
        Task<IOException> first = Task.Run(() => Assert.Throws<IOException>(() => files.FileExists("/a")));
        await Poll.UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return first.IsCompleted;
        });

        Assert.Equal("/a does not respond", (await first).Message);
        Assert.Equal("/a does not respond", Assert.Throws<IOException>(() => files.FileExists("/b")).Message);
        mount.Answer.SetResult(new ModelledDisk());
        await Poll.UntilAsync(() => Record.Exception(() => files.FileExists("/b")) is null);
    }

    private sealed class HangingMount : ForwardingFiles
    {
        public TaskCompletionSource<IFileSystem> Answer { get; } = new();

        protected override IFileSystem Of(string path) => Answer.Task.Result;
    }
}
