using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

public sealed class ThreadBudgetTests
{
    [Theory]
    [InlineData("/sys/fs/cgroup/pods/one/pids.max", "max", 384, 1024)]
    [InlineData("/sys/fs/cgroup/pods/one/pids.max", "max", 8192, 8192)]
    [InlineData("/sys/fs/cgroup/pods/one/pids.max", "1024", 8192, 892)]
    [InlineData("/sys/fs/cgroup/pods/pids.max", "4096", 8192, 3584)]
    [InlineData("/sys/fs/cgroup/pids/pids.max", "100", 8192, 16)]
    [InlineData("/proc/self/limits", "Max processes             256                  512                  processes", 8192, 124)]
    [InlineData("/proc/self/limits", "Max processes             unlimited            unlimited            processes", 8192, 8192)]
    public void Statements_leave_threads_for_the_process(string file, string text, long mebibytes, int threads)
    {
        Dictionary<string, string> files = new() { ["/proc/self/cgroup"] = "3:pids:/docker/0a1b\n0::/pods/one\n", [file] = $"{text}\n" };
        Assert.Equal(threads, ThreadBudget.ForStatements(mebibytes << 20, cores: 2, new KernelFiles(files.GetValueOrDefault)));
    }
}
