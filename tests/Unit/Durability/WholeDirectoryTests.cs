using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Storage.Files.Inspection;
using Xunit;

namespace Picodata.Unit.Durability;

/// <summary>
/// What is missing in a directory, or does not belong there, is told by whoever looks: a start, <c>picodata inspect</c>, and a restore of the directory as a copy.
/// </summary>
public sealed class WholeDirectoryTests
{
    private readonly Random chance = new(1);
    private readonly QuietTime time = new();
    private readonly CopiedMachine live, copy;

    public WholeDirectoryTests() => (live, copy) = (new CopiedMachine(chance, time), new CopiedMachine(chance, time));

    /// <summary>Somebody tries a copy, and copies onto it again the next night.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_copy_onto_one_that_was_started_is_refused_and_both_can_be_had(bool checkpoints)
    {
        await live.StartAsync();
        await live.WriteAsync(5);
        await copy.CopyAsync(live, deletes: false, Nothing);
        await copy.StartAsync();
        await copy.WriteAsync(3);
        if (checkpoints)
        {
            await copy.CheckpointAsync(forgets: false);
        }

        await copy.EndAsync();
        await live.WriteAsync(2);
        await copy.CopyAsync(live, deletes: false, Nothing);

        CorruptionException refused = await RefusedAsync(DamageKinds.TwoHistories);
        Assert.Contains("rsync -a --delete", refused.Hint, StringComparison.Ordinal);
        string[] ways = [.. refused.Hint.Split('\n').Skip(1)];
        Assert.Equal(checkpoints ? 2 : 1, ways.Length); // without a snapshot of its own the copy's rows rest on a log that is not its own any more
        copy.Type(ways[^1][ways[^1].IndexOf('(', StringComparison.Ordinal)..]);
        await copy.StartAsync();
        Assert.Equal(live.Rows, copy.Rows);
    }

    [Theory]
    [InlineData(true)] // rows behind a snapshot
    [InlineData(false)] // rows behind a restart
    public async Task A_directory_without_its_newest_log_is_refused(bool checkpoints)
    {
        await live.StartAsync();
        await live.WriteAsync(5);
        if (checkpoints)
        {
            await live.CheckpointAsync(forgets: false);
        }
        else
        {
            await RestartAsync(live);
        }

        await live.WriteAsync(2);
        await copy.CopyAsync(live, deletes: false, Nothing);
        copy.Delete([copy.Names.Last(IsLog)]);
        CorruptionException refused = await RefusedAsync(DamageKinds.VClockGap);
        Assert.Contains("--recover-to-gap", refused.Hint, StringComparison.Ordinal);
        await copy.StartAsync(toGap: true);
        Assert.Equal(live.Rows.Take(5), copy.Rows);
        await RestartAsync(copy);
    }

    /// <summary><c>rm *.xlog</c> frees a disk, and <c>cp *.snap</c> looks like a backup.</summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Snapshots_alone_are_refused(bool checkpoints, bool withoutAllElse)
    {
        await live.StartAsync();
        await live.WriteAsync(5);
        if (checkpoints)
        {
            await live.CheckpointAsync(forgets: false);
        }

        await live.WriteAsync(2);
        await copy.CopyAsync(live, deletes: false, Nothing);
        copy.Delete(copy.Names.Where(name => withoutAllElse ? !name.EndsWith(".snap", StringComparison.Ordinal) : IsLog(name)));
        CorruptionException refused = await RefusedAsync(DamageKinds.VClockGap);
        if (checkpoints)
        {
            await copy.StartAsync(toGap: true);
            Assert.Equal(live.Rows.Take(5), copy.Rows);
            return;
        }

        // nothing would be left: no flag makes a new instance beside it
        Assert.DoesNotContain("--recover", refused.Hint, StringComparison.Ordinal);
        Assert.Equal(refused.Message, (await Assert.ThrowsAsync<CorruptionException>(() => copy.StartAsync(toGap: true))).Message);
        Assert.Equal(refused.Message, (await Assert.ThrowsAsync<CorruptionException>(() => copy.StartAsync(forced: true))).Message);
    }

    /// <summary>Its log is there before its snapshot, and gives the same rows.</summary>
    [Fact]
    public async Task A_copy_begun_with_the_instance_starts()
    {
        await live.StartAsync();
        await live.WriteAsync(1);
        await copy.CopyAsync(live, deletes: false, Nothing);
        copy.Disk.Delete("/data/00000000000000000000.snap");
        await copy.StartAsync();
        Assert.Equal(live.Rows, copy.Rows);
        await RestartAsync(copy);
        Assert.Equal(live.Rows, copy.Rows);
    }

    [Theory]
    [InlineData("0-newest.xlog.00000000000000000000")]
    [InlineData(".00000000000000000000.snap.x7Yz1Q")]
    public async Task A_copy_that_has_only_begun_is_no_place_for_a_new_instance(string name)
    {
        copy.Disk.Place("/data/" + name, [1]);
        Assert.Equal(DamageKinds.NoSnapshot, (await Assert.ThrowsAsync<CorruptionException>(() => copy.StartAsync())).Kind);
    }

    /// <summary>Backup programs restore a directory with its whole path.</summary>
    [Fact]
    public async Task A_folder_around_an_instance_is_no_place_for_a_new_one()
    {
        await live.StartAsync();
        await live.WriteAsync(1);
        copy.Disk.Place("/data/.picodata-cookie", [1]);
        copy.Disk.CreateDirectory("/data/lost+found");
        copy.Disk.CreateDirectory("/data/backup/20261217T070000");
        copy.Disk.Place("/data/backup/20261217T070000/00000000000000000009.snap", [1]);
        copy.Disk.Place("/data/backup/20261217T070000/manifest.json", [1]);
        copy.Disk.CreateDirectory("/data/srv/picodata/i1");
        foreach (string name in live.Names)
        {
            copy.Disk.Place("/data/srv/picodata/i1/" + name, live.Disk.Fetch("/data/" + name));
        }

        CorruptionException refused = await Assert.ThrowsAsync<CorruptionException>(() => copy.StartAsync());
        Assert.Contains("--instance-dir /data/srv/picodata/i1", refused.Hint, StringComparison.Ordinal);
        Assert.Equal(refused.Message, Assert.Throws<CorruptionException>(() => InstanceData.Require(copy.Disk, "/data")).Message);
        foreach (string name in live.Names)
        {
            copy.Disk.Delete("/data/srv/picodata/i1/" + name);
        }

        await copy.StartAsync();
    }

    private static bool IsLog(string name) => name.EndsWith(".xlog", StringComparison.Ordinal);

    private static async Task RestartAsync(CopiedMachine machine)
    {
        await machine.EndAsync();
        await machine.StartAsync();
    }

    private static Task Nothing() => Task.CompletedTask;

    private async Task<CorruptionException> RefusedAsync(string kind)
    {
        CorruptionException refused = await Assert.ThrowsAsync<CorruptionException>(() => copy.StartAsync());
        Assert.Equal(kind, refused.Kind);
        Assert.Equal(refused.Message, Assert.Throws<CorruptionException>(() => InstanceData.Require(copy.Disk, "/data")).Message);
        var output = new StringWriter();
        Assert.Equal(FileInspector.Damaged, FileInspector.Inspect(copy.Disk, "/data", new InspectOptions { ShowRows = false }, output));
        Assert.Contains($"DAMAGE {kind}", output.ToString(), StringComparison.Ordinal);
        Assert.Contains(refused.Hint, output.ToString(), StringComparison.Ordinal);
        return refused;
    }
}
