using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Storage.Files;
using Xunit;

namespace Picodata.Unit.Durability;

/// <summary>What files in a directory lead to: rows as they were committed. A copy of a working directory holds all that had been committed when it was begun, and maybe more.</summary>
/// <param name="Least">So many at least.</param>
/// <param name="Directory">Where they were written: changes when a directory gets other files.</param>
internal sealed record HeldRows(int Least, IReadOnlyList<long> Rows, object Directory)
{
    public bool Agrees(IReadOnlyList<long> found) => Rows.Zip(found).All(pair => pair.First == pair.Second);

    public HeldRows Without(IReadOnlySet<long> gone) => this with { Least = Rows.Take(Least).Count(row => !gone.Contains(row)) };

    /// <summary>True when these rows are all of those, in whatever moment the copy was made.</summary>
    public bool Has(IReadOnlyList<long> found) => found.Count >= Least && found.Count <= Rows.Count && found.SequenceEqual(Rows.Take(found.Count));
}

/// <summary>
/// A directory on a disk of its own, the database that may run in it, and what must be found there. Each commit writes the next row of one table, and its value is unique: so a state tells exactly which commits of
/// whose history it holds.
/// </summary>
/// <param name="isOld">Files tell nothing of themselves, as those of earlier releases.</param>
internal sealed class CopiedMachine(Random chance, TimeProvider time, bool isOld = false)
{
    private const uint Table = 2000, Local = 2001;

    private ModelledDisk disk = Empty(time);
    private Database? database;
    private List<long> rows = [];
    private object directory = new();

    public bool IsRunning => database is not null;

    /// <summary>Another one after each loss of power.</summary>
    public ModelledDisk Disk => disk;

    /// <summary>Of whom the directory has files; empty: a new instance would begin there.</summary>
    public List<HeldRows> Held { get; } = [];

    /// <summary>Somebody has deleted files since the last start.</summary>
    public bool HasLost { get; private set; }

    /// <summary>Rows whose only files a copy has replaced since the last start.</summary>
    public HashSet<long> Overwritten { get; } = [];

    public IReadOnlyList<string> Names => [.. disk.List("/data").Where(entry => !entry.IsDirectory).Select(entry => entry.Name)];

    public async Task StartAsync(bool toGap = false, bool forced = false)
    {
        var options = new StorageOptions { Directory = "/data", WalMaxSize = 700, CheckpointInterval = TimeSpan.Zero, CopyGraceMinFree = 0, RecoverToGap = toGap, ForceRecovery = forced };
        database = await Database.OpenAsync(options, new StorageEnvironment(disk) { Time = time, Random = new Random(chance.Next()) }, CancellationToken.None);
        rows = database.Schema.Space(Table) is null ? [] : [.. TestTables.Read(database, Table).Values];
        disk.Place("/data/" + InstanceData.IdentityFile, [1]);
        Overwritten.Clear();
        Held.Clear();
        HasLost = false;
    }

    public async Task WriteAsync(int commits)
    {
        for (int i = 0; i < commits; i++)
        {
            using Transaction transaction = database!.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            if (transaction.Schema.Space(Table) is null)
            {
                TestTables.Create(transaction, Table, withSecondary: false);
                TestTables.Create(transaction, Local, withSecondary: false, isLocal: true);
            }
            long value = chance.NextInt64(1, long.MaxValue);
            TestTables.Put(transaction, Table, rows.Count, value);
            if (chance.Next(4) == 0)
            {
                TestTables.Put(transaction, Local, 1, value);
            }

            await database.WaitDurableAsync(transaction.Commit(), CancellationToken.None);
            rows.Add(value);
        }
    }

    /// <param name="forgets">What nothing needs any more goes at once; else it stays for copiers.</param>
    public async Task CheckpointAsync(bool forgets)
    {
        TimeSpan grace = database!.Options.CopyGrace;
        database.Reconfigure(options => options with { CopyGrace = forgets ? TimeSpan.Zero : grace });
        await database.CheckpointAsync(CancellationToken.None);
        database.Reconfigure(options => options with { CopyGrace = grace });
    }

    /// <summary>Ends the process: cleanly, by kill -9, or with the power.</summary>
    public async Task EndAsync()
    {
        int way = chance.Next(3);
        ModelledDisk left = way == 1 ? disk.AfterKill() : disk;
        await database!.DisposeAsync();
        disk = way == 2 ? disk.AfterPowerLoss((Survival)chance.Next(4), chance.Next()) : left;
        database = null;
        disk.SyncDirectory("/data");
        foreach (string name in Names)
        {
            Put(name, disk.Fetch("/data/" + name));
        }

        Held.Add(new HeldRows(rows.Count, rows, directory));
    }

    /// <summary>
    /// Copies the files of another machine here, as copying tools do: it lists them once, then reads one after the other, while <paramref name="meanwhile"/> goes on there.
    /// </summary>
    public async Task CopyAsync(CopiedMachine source, bool deletes, Func<Task> meanwhile)
    {
        string[] names = [.. source.Names];
        HeldRows known = source.IsRunning ? new HeldRows(source.rows.Count, source.rows, source.directory) : source.Held.Single();
        if (deletes)
        {
            foreach (string name in Names.Except(names))
            {
                disk.Delete("/data/" + name);
            }

            disk.SyncDirectory("/data");
            Held.Clear();
            HasLost = false;
        }
        disk.SyncDirectory("/data"); // what was deleted here before is over: the copies come behind it
        Overwritten.UnionWith(RowsInFiles());
        chance.Shuffle(names);
        foreach (string name in names)
        {
            await meanwhile();
            if (source.disk.FileExists("/data/" + name))
            {
                Put(name, source.disk.Fetch("/data/" + name));
            }
            else
            {
                Assert.EndsWith(".inprogress", name, StringComparison.Ordinal);
            }
        }
        Overwritten.ExceptWith(RowsInFiles());
        directory = new object();
        Held.Add(known with { Rows = [.. known.Rows] });
    }

    public void Delete(IEnumerable<string> names)
    {
        foreach (string name in names.ToArray())
        {
            disk.Delete("/data/" + name);
        }

        disk.SyncDirectory("/data");
        HasLost = true;
    }

    /// <summary>Does what a refusal tells to type: <c>(cd DIRECTORY &amp;&amp; mkdir -p FOLDER &amp;&amp; mv FILE... FOLDER/)</c>.</summary>
    public void Type(string command)
    {
        string[] steps = command.Trim('(', ')').Split(" && ");
        Assert.Equal(["cd /data", "mkdir -p other-history"], steps[..2]);
        disk.CreateDirectory("/data/other-history");
        string[] words = steps[2].Split(' ');
        Assert.Equal(("mv", "other-history/"), (words[0], words[^1]));
        foreach (string name in words[1..^1])
        {
            disk.Rename($"/data/{name}", $"/data/other-history/{name}");
        }

        disk.SyncDirectory("/data");
        disk.SyncDirectory("/data/other-history");
    }

    /// <summary>The rows that the running database holds.</summary>
    public IReadOnlyList<long> Rows => rows;

    /// <summary>Values of all rows that are in any file, as far as it can be read.</summary>
    public HashSet<long> RowsInFiles()
    {
        var found = new HashSet<long>();
        foreach (string name in Names.Where(name => LogFileName.TryParse(name, out _, out _, out _)))
        {
            using LogFileReader reader = LogFileReader.Open(disk, "/data/" + name, new LogReadOptions { Damage = DamagePolicy.Stop, AcceptTornTail = true });
            while (reader.TryReadBlock(out LogBlock block))
            {
                foreach (ref readonly LogRow row in block.Rows)
                {
                    if (row.Body.SpaceId == Table && row.Body.Tuple.Exists)
                    {
                        found.Add(Value(block.Bytes(row.Body.Tuple)));
                    }
                }
            }
        }
        return found;
    }

    private void Put(string name, byte[] bytes)
    {
        if (isOld && LogFileName.TryParse(name, out LogFileKind kind, out _, out _))
        {
            Assert.True(LogHeader.TryParse(bytes, kind, out LogHeader header, out int length, out _));
            bytes = [.. (header with { OtherLines = [] }).Encode(), .. bytes.AsSpan(length)];
        }
        if (!isOld || !name.StartsWith("0-newest", StringComparison.Ordinal))
        {
            disk.Place("/data/" + name, bytes, time.GetUtcNow());
        }
        else if (disk.FileExists("/data/" + name))
        {
            disk.Delete("/data/" + name);
        }
    }

    private static long Value(ReadOnlySpan<byte> tuple)
    {
        var reader = new MsgPackReader(tuple);
        Assert.True(reader.TryReadArrayHead(out _) & reader.TryReadInt64(out _) & reader.TryReadInt64(out long value));
        return value;
    }

    private static ModelledDisk Empty(TimeProvider time)
    {
        var disk = new ModelledDisk(0, time);
        disk.CreateDirectory("/data");
        return disk;
    }
}
