using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>A trial restore must not have the database killed: what the container leaves counts, not what its machine has.</summary>
public sealed class MachineMemoryTests
{
    private const long GiB = 1L << 30;

    private readonly Dictionary<string, string> files = new() { ["/proc/meminfo"] = "MemTotal:       16777216 kB\nMemAvailable:    8388608 kB\n" };

    private long Available => new MachineMemory(new(files.GetValueOrDefault)).Available;

    [Fact]
    public void Without_a_limit_it_is_the_machines()
    {
        Assert.Equal(8 * GiB, Available);
        files["/proc/self/cgroup"] = "0::/user.slice\n";
        files["/sys/fs/cgroup/user.slice/memory.max"] = "max\n";
        files["/sys/fs/cgroup/user.slice/memory.current"] = "123\n";
        Assert.Equal(8 * GiB, Available);
        files.Clear();
        Assert.Equal(long.MaxValue, Available);
    }

    [Fact]
    public void A_limit_of_version_2_counts_at_every_level()
    {
        files["/proc/self/cgroup"] = "0::/pods/one\n";
        files["/sys/fs/cgroup/pods/one/memory.max"] = $"{4 * GiB}\n";
        files["/sys/fs/cgroup/pods/one/memory.current"] = $"{3 * GiB}\n";
        files["/sys/fs/cgroup/pods/one/memory.stat"] = $"anon 1\ninactive_file {GiB}\n";
        Assert.Equal(2 * GiB, Available);
        files["/sys/fs/cgroup/pods/memory.max"] = $"{5 * GiB}\n";
        files["/sys/fs/cgroup/pods/memory.current"] = $"{4 * GiB}\n";
        Assert.Equal(GiB, Available);
    }

    /// <summary>There the path is the host's, and the container sees its own group as the root.</summary>
    [Fact]
    public void A_limit_of_version_1_counts_in_a_container()
    {
        files["/proc/self/cgroup"] = "5:cpu,cpuacct:/docker/0a1b\n4:memory:/docker/0a1b\n";
        files["/sys/fs/cgroup/memory/memory.limit_in_bytes"] = $"{2 * GiB}\n";
        files["/sys/fs/cgroup/memory/memory.usage_in_bytes"] = $"{GiB}\n";
        files["/sys/fs/cgroup/memory/memory.stat"] = $"inactive_file 5\ntotal_inactive_file {GiB / 2}\n";
        Assert.Equal(GiB + (GiB / 2), Available);
    }

    /// <summary>More for rows than there is ends the process one day, by the system's hand.</summary>
    [Fact]
    public void The_limit_is_the_least_of_the_machine_and_the_groups()
    {
        Assert.Equal(16 * GiB, new MachineMemory(new(files.GetValueOrDefault)).Limit);
        files["/proc/self/cgroup"] = "0::/system.slice/database.service\n";
        files["/sys/fs/cgroup/system.slice/memory.max"] = $"{2 * GiB}\n";
        files["/sys/fs/cgroup/system.slice/database.service/memory.max"] = "max\n";
        Assert.Equal(2 * GiB, new MachineMemory(new(files.GetValueOrDefault)).Limit);
        files.Clear();
        Assert.Equal(long.MaxValue, new MachineMemory(new(files.GetValueOrDefault)).Limit);
    }
}
