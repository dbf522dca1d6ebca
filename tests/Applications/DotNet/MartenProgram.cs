using JasperFx;
using JasperFx.Events.Daemon;
using JasperFx.Events.Projections;
using Marten;
using Marten.Events;
using Marten.Patching;
using Npgsql;
using Weasel.Core;
using Xunit;

namespace Picodata.Applications;

internal static class MartenProgram
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);
    private static readonly DatabaseErrors Errors = new();
    private static readonly Guid Ann = Id(100), Savings = Id(200);

    public static async Task UseAsync(string connection)
    {
        await using DocumentStore store = Open(connection);
        await WriteDocumentsAsync(store);
        await using IDocumentSession session = store.LightweightSession();
        session.Events.StartStream<Account>(Savings, new Paid(1), new Paid(2));
        await session.SaveChangesAsync();
        (await session.Events.FetchForWriting<Account>(Savings)).AppendOne(new Paid(3));
        await session.SaveChangesAsync();

        using IProjectionDaemon daemon = await store.BuildProjectionDaemonAsync(logger: Errors);
        await daemon.StartAllAsync();
        Assert.Equal(6, await ProjectedAsync(daemon, store));

        // As after a rollback, a number is missing. The daemon must find out that no transaction can still commit it.
        await using var source = NpgsqlDataSource.Create(connection);
        await source.CreateCommand("SELECT nextval('mt_events_sequence')").ExecuteScalarAsync();
        session.Events.Append(Savings, new Paid(4));
        await session.SaveChangesAsync();
        Assert.Equal(10, await ProjectedAsync(daemon, store));

        await daemon.RebuildProjectionAsync<Account>(Patience, CancellationToken.None);
        Assert.Equal(10, (await session.LoadAsync<Account>(Savings))!.Sum);
        Errors.AssertNone();
        await daemon.StopAllAsync();
    }

    public static async Task CheckAsync(string connection)
    {
        await using DocumentStore store = Open(connection);
        await store.Storage.Database.AssertDatabaseMatchesConfigurationAsync();
        await using IDocumentSession session = store.LightweightSession();
        await QueryAsync(session);
        Assert.Equal([1, 2, 3, 4], (await session.Events.FetchStreamAsync(Savings, version: 4)).Select(one => ((Paid)one.Data).Amount));

        int sum = (await session.Events.AggregateStreamAsync<Account>(Savings))!.Sum;
        session.Events.Append(Savings, new Paid(5));
        await session.SaveChangesAsync();
        using IProjectionDaemon daemon = await store.BuildProjectionDaemonAsync(logger: Errors);
        await daemon.StartAllAsync();
        Assert.Equal(sum + 5, await ProjectedAsync(daemon, store));
        Errors.AssertNone();
        await daemon.StopAllAsync();
    }

    private static Guid Id(int number) => new(number, 0, 0, new byte[8]);

    private static DocumentStore Open(string connection) => DocumentStore.For(options =>
    {
        options.Connection(connection);
        options.Schema.For<Person>().Index(one => one.Name).Duplicate(one => one.Age).GinIndexJsonData().UseOptimisticConcurrency(true);
        options.Schema.For<Note>().SoftDeleted().FullTextIndex(note => note.Text);
        options.Projections.Snapshot<Account>(SnapshotLifecycle.Async);
    });

    private static async Task WriteDocumentsAsync(DocumentStore store)
    {
        await using IDocumentSession session = store.LightweightSession(), rival = store.LightweightSession();
        Note deleted = new() { Text = "a sleeping fox" };
        session.Store(new Person { Id = Ann, Name = "Ann", Age = 30, Tags = ["a", "b"], Children = [new("Kim", 3)] });
        session.Store(new Note { Text = "running foxes" }, new Note { Text = "a heron" }, deleted);
        await session.SaveChangesAsync();

        Person stale = (await rival.LoadAsync<Person>(Ann))!;
        session.Delete(deleted);
        session.Patch<Person>(Ann).Set(one => one.Name, "Anna");
        session.Patch<Person>(Ann).Append(one => one.Tags, "c");
        session.Patch<Person>(Ann).Increment(one => one.Age);
        await session.SaveChangesAsync();
        rival.Store(stale);
        await Assert.ThrowsAsync<ConcurrencyException>(() => rival.SaveChangesAsync());

        Person[] pupils = [.. Enumerable.Range(1, 20).Select(age => new Person { Id = Id(age), Name = $"Pupil {age}", Age = age })];
        await store.BulkInsertAsync(pupils[..15]);
        await store.BulkInsertAsync(pupils[10..], BulkInsertMode.IgnoreDuplicates);
    }

    private static async Task QueryAsync(IQuerySession session)
    {
        IQueryable<Person> people = session.Query<Person>();
        Assert.Equal(21, await people.CountAsync());
        Assert.Equal([31, 20, 19], await people.OrderByDescending(one => one.Age).Select(one => one.Age).Take(3).ToListAsync());
        Assert.Equal("Anna", (await people.SingleAsync(one => one.Age > 3 && one.Name.StartsWith("A") && one.Tags.Contains("c"))).Name);
        Assert.Equal(Ann, (await people.SingleAsync(one => one.Children.Any(child => child.Age > 2))).Id);
        Assert.Equal(Ann, (await people.SingleAsync(one => one.Children.Any(child => child.Name.StartsWith("K")))).Id);
        Assert.Equal(["a", "b", "c"], (await people.SelectMany(one => one.Tags).ToListAsync()).Order());
        Assert.Equal("running foxes", (await session.Query<Note>().SingleAsync(note => note.Text.PlainTextSearch("fox"))).Text);
    }

    private static async Task<int> ProjectedAsync(IProjectionDaemon daemon, DocumentStore store)
    {
        await daemon.WaitForNonStaleData(Patience);
        await using IQuerySession session = store.QuerySession();
        return (await session.LoadAsync<Account>(Savings))!.Sum;
    }
}

public sealed record Child(string Name, int Age);

public sealed record Paid(int Amount);

public sealed class Person
{
    public Guid Id { get; set; }

    public string Name { get; set; } = "";

    public int Age { get; set; }

    public string[] Tags { get; set; } = [];

    public List<Child> Children { get; set; } = [];
}

public sealed class Note
{
    public int Id { get; set; }

    public string Text { get; set; } = "";
}

public sealed partial class Account
{
    public Guid Id { get; set; }

    public int Sum { get; set; }

    public void Apply(Paid paid) => Sum += paid.Amount;
}
