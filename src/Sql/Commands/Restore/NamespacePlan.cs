using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>Decides which database and which schemas the objects of a restore go to.</summary>
internal sealed class NamespacePlan(DdlContext context, RestoreRoots roots, Relocation places, FreeOids free)
{
    private readonly Namespaces present = context.Catalog.Namespaces;
    private readonly Dictionary<string, SchemaDef> restored = [];

    private IReadOnlyList<CatalogObject> Existing => field ??= CatalogListing.Of(context.State);

    /// <summary>Places the database, and the schemas that the request names. An existing one is filled only if it is empty.</summary>
    public void Make()
    {
        PlaceDatabase(roots.Request.Wishes[0]);
        foreach ((CatalogObject one, ObjectWish wish) in roots.All.Where(root => root.Object.Kind == CatalogKind.Schema))
        {
            string name = wish.To.Schema ?? one.OwnName;
            bool isReserved = one.OwnName == LargeObjectEntry.Schema ? name != one.OwnName
                : name.StartsWith("pg_", StringComparison.Ordinal) || name == SchemaDef.InformationSchema.Name;
            if (isReserved || restored.ContainsKey(name))
            {
                throw new DbException(SqlStates.ReservedName, $"a restored schema cannot be called {name}");
            }

            SchemaDef? existing = present.FindSchema(places.Database, name);
            RequireEmpty(wish, member => member.Oid == existing?.Oid);
            Restore(one, name, existing?.Oid);
        }
    }

    /// <summary>The schema of a named object.</summary>
    public SchemaDef For(CatalogObject one, ObjectWish wish) =>
        roots.Has(one.Schema!.Oid) || wish.From.Schema == wish.To.Schema ? For(one.Schema)
        : Find(wish.To.Schema!) ?? throw new DbException(
            SqlStates.InvalidSchemaName, $"there is no schema {wish.To.Schema} for {wish.To}",
            hint: "run CREATE SCHEMA, or specify another schema with --as");

    /// <summary>The schema that stands for one of the past. If it is missing, it is restored without its other members.</summary>
    public SchemaDef For(SchemaDef past) => Find(past) ?? Restore(roots.Find(past.Oid)!, past.Name, null);

    /// <summary>The same, but null if it is missing.</summary>
    public SchemaDef? Find(SchemaDef past) => Find(places.Find(past.Oid)?.Name ?? past.Name);

    /// <summary>Where the tables of one of these schemas are going to be placed; null if nowhere.</summary>
    public string? ReplicasetOf(SchemaDef schema)
    {
        bool mayPlace = roots.Request.Requester is not { } user || PlacementDdl.MayPlace(context, user);
        return present.FindSchema(schema.Oid)?.Replicaset ?? (mayPlace ? schema.Replicaset : null)
            ?? present.FindDatabase(places.Database)?.Replicaset
            ?? (mayPlace && places.IsRestored(roots.Database.Oid) ? roots.Database.Replicaset : null);
    }

    private SchemaDef? Find(string name) =>
        restored.GetValueOrDefault(name)
            ?? (present.FindSchema(places.Database, name) is { IsSystem: false, IsTemporary: false } one ? one : null);

    private void PlaceDatabase(ObjectWish wish)
    {
        CatalogObject past = roots.Find(roots.Database.Oid)!;
        DatabaseDef? existing = present.FindDatabase(wish.To.Database);
        if (existing is not null && !roots.Has(past.Oid))
        {
            places.Link(past.Oid, existing.Oid);
            return;
        }

        if (!roots.Has(past.Oid) && wish.To.Database != past.OwnName)
        {
            throw new DbException(
                SqlStates.InvalidCatalogName, $"there is no database {wish.To.Database}",
                hint: "run CREATE DATABASE, or specify another database with --as");
        }

        if (wish.To.Database is "postgres" or "template0" or "template1")
        {
            throw new DbException(SqlStates.ReservedName, $"a restored database cannot be called {wish.To.Database}");
        }

        RequireEmpty(wish, schema => schema.Database == existing?.Oid);
        places.Add(new RestoredObject(past, existing?.Oid ?? free.Next(past), null, wish.To.Database));
    }

    private void RequireEmpty(ObjectWish wish, Func<SchemaDef, bool> isIn)
    {
        if (Existing.FirstOrDefault(one => one.Schema is { } schema && isIn(schema)) is { } member)
        {
            throw new DbException(
                SqlStates.DuplicateObject, $"{wish.To.Kind} {wish.To} exists and holds {member}; a restore never overwrites objects",
                hint: $"give the restored {wish.To.Kind} another name with {(roots.Request.Requester is null ? "--as" : "AS")}");
        }
    }

    private SchemaDef Restore(CatalogObject past, string name, uint? existing)
    {
        // tables of the first public have the plainest names in the files, so it comes back under its own oid
        bool isFirst = (name, places.Database) is ("public", DatabaseDef.FirstOid) && present.FindSchema(CatalogOids.Public) is null;
        uint oid = existing ?? (isFirst ? CatalogOids.Public : free.Next(past));
        places.Add(new RestoredObject(past, oid, null, name));
        return restored[name] = (SchemaDef)past.Definition! with { Oid = oid, Name = name, Database = places.Database };
    }
}
