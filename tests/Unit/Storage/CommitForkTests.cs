using Picodata.Core;
using Picodata.Storage;
using Xunit;
using static Picodata.Unit.Storage.TestEngine;

namespace Picodata.Unit.Storage;

/// <summary>A large commit builds its trees without the engine lock, while other commits change the same tables.</summary>
[Trait("speed", "slow")]
public sealed class CommitForkTests : IDisposable
{
    private const uint Table = SystemSpaces.FirstUserSpace;
    private const int Count = Engine.LargeCommit + 500, Keys = 24_000;

    private readonly TestEngine world = new();

    /// <summary>The committed rows: the value by the key.</summary>
    private readonly SortedDictionary<int, int> model = [];

    public CommitForkTests() =>
        world.CreateTable(Table, IndexRow(Table, 1, false, "1 integer ?"), IndexRow(Table, 2, true, "2 string ?"));

    public enum Ending { Durable, Abandoned, RefusedByLog, LostByLog }

    public static MatrixTheoryData<int, Ending> Histories => new(Enumerable.Range(1, 4), Enum.GetValues<Ending>());

    public static MatrixTheoryData<string, Ending> SchemaChanges =>
        new(["create", "truncate", "index"], [Ending.Durable, Ending.RefusedByLog, Ending.LostByLog]);

    public void Dispose() => world.Dispose();

    [Fact]
    public void The_trees_are_complete_and_the_rows_still_locked_when_the_commit_takes_the_engine_lock()
    {
        using Transaction large = world.Begin();
        Enumerable.Range(0, Count).ToList().ForEach(key => Done(large.Insert(Table, Row(key, model[key] = key % 7))));
        (long Used, int Rows, int Locks) seen = default;
        world.Log.Checking = () => seen = (world.Engine.UsedMemory, world.Rows(Table).Count, world.Engine.Locks.RowCount);
        large.Commit();

        // a row has a lock for each of its two unique keys
        Assert.Equal((world.Engine.UsedMemory, 0, 2 * Count), seen);
        AssertTableIsModel();
    }

    /// <summary>The large commit owns every third key of a range. The others change keys inside and outside of that range.</summary>
    [Theory]
    [MemberData(nameof(Histories))]
    public void Commits_beside_a_fork_are_kept_and_views_do_not_change(int seed, Ending ending)
    {
        var random = new Random(seed);
        Commit([.. Enumerable.Range(0, Keys).Where(_ => random.Next(4) < seed).Select(key => new Write(key, 0))]);
        HashSet<int> present = [.. model.Keys];
        Write[] large = [.. Enumerable.Range(0, 2 * Count).Select(_ => Possible(Draw(random, 3 * random.Next(Keys / 6), seed - 1)))];
        Journal journal = JournalOf(large);
        List<(Transaction Reader, List<string> Rows)> readers = [];
        using (CommitFork fork = CommitFork.Build(world.Engine, journal, () => { })!)
        {
            for (int round = 0; round < 6; round++)
            {
                fork.CatchUp();
                CommitOthers(random);
                Transaction reader = world.Begin(IsolationLevel.RepeatableRead, readOnly: true);
                readers.Add((reader, Rows(reader, Table, index: 1)));
                Assert.Equal(ModelByValue(), readers[^1].Rows);
            }

            Assert.True(fork.TryFollowNewest(out _));
            CommitOthers(random);
            End(ending, journal, fork);
        }

        FreeUnused(journal, isApplied: ending is Ending.Durable or Ending.LostByLog);
        Array.ForEach(ending == Ending.Durable ? large : [], Note);

        // these commits reuse whatever was freed too early
        CommitOthers(random);
        Commit([.. Enumerable.Range(0, Count).Select(_ => Draw(random, random.Next(Keys), deletions: 1))]);
        Assert.All(readers, one => Assert.Equal(one.Rows, Rows(one.Reader, Table, index: 1)));
        readers.ForEach(one => one.Reader.Dispose());
        AssertTableIsModel();

        // a transaction deletes only rows that exist
        Write Possible(Write write)
        {
            if (write.Value is null && present.Remove(write.Key))
            {
                return write;
            }

            present.Add(write.Key);
            return write with { Value = write.Value ?? 0 };
        }
    }

    [Fact]
    public void A_journal_that_deletes_a_missing_row_is_applied_without_a_fork()
    {
        Write[] large = [.. Enumerable.Range(0, Count).Select(key => new Write(key, key == Count - 1 ? null : 1))];
        Journal journal = JournalOf(large);
        Assert.Null(CommitFork.Build(world.Engine, journal, () => { }));
        FreeUnused(journal, isApplied: false);
        Commit(large);
        AssertTableIsModel();
    }

    /// <summary>The undo record reads the new rows from the journal's list, long after the transaction has cleared its journal.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_fork_of_two_tables_is_logged_and_rolled_back_after_its_transaction_has_ended(bool isLost)
    {
        const int rows = 3 * Count;
        const uint other = Table + 1;
        world.CreateTable(other);
        Commit([.. Enumerable.Range(0, rows).Select(key => new Write(key, 0))]);
        world.Log.IsImmediate = false;
        using (Transaction large = world.Begin())
        {
            for (int key = 0; key < rows; key++)
            {
                Done(key % 2 == 0 ? large.Delete(Table, Tuple(key)) : large.Update(Table, Tuple(key), Row(key, 1)));
                Done(large.Insert(other, Row(key, 2)));
            }

            large.Commit();
        }

        world.Log.Lose(isLost ? 1 : 0);
        world.Log.MakeDurable();
        Assert.Equal(isLost ? 0 : rows, world.Rows(other).Count);
        if (!isLost)
        {
            Enumerable.Range(0, rows).ToList().ForEach(key => Note(new Write(key, key % 2 == 0 ? null : 1)));
            Assert.Equal(Enumerable.Range(0, 2 * rows).Select(i => Table + (uint)(i % 2)), world.Log.Commits[^1].Select(row => row.Space));
        }

        AssertTableIsModel();
    }

    /// <summary>Journals take no locks, like the commits of rows from another replicaset.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void After_a_commit_to_one_of_its_keys_the_fork_is_replaced_by_the_journal(int key)
    {
        Commit([new Write(0, 0)]);
        Write[] large = [.. Enumerable.Range(0, Count).Select(id => new Write(id, 1))];
        Journal journal = JournalOf(large);
        using (CommitFork fork = CommitFork.Build(world.Engine, journal, () => { })!)
        {
            Commit([new Write(key, 2)]);
            Assert.False(fork.TryFollowNewest(out _));
            End(Ending.Durable, journal, fork);
        }

        Array.ForEach(large, Note);
        AssertTableIsModel();
    }

    [Fact]
    public void A_fork_of_rows_that_the_log_has_lost_is_not_published()
    {
        world.Log.IsImmediate = false;
        world.Insert(Table, -1, 0, "lost");
        Journal journal = JournalOf([.. Enumerable.Range(0, Count).Select(key => new Write(key, 1))]);
        using (CommitFork fork = CommitFork.Build(world.Engine, journal, () => { })!)
        {
            world.Log.Lose();
            Assert.False(fork.TryFollowNewest(out _));
        }

        FreeUnused(journal, isApplied: false);
        AssertTableIsModel();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Writes_after_the_forked_ones_are_in_the_same_commit(bool fails)
    {
        using Transaction large = world.Begin();
        Enumerable.Range(0, Count).ToList().ForEach(key => Done(large.Insert(Table, Row(key, 1))));
        large.BeginStatement();
        Done(large.Insert(SystemSpaces.Index, IndexRow(Table, 3, false, "1 integer ? desc")));
        large.BeginStatement();
        Done(large.Update(Table, Tuple(5), Row(5, 2)));
        world.Log.FailsAppend = fails;
        Assert.Equal(fails, Record.Exception(() => large.Commit()) is DbException { SqlState: SqlStates.DiskFull });
        if (!fails)
        {
            Enumerable.Range(0, Count).ToList().ForEach(key => model[key] = key == 5 ? 2 : 1);
            Assert.Equal((Count, "5,2,k5"), (world.Rows(Table, index: 3).Count, world.Rows(Table, index: 3)[0]));
            Assert.Equal([.. Enumerable.Repeat(Table, Count), SystemSpaces.Index, Table], world.Log.Commits[^1].Select(row => row.Space));
        }

        AssertTableIsModel();
    }

    /// <summary>The rows need over 70 nodes in each tree. Under the engine lock, only system tables get new nodes.</summary>
    [Theory]
    [MemberData(nameof(SchemaChanges))]
    public void Writes_after_DDL_are_forked_too(string ddl, Ending ending)
    {
        Commit([.. Enumerable.Range(Count, 1000).Select(key => new Write(key, 0))]);
        uint target = ddl == "create" ? Table + 1 : Table;
        using Transaction large = world.Begin();
        Done(ddl switch
        {
            "create" => large.Insert(SystemSpaces.Space, SpaceRow(target, "new", "id integer", "a integer?", "s string?")),
            "truncate" => large.Truncate(Table),
            _ => large.Insert(SystemSpaces.Index, IndexRow(Table, 3, false, "1 integer ? desc")),
        });
        if (ddl == "create")
        {
            Done(large.Insert(SystemSpaces.Index, IndexRow(target, 0, true, "0 integer")));
        }

        large.BeginStatement();
        Enumerable.Range(0, Count).ToList().ForEach(key => Done(large.Insert(target, Row(key, 1))));
        long usedBeforeLock = 0, usedAfterApplying = 0;
        world.Log.Checking = () => usedBeforeLock = world.Engine.UsedMemory;
        world.Log.Appending = () => usedAfterApplying = world.Engine.UsedMemory;
        (world.Log.FailsAppend, world.Log.IsImmediate) = (ending == Ending.RefusedByLog, false);
        Assert.Equal(world.Log.FailsAppend, Record.Exception(() => large.Commit()) is DbException { SqlState: SqlStates.DiskFull });
        Assert.InRange(usedAfterApplying - usedBeforeLock, 0, 20 * RowTree.NodeSize);

        world.Log.Lose(ending == Ending.LostByLog ? 1 : 0);
        world.Log.MakeDurable();
        if (ending == Ending.Durable)
        {
            Assert.Equal(Enumerable.Repeat(target, Count), world.Log.Commits[^1].Skip(ddl == "create" ? 2 : 1).Select(row => row.Space));
            Assert.Equal(Count + (ddl == "index" ? 1000 : 0), world.Rows(target, index: ddl == "index" ? 3u : 0).Count);
            Array.ForEach(ddl == "truncate" ? [.. model.Keys] : [], (int key) => model.Remove(key));
            Enumerable.Range(0, target == Table ? Count : 0).ToList().ForEach(key => model[key] = 1);
        }

        AssertTableIsModel();
    }

    [Fact]
    public void A_waiter_learns_that_a_large_commit_has_deleted_its_row()
    {
        const int last = Count - 1;
        Commit([.. Enumerable.Range(0, Count).Select(key => new Write(key, 0))]);
        using Transaction large = world.Begin(), waiter = world.Begin();
        for (int key = 0; key < Count; key++)
        {
            Done(large.Delete(Table, Tuple(key)));
            large.NoteDeleted(Table, Tuple(key));
        }

        Task wait = waiter.LockRow(Table, Tuple(last)).Wait!;
        large.Commit();
        Assert.True(wait.IsCompletedSuccessfully);
        Assert.True(waiter.WasDeletedMeanwhile(Table, Tuple(last)));
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task Large_and_small_commits_of_several_threads_lose_no_write()
    {
        const int rounds = 8;
        Task[] large = [.. Enumerable.Range(0, 2).Select(owner => Task.Run(() => SetAll(owner), TestContext.Current.CancellationToken))];
        Task both = Task.WhenAll(large);
        var random = new Random(1);
        while (!both.IsCompleted)
        {
            Commit([Draw(random, (3 * random.Next(Count)) + 2, deletions: 1)]);
        }

        await both;
        Enumerable.Range(0, 3 * Count).Where(key => key % 3 != 2).ToList().ForEach(key => model[key] = rounds);
        AssertTableIsModel();

        void SetAll(int owner)
        {
            for (int round = 1; round <= rounds; round++)
            {
                using Transaction writer = world.Begin();
                for (int key = owner; key < 3 * Count; key += 3)
                {
                    Done(round == 1 ? writer.Insert(Table, Row(key, round)) : writer.Update(Table, Tuple(key), Row(key, round)));
                }

                writer.Commit();
            }
        }
    }

    private static byte[] Row(int key, int value) => Tuple(key, value, $"k{key}");

    /// <param name="deletions">How many of four writes are deletions.</param>
    private static Write Draw(Random random, int key, int deletions) => new(key, random.Next(4) < deletions ? null : random.Next(50));

    private void End(Ending ending, Journal journal, CommitFork fork)
    {
        (world.Log.FailsAppend, world.Log.IsImmediate) = (ending == Ending.RefusedByLog, false);
        lock (world.Engine.Gate)
        {
            Exception? failure = ending == Ending.Abandoned ? null : Record.Exception(() => world.Engine.Commit(journal, fork));
            Assert.Equal(world.Log.FailsAppend, failure is not null);
        }

        world.Log.Lose(ending == Ending.LostByLog ? 1 : 0);
        world.Log.MakeDurable();
        (world.Log.FailsAppend, world.Log.IsImmediate) = (false, true);
    }

    /// <summary>Single writes, a dense range that splits or merges nodes, and a row that comes and goes, which only copies nodes.</summary>
    private void CommitOthers(Random random)
    {
        static bool IsFree(int key) => key % 3 != 0 || key >= Keys / 2;
        Commit([.. Enumerable.Range(0, 30).Select(_ => random.Next(Keys)).Where(IsFree).Select(key => Draw(random, key, deletions: 1))]);
        int deletions = 4 * random.Next(2);
        Commit([.. Enumerable.Range(random.Next(Keys), random.Next(3000)).Where(IsFree).Select(key => Draw(random, key, deletions))]);
        int absent = Enumerable.Range(random.Next(Keys), 2 * Keys).First(key => IsFree(key) && !model.ContainsKey(key));
        Commit([new Write(absent, random.Next(50)), new Write(absent, null)]);
    }

    private void Commit(Write[] writes)
    {
        Journal journal = JournalOf(writes);
        using (CommitFork? fork = CommitFork.Build(world.Engine, journal, () => { }))
        {
            lock (world.Engine.Gate)
            {
                world.Engine.Commit(journal, fork);
            }
        }

        FreeUnused(journal, isApplied: true);
        Array.ForEach(writes, Note);
    }

    private Journal JournalOf(Write[] writes)
    {
        var journal = new Journal();
        RowArena arena = world.Engine.Arena;
        foreach ((int key, int? value) in writes)
        {
            journal.Add(Table, value is null ? arena.AllocateRow(Tuple(key)) | 1 : arena.AllocateRow(Row(key, value.Value)), previous: 0);
        }

        return journal;
    }

    private void FreeUnused(Journal journal, bool isApplied)
    {
        foreach (JournalEntry entry in journal.Entries.Where(entry => !isApplied || entry.Kind == JournalKind.Delete))
        {
            world.Engine.Arena.FreeRow(entry.Row);
        }
    }

    private void Note(Write write)
    {
        model.Remove(write.Key);
        if (write.Value is { } value)
        {
            model[write.Key] = value;
        }
    }

    private List<string> ModelByValue() => [.. model.OrderBy(row => row.Value).Select(Text)];

    private static string Text(KeyValuePair<int, int> row) => $"{row.Key},{row.Value},k{row.Key}";

    /// <summary>Also checks the trees' structure, and that the arena holds exactly the rows and nodes of the tables.</summary>
    private void AssertTableIsModel()
    {
        Assert.Equal(model.Select(Text), world.Rows(Table));
        Assert.Equal(ModelByValue(), world.Rows(Table, index: 1));
        Assert.Equal(model.OrderBy(row => $"k{row.Key}", StringComparer.Ordinal).Select(Text), world.Rows(Table, index: 2));
        Assert.All(world.Engine.Catalog.Find(Table)!.Indexes, index => RowTreeTests.CheckNodes(index.Tree!));

        Enumerable.Range(0, 1000).ToList().ForEach(_ => world.Engine.TryFreeReleased());
        world.Engine.FreeGarbage(null);
        IEnumerable<SpaceStatistics> tables = world.Engine.Schema.Spaces.Select(space => world.Engine.Statistics(space.Id));
        Assert.Equal(tables.Sum(table => table.RowBytes + table.IndexBytes), world.Engine.UsedMemory);
    }

    /// <param name="Value">Null deletes the row.</param>
    private readonly record struct Write(int Key, int? Value);
}
