using Picodata.Sql.Deparsing;

namespace Picodata.Sql.Commands;

/// <summary>Finds the parts of the catalog that a change must lock, from the changed objects before and after it.</summary>
internal sealed class NeededLocks
{
    private readonly IReadOnlyList<CatalogSnapshot> catalogs;
    private readonly HashSet<CatalogPart> exclusive = [], shared = [];

    /// <summary>The objects that the changed ones build on, as far as they are not yet in <see cref="shared"/>.</summary>
    private HashSet<uint> bases = [];

    /// <param name="catalogs">
    /// From the statement's beginning to its end. A name counts with its meaning in each, because others may have dropped or renamed its
    /// object meanwhile.
    /// </param>
    public NeededLocks(IReadOnlyList<CatalogSnapshot> catalogs, IReadOnlySet<uint> changed)
    {
        this.catalogs = catalogs;
        (CatalogSnapshot before, CatalogSnapshot after) = (catalogs[0], catalogs[^1]);
        ILookup<uint, CatalogObject> old = CatalogListing.Of(before, changed).ToLookup(one => one.Oid);
        ILookup<uint, CatalogObject> now = CatalogListing.Of(after, changed).ToLookup(one => one.Oid);
        foreach (uint oid in changed.Order())
        {
            exclusive.Add(CatalogPart.Definition(oid));
            AddContainers(before, old[oid].FirstOrDefault());
            AddContainers(after, now[oid].FirstOrDefault());
            AddMembers(before.FindSchema(oid), after.FindSchema(oid), oid);
            AddNames(now[oid]);
            foreach (CatalogObject part in Affected([.. old[oid]], [.. now[oid]]))
            {
                AddBases(part);
            }
        }

        ShareBases();
    }

    public IEnumerable<CatalogPart> Exclusive => exclusive;

    public IEnumerable<CatalogPart> Shared => shared.Except(exclusive);

    /// <summary>
    /// The object itself, and its parts that are new or changed. Others have seen the rest, such as an old foreign key, and respect it.
    /// A column's new type changes the meaning of all parts.
    /// </summary>
    private static IEnumerable<CatalogObject> Affected(CatalogObject[] old, CatalogObject[] now)
    {
        bool isRetyped = old is [{ Definition: Relation was }, ..] && now is [{ Definition: Relation relation }, ..]
            && was.Columns.Zip(relation.Columns).Any(pair => pair.First.DeclaredType.Oid != pair.Second.DeclaredType.Oid);
        ILookup<(CatalogKind, string), CatalogObject> known = old.ToLookup(part => (part.Kind, part.OwnName));
        return now.Where(part => isRetyped || part.Kind.Scope == KindScope.Whole || !known[(part.Kind, part.OwnName)].Any(
            other => other.Texts.SequenceEqual(part.Texts) && other.Uses.SequenceEqual(part.Uses) && HasSameKey(other, part)));
    }

    private static bool HasSameKey(CatalogObject one, CatalogObject other) =>
        one.Definition is not ForeignKey key
        || (other.Definition is ForeignKey second && key.ParentColumns.SequenceEqual(second.ParentColumns));

    /// <summary>The partitions of a tree must agree with each other, so a change of one excludes changes of all.</summary>
    private void AddContainers(CatalogSnapshot catalog, CatalogObject? whole)
    {
        if (whole?.Schema is { } schema)
        {
            shared.Add(CatalogPart.Members(schema.Oid));
        }

        if (catalog.PartitionOf(whole?.Definition as TableDef) is { } partition)
        {
            exclusive.Add(CatalogPart.Definition(partition.Root.Table.Oid));
        }
    }

    /// <summary>A schema's owner, comment and rights do not concern those who change its objects.</summary>
    private void AddMembers(SchemaDef? old, SchemaDef? now, uint oid)
    {
        if ((old?.Name, old?.Replicaset) != (now?.Name, now?.Replicaset))
        {
            exclusive.Add(CatalogPart.Members(oid));
        }
    }

    private void AddNames(IEnumerable<CatalogObject> parts)
    {
        foreach (CatalogObject one in parts.Where(part => part.Kind.Scope == KindScope.Whole || part.Kind == CatalogKind.Index))
        {
            uint container = one.Schema?.Oid ?? (one.Definition as SchemaDef)?.Database ?? 0;
            exclusive.Add(one.Definition is StoredFunction or RoutineDef
                ? CatalogPart.RoutineName(container, one.OwnName)
                : CatalogPart.Name(container, one.OwnName));
        }
    }

    private void AddBases(CatalogObject one)
    {
        bases.UnionWith(one.Uses);
        bases.Add((one.Definition as SequenceDef)?.OwnerTableOid ?? 0);
        foreach (TextName name in one.Texts.OfType<string>().SelectMany(TextNames.In))
        {
            bases.UnionWith(catalogs.SelectMany(catalog =>
                TextNames.Resolve(catalog.OfTexts, name) is { IsSystem: false } schema ? Meant(catalog, name, schema.Oid) : []));
        }
    }

    /// <summary>A call may mean any overload, or a cast to a type of that name. A leading underscore may mean an array.</summary>
    private static IEnumerable<uint> Meant(CatalogSnapshot catalog, TextName name, uint schema) => name.Kind switch
    {
        NameKind.Relation => [catalog.RelationIn(schema, name.Name)?.Oid ?? 0],
        NameKind.Type => [CatalogListing.OwnerOf(catalog.TypeIn(schema, name.Name) ?? catalog.TypeIn(schema, name.Name[1..]))],
        _ => catalog.StoredRoutines.Named(name.Kind, schema, name.Name).Select(one => one.Oid)
            .Append(catalog.Types.Find(schema, name.Name)?.Type.Oid ?? 0),
    };

    /// <summary>A view depends on the tables under the views that it reads, and on the types of their columns.</summary>
    private void ShareBases()
    {
        while (true)
        {
            HashSet<uint> found = [.. bases.Where(oid => oid != 0 && shared.Add(CatalogPart.Definition(oid)))];
            if (found.Count == 0)
            {
                return;
            }

            bases = [];
            foreach (CatalogObject whole in catalogs.SelectMany(catalog => CatalogListing.Of(catalog, found))
                .Where(one => one.Kind.Scope == KindScope.Whole))
            {
                shared.Add(CatalogPart.Members(whole.Schema!.Oid));
                if (whole.Definition is not SequenceDef)
                {
                    AddBases(whole);
                }
            }
        }
    }
}
