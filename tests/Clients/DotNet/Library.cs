using System.ComponentModel.DataAnnotations;
using Microsoft.EntityFrameworkCore;

namespace Picodata.Clients;

/// <summary>The model after both migrations.</summary>
internal sealed class Library(string address) : DbContext
{
    public DbSet<Author> Authors => Set<Author>();

    public DbSet<Book> Books => Set<Book>();

    protected override void OnConfiguring(DbContextOptionsBuilder options) => options.UseNpgsql(address);

    protected override void OnModelCreating(ModelBuilder model) => model.Entity<Book>().ComplexProperty(book => book.Facts, facts => facts.ToJson());
}

internal sealed class Author
{
    public int Id { get; set; }

    public required string Name { get; set; }

    /// <summary>Npgsql's usual concurrency token: the system column xmin.</summary>
    [Timestamp]
    public uint Version { get; set; }

    public List<Book> Books { get; set; } = [];
}

internal sealed class Book
{
    public long Id { get; set; }

    public int AuthorId { get; set; }

    public required string Title { get; set; }

    [ConcurrencyCheck]
    public decimal Price { get; set; }

    public List<string> Languages { get; set; } = [];

    public Facts Facts { get; set; } = new();
}

internal sealed class Facts
{
    public int Pages { get; set; }
}
