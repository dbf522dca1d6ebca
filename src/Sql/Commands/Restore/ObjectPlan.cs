using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>
/// Decides which objects a restore writes, and under which oids and names.
///
/// 1. The named objects are restored.
/// 2. An object that they need is linked to the existing one of its name. If there is none, it is restored, unless it is a table.
/// 3. Where they return under their own names, the missing objects that depended on them are restored too.
/// </summary>
internal sealed class ObjectPlan
{
    private readonly RestoreRoots roots;
    private readonly Relocation places;
    private readonly RestoreReport report;
    private readonly CatalogState present;
    private readonly FreeOids free;
    private readonly NamespacePlan namespaces;
    private readonly ILookup<uint, CatalogObject> parts;
    private readonly Dictionary<uint, ObjectWish> wishes;

    /// <summary>For each object that was asked for: the object whose absence keeps it out, or null.</summary>
    private readonly Dictionary<uint, CatalogObject?> obstacles = [];

    public ObjectPlan(DdlContext context, RestoreRoots roots, Relocation places, RestoreReport report)
    {
        (this.roots, this.places, this.report, present) = (roots, places, report, context.State);
        free = new FreeOids(context);
        namespaces = new NamespacePlan(context, roots, places, free);
        parts = roots.Past.Objects.Where(one => one.Kind.Scope == KindScope.Part).ToLookup(one => one.Oid);
        wishes = roots.All.ToDictionary(root => root.Object.Oid, root => root.Wish);
    }

    public uint Database => places.Database;

    /// <summary>Parts of existing objects that an undrop puts back.</summary>
    public List<CatalogObject> LostParts { get; } = [];

    public void Make(IReadOnlyDictionary<uint, uint> staged)
    {
        namespaces.Make();
        if (present.Catalog.Namespaces.FindDatabase(places.Database) is { } target && target.Collation != roots.Database.Collation)
        {
            report.Note($"text without a collation of its own was ordered by \"{roots.Database.Collation.Name}\", "
                + $"and is ordered by \"{target.Collation.Name}\" in database {target.Name}");
        }

        foreach ((TableDef table, ObjectWish wish) in roots.Tables)
        {
            PlaceTable(table, wish, staged[table.SpaceId]);
        }

        foreach (CatalogObject one in roots.All.Select(root => root.Object).Where(one => one.Schema is not null))
        {
            Want(one);
        }

        foreach ((CatalogObject stray, TableDef root) in roots.Strays)
        {
            report.LeaveOut(stray, $"it is restored only with {root.StoredName}; {RestoreRoots.PartitionAdvice}");
        }

        AddDependents([.. wishes.Where(root => root.Value.From == root.Value.To).Select(root => root.Key)]);
    }

    private void PlaceTable(TableDef table, ObjectWish wish, uint space)
    {
        CatalogObject one = roots.Find(table.Oid)!;
        SchemaDef schema = namespaces.For(one, wish);
        string name = table.PartitionLink is not null ? Claim(one, schema, wish)
            : free.TryClaim(schema, wish.To.Table ?? table.Name) ? wish.To.Table ?? table.Name
            : throw new DbException(
                SqlStates.DuplicateTable,
                $"{(wish.To.Table is null ? one.Name : wish.To)} already exists; a restore never overwrites objects",
                hint: "give the restored table another name with --as");
        places.Add(new RestoredObject(one, CatalogOids.Table(space), schema, name)
        {
            IsCopy = wish.From != wish.To,
            IndexNames = parts[table.Oid].Where(part => part.Kind == CatalogKind.Index)
                .ToDictionary(part => ((TableIndex)part.Definition!).Storage.Id, part => Claim(part, schema, wish)),
        });
    }

    /// <summary>The name of an index, a sequence, a partition or a type. What belongs to a renamed table is named after it.</summary>
    private string Claim(CatalogObject one, SchemaDef schema, ObjectWish? wish)
    {
        string wanted = wish is not { From.Table: { } old, To.Table: { } table } || old == table ? one.OwnName
            : one.OwnName.StartsWith(old, StringComparison.Ordinal) ? table + one.OwnName[old.Length..]
            : $"{table}_{one.OwnName}";
        string name = free.Claim(schema, wanted);
        if (name != wanted)
        {
            string reason = one.Definition is UserType ? "the type of that name has changed since" : "that name is in use";
            bool isCopy = roots.Request.Wishes.All(other => other.From != other.To);
            string what = isCopy ? RestoreLine.Note : RestoreLine.LeftOut;
            report.Add(new RestoreLine(what, $"the name of {one}: {reason}, so it is called {name}"));
        }

        return name;
    }

    private void Want(CatalogObject one)
    {
        if (Obtain(one) is { } obstacle)
        {
            report.LeaveOut(one, ReferenceEquals(obstacle, one) ? "its name is in use" : $"it needs {obstacle}, which does not exist");
        }
    }

    /// <summary>Restores or links an object. Returns the object whose absence keeps it out, or null.</summary>
    private CatalogObject? Obtain(CatalogObject one)
    {
        StackGuard.Check();
        if (obstacles.TryAdd(one.Oid, null))
        {
            obstacles[one.Oid] = Place(one);
            if (places.IsRestored(one.Oid))
            {
                // the parent of a foreign key is looked for here; LinkedParts names a part whose need is not met
                Array.ForEach([.. parts[one.Oid].Prepend(one).SelectMany(Needs)], need => Obtain(need));
            }
        }

        return obstacles[one.Oid];
    }

    private IEnumerable<CatalogObject> Needs(CatalogObject one) => places.Needs(one).Select(roots.Find).OfType<CatalogObject>();

    private CatalogObject? Place(CatalogObject one)
    {
        ObjectWish? wish = wishes.GetValueOrDefault(one.Oid);
        if (places.IsRestored(one.Oid) || (wish is null && one.Definition is Relation && TryLink(one)))
        {
            return null;
        }

        if (one.Definition is TableDef)
        {
            return one;
        }

        // a type or a function is recognized by the types that it is made of, so those come first
        IEnumerable<CatalogObject> needs = one.Definition is ViewDef ? Needs(one) : one.Uses.Select(roots.Find).OfType<CatalogObject>();
        if (needs.Select(Obtain).FirstOrDefault(missing => missing is not null) is { } obstacle)
        {
            return obstacle;
        }

        if (wish is null && TryLink(one))
        {
            return null;
        }

        SchemaDef schema = wish is null ? namespaces.For(one.Schema!) : namespaces.For(one, wish);
        if (one.Definition is ViewDef && !free.TryClaim(schema, one.OwnName))
        {
            return one;
        }

        string name = one.Definition is SequenceDef or UserType ? Claim(one, schema, wish) : one.OwnName;
        places.Add(new RestoredObject(one, free.Next(one), schema, name));
        return null;
    }

    private bool TryLink(CatalogObject one)
    {
        uint? oid = namespaces.Find(one.Schema!) is { } schema
            ? KindRules.Of(one).Match(present.Catalog, schema, one, places, report)
            : null;
        if (oid is { } found)
        {
            places.Link(one.Oid, found);
        }

        return oid is not null;
    }

    /// <param name="returned">The oids of the objects that return under their own names.</param>
    private void AddDependents(HashSet<uint> returned)
    {
        (CatalogObject Object, uint[] Needs)[] others = returned.Count == 0 ? [] :
        [
            .. roots.Past.Objects.Where(one => one.Schema?.Database == roots.Database.Oid && !roots.Has(one.Oid))
                .Select(one => (one, places.Needs(one).ToArray())),
        ];
        for (int known = 0; known < returned.Count;)
        {
            known = returned.Count;
            foreach ((CatalogObject one, uint[] needs) in others.Where(other => other.Object.Kind.Scope == KindScope.Whole))
            {
                if (one.Definition is not TableDef && returned.Overlaps(needs) && !returned.Contains(one.Oid) && !IsChangedType(one))
                {
                    Want(one);
                    returned.UnionWith(places.IsRestored(one.Oid) ? [one.Oid] : []);
                }
            }
        }

        ILookup<uint, CatalogObject> existing = CatalogListing.Of(present).ToLookup(one => one.Oid);
        foreach ((CatalogObject part, uint[] needs) in others.Where(other => other.Object.Kind.Scope == KindScope.Part))
        {
            if (returned.Overlaps(needs) && !places.IsRestored(part.Oid) && FindExisting(roots.Find(part.Oid)!) is { } whole
                && !existing[whole].Any(now => now.Kind == part.Kind && now.OwnName == part.OwnName))
            {
                AddLostPart(part, whole);
            }
        }
    }

    /// <summary>A composite type outlives the types of its attributes. It is not restored a second time for them.</summary>
    private bool IsChangedType(CatalogObject one) => one.Definition is UserType && FindExisting(one) is not null;

    private uint? FindExisting(CatalogObject whole) => namespaces.Find(whole.Schema!) is not { } schema ? null
        : whole.Definition is UserType ? present.Catalog.Types.Find(schema.Oid, whole.OwnName)?.Type.Oid
        : present.Catalog.RelationIn(schema.Oid, whole.OwnName)?.Oid;

    private void AddLostPart(CatalogObject part, uint whole)
    {
        if (!roots.Request.IsUndrop)
        {
            report.LeaveOut(part, "it belongs to an existing object, which only --undrop changes");
            return;
        }

        if (present.Catalog.FindRelation(whole) is not null)
        {
            places.Link(part.Oid, whole);
        }

        Array.ForEach([.. Needs(part)], need => Obtain(need));
        LostParts.Add(part);
    }
}
