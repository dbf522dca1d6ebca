using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Scaffolding;
using Microsoft.EntityFrameworkCore.Scaffolding.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql.EntityFrameworkCore.PostgreSQL.Scaffolding.Internal;
using Xunit;

namespace Picodata.Clients;

internal static class EfCoreProgram
{
    public static async Task RunAsync(string address)
    {
        await using var db = new Library(address);
        await db.Database.MigrateAsync("First");

        // The script that deployments run: each step is a DO block that looks at the history table first.
        string script = db.GetService<IMigrator>().GenerateScript(options: MigrationsSqlGenerationOptions.Idempotent);
        await db.Database.ExecuteSqlRawAsync(script.Replace("{", "{{").Replace("}", "}}"));
        Assert.Empty(await db.Database.GetPendingMigrationsAsync());

        await QueryAsync(db);
        await ConflictAsync(db, address);
        Introspect(Scaffold(db, address));
        await db.Database.MigrateAsync(Migration.InitialDatabase);
        Assert.Empty(Scaffold(db, address).Tables);
    }

    private static async Task QueryAsync(Library db)
    {
        var hills = new Book { Title = "Hills", Price = 5, Languages = ["en", "ru"], Facts = new Facts { Pages = 120 } };
        db.Add(new Author { Name = "Bob", Books = [hills, new Book { Title = "Lakes", Price = 10.5m }] });
        Assert.Equal(3, await db.SaveChangesAsync());
        Assert.Equal(2, hills.AuthorId);

        List<Author> authors = await db.Authors.AsNoTracking().Include(author => author.Books.OrderBy(book => book.Title).Take(1)).OrderBy(author => author.Name).ToListAsync();
        Assert.Equal(["Ann Rivers", "Bob Hills"], authors.Select(author => $"{author.Name} {author.Books.Single().Title}"));
        Assert.Same(hills, await db.Books.SingleAsync(book => book.Languages.Contains("ru") && book.Facts.Pages > 100));
        string[] names = ["Ann", "Eve"];
        Assert.Equal(1, await db.Books.Where(book => db.Authors.Any(author => author.Id == book.AuthorId && names.Contains(author.Name)))
            .ExecuteUpdateAsync(set => set.SetProperty(book => book.Price, book => book.Price + 1).SetProperty(book => book.Facts.Pages, 7)));

        await using (IDbContextTransaction transaction = await db.Database.BeginTransactionAsync())
        {
            await db.Authors.Where(author => author.Name.StartsWith("Bo")).ExecuteDeleteAsync();
            Assert.Equal(1, await db.Books.CountAsync());
            await transaction.RollbackAsync();
        }

        Assert.Equal([1m, 15.5m], await db.Authors.OrderBy(author => author.Id).Select(author => author.Books.Sum(book => book.Price)).ToListAsync());
    }

    private static async Task ConflictAsync(Library db, string address)
    {
        await using var other = new Library(address);
        Author mine = await db.Authors.SingleAsync(author => author.Name == "Bob");
        Author theirs = await other.Authors.Include(author => author.Books).SingleAsync(author => author.Name == "Bob");
        theirs.Name = "Robert";
        theirs.Books.ForEach(book => book.Price++);
        await other.SaveChangesAsync();
        Assert.NotEqual(mine.Version, theirs.Version);

        mine.Name = "Bobby";
        await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => db.SaveChangesAsync());
        await db.Entry(mine).ReloadAsync();
        Assert.Equal(theirs.Version, mine.Version);
        mine.Name = "Bobby";
        Assert.Equal(1, await db.SaveChangesAsync());

        mine.Books[0].Title = "Seas";
        await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => db.SaveChangesAsync());
    }

    /// <summary>What <c>dotnet ef dbcontext scaffold</c> reads from the database.</summary>
    private static DatabaseModel Scaffold(Library db, string address)
    {
#pragma warning disable EF1001 // the public way to it is the command line tool
        return new NpgsqlDatabaseModelFactory(db.GetService<IDiagnosticsLogger<DbLoggerCategory.Scaffolding>>()).Create(address, new DatabaseModelFactoryOptions());
#pragma warning restore EF1001
    }

    private static void Introspect(DatabaseModel model)
    {
        DatabaseTable books = model.Tables.Single(table => table.Name == "Books");
        Assert.Equal(
            ["Id bigint", "AuthorId integer", "Title text", "Price numeric(8,2)", "Languages text[]", "Facts jsonb"],
            books.Columns.Select(column => $"{column.Name} {column.StoreType}"));
        Assert.Equal("IdentityByDefaultColumn", books.PrimaryKey!.Columns.Single()["Npgsql:ValueGenerationStrategy"]?.ToString());
        DatabaseForeignKey key = Assert.Single(books.ForeignKeys);
        Assert.Equal(("Authors", ReferentialAction.Cascade), (key.PrincipalTable.Name, key.OnDelete));
        Assert.Equal("As on the cover", key.PrincipalTable.Columns[1].Comment);
        DatabaseIndex index = books.Indexes.Single(index => index.IsUnique);
        Assert.Equal([false, true], index.IsDescending);
        Assert.Contains("\"Price\" > ", index.Filter);
        DatabaseSequence sequence = Assert.Single(model.Sequences);
        Assert.Equal(("Orders", "integer", 1000, 10), (sequence.Name, sequence.StoreType, sequence.StartValue, sequence.IncrementBy));
    }
}
