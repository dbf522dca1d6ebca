using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>An extension of PostgreSQL that is built in (docs/sql/extensions.md).</summary>
/// <param name="Version">That of PostgreSQL 15.</param>
internal sealed record Extension(string Name, string Version, string Description)
{
    /// <summary>Oids follow from the position, so new ones go at the end.</summary>
    public static IReadOnlyList<Extension> All { get; } =
    [
        new("btree_gin", "1.3", "plain columns in GIN indexes"),
        new("btree_gist", "1.7", "plain columns in GiST indexes and exclusion constraints"),
        new("citext", "1.6", "text that compares without regard to case"),
        new("fuzzystrmatch", "1.1", "edit distances and Soundex"),
        new("hstore", "1.8", "sets of keys with values"),
        new("intarray", "1.5", "functions and operators for arrays of integers"),
        new("ltree", "1.2", "paths of labels in a tree"),
        new("pg_stat_statements", "1.10", "the costs of statements"),
        new("pg_trgm", "1.6", "similarity and search by trigrams"),
        new("pgcrypto", "1.3", "hashes, passwords and ciphers"),
        new("unaccent", "1.1", "text without accents"),
        new("uuid-ossp", "1.1", "generators of UUIDs"),
        new("tablefunc", "1.0", "crosstab and normal_rand"),
    ];

    public uint Oid => CatalogOids.Extension((uint)All.TakeWhile(other => other != this).Count());

    /// <summary>Release 0.2.0 accepted CREATE EXTENSION for it from anybody, and any number of times.</summary>
    public bool IsAlwaysAccepted => Name is "pgcrypto" or "uuid-ossp";

    public static Extension? Find(string name) => All.FirstOrDefault(extension => extension.Name == name);
}

/// <summary>The record of CREATE EXTENSION: <c>[name, owner, comment]</c> in the row of its schema.</summary>
public sealed record CreatedExtension(string Name, uint Owner, string? Comment)
{
    internal void Write(RowBuilder row) => row.Array(3).Text(Name).Number(Owner).TextOrNil(Comment);

    internal static CreatedExtension[] ReadAll(ref MsgPackReader row)
    {
        var all = new CreatedExtension[row.ReadArrayHead()];
        for (int i = 0; i < all.Length; i++)
        {
            row.ReadArrayHead();
            all[i] = new CreatedExtension(row.ReadString(), row.ReadUInt32(), TableExtras.ReadNullable(ref row));
        }

        return all;
    }
}
