using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>What a transaction did to one object.</summary>
/// <param name="Before">Null for an object that it created.</param>
/// <param name="After">Null for an object that it dropped.</param>
public sealed record CatalogChange(CatalogObject? Before, CatalogObject? After)
{
    public CatalogKind Kind => (Before ?? After)!.Kind;

    public override string ToString() => (Before, After) switch
    {
        (null, _) => Kind == CatalogKind.Privilege ? $"GRANT {After!.Name}" : $"CREATE {Kind.Word} {After!.Name}",
        (_, null) => Kind == CatalogKind.Privilege ? $"REVOKE {Before.Name}" : $"DROP {Kind.Word} {Before.Name}",
        _ => Before.Name == After.Name ? $"ALTER {Kind.Word} {After.Name}" : $"RENAME {Kind.Word} {Before.Name} TO {After.Name}",
    };
}

/// <summary>Follows a catalog through a log, and tells which objects each transaction created, changed and dropped.</summary>
/// <param name="rows">The system spaces before the first transaction. They stay the caller's to dispose of.</param>
public sealed class CatalogHistory(ReplayedRows rows)
{
    /// <summary>The names that the last transaction has given to schemas, before it dropped any.</summary>
    private readonly Dictionary<uint, string> lastNames = [];
    private CatalogState? state;
    private Dictionary<(CatalogKind, uint, string), CatalogObject> objects = [];

    /// <summary>True when the listing of <see cref="objects"/> is older than the rows.</summary>
    private bool isStale = true;

    /// <summary>Only transactions that delete rows of the catalog are described. The others then cost much less.</summary>
    public bool DropsOnly { get; init; }

    /// <summary>The parts of an object that is created or dropped are not listed.</summary>
    public IReadOnlyList<CatalogChange> Follow(LogTransaction transaction)
    {
        if (state is null)
        {
            Load();
        }

        (bool isChanged, bool drops) = (false, false);
        var erased = new HashSet<uint>();
        lastNames.Clear();
        foreach (ref readonly LogRow row in transaction.Rows)
        {
            RowBody body = row.Body;
            if (row.Header.Type != RequestType.Nop && IsOfCatalog(body.SpaceId, BytesOf(transaction, body), erased))
            {
                isChanged = true;
                drops |= row.Header.Type == RequestType.Delete || erased.Count > 0;
            }
        }

        bool isDescribed = DropsOnly ? drops : isChanged;
        if (isDescribed && isStale)
        {
            Load();
        }

        if (isChanged)
        {
            rows.Apply(transaction, (space, row) => IsOfCatalog(space, row.Span, erased));
            isStale = true;
        }

        return isDescribed ? Describe(erased) : [];
    }

    /// <summary>A schema under the name that it had when the last transaction dropped it. Other objects stay as they are.</summary>
    public CatalogObject AsLastNamed(CatalogObject one) =>
        one.Definition is SchemaDef schema && lastNames.TryGetValue(one.Oid, out string? name)
            ? one with { Name = one.Name[..^CatalogLoader.Quote(schema.Name).Length] + CatalogLoader.Quote(name) }
            : one;

    private static ReadOnlySpan<byte> BytesOf(LogTransaction transaction, RowBody body) =>
        transaction.Block.Bytes(body.Tuple.Exists ? body.Tuple : body.Key);

    private CatalogChange[] Describe(HashSet<uint> erased)
    {
        Dictionary<(CatalogKind, uint, string), CatalogObject> before = objects;
        Load();
        CatalogChange[] changes =
        [
            .. before.Keys.Union(objects.Keys)
                .SelectMany(key => Compare(before.GetValueOrDefault(key), objects.GetValueOrDefault(key), erased)),
        ];
        HashSet<uint> wholes =
        [
            .. changes.Where(change => change.Kind.Scope != KindScope.Part && (change.Before is null || change.After is null))
                .Select(change => (change.Before ?? change.After)!.Oid),
        ];
        return [.. changes.Where(change => change.Kind.Scope != KindScope.Part || !IsPartOf(wholes, (change.Before ?? change.After)!))];
    }

    private static bool IsPartOf(HashSet<uint> wholes, CatalogObject part) =>
        wholes.Contains(part.Oid) || (part.Definition is PrivilegeEntry entry && wholes.Contains(CatalogOids.Role(entry.GranteeId)));

    /// <summary>An oid is free again after a DROP, so one transaction can give it to another object.</summary>
    private static CatalogChange[] Compare(CatalogObject? before, CatalogObject? after, HashSet<uint> erased)
    {
        if (before is null || after is null)
        {
            return [new(before, after)];
        }

        bool isRenamed = before.Kind.Scope != KindScope.Part && before.Name != after.Name;
        bool isRedefined = !before.Texts.SequenceEqual(after.Texts) || BodyOf(before) != BodyOf(after);
        return before.Kind.Scope == KindScope.Whole && erased.Contains(before.Oid) ? [new(before, null), new(null, after)]
            : isRenamed || isRedefined ? [new(before, after)]
            : [];
    }

    private static string? BodyOf(CatalogObject one) => (one.Definition as StoredFunction)?.Body ?? (one.Definition as RoutineDef)?.Body;

    /// <param name="erased">Gets the oids of the schemas, functions and sequences whose rows are deleted.</param>
    private bool IsOfCatalog(uint space, ReadOnlySpan<byte> tupleOrKey, HashSet<uint> erased)
    {
        if (space is not (SystemSpaces.Schema or SystemSpaces.Sequence))
        {
            return space is not (SystemSpaces.SequenceData or SystemSpaces.Cluster or SystemSpaces.Truncate)
                && state!.Catalog.FindTableBySpace(space) is { IsSystem: true };
        }

        var reader = new MsgPackReader(tupleOrKey);
        bool isDeleted = reader.ReadArrayHead() == 1;
        if (space == SystemSpaces.Sequence)
        {
            erased.UnionWith(isDeleted ? [CatalogOids.Sequence(reader.ReadUInt32())] : []);
            return true;
        }

        string key = reader.ReadString();
        if (CatalogKey.Schema.IdIn(key) is { } schema)
        {
            string name = isDeleted ? "" : SchemaDef.Read(schema, ref reader).Name;
            if (name.Length == 0)
            {
                erased.Add(schema);
            }
            else if (!erased.Contains(schema))
            {
                lastNames[schema] = name;
            }
        }
        else if (isDeleted && CatalogKey.Function.IdIn(key) is { } function)
        {
            erased.Add(CatalogOids.Routine(function));
        }

        return KeyFamily.Catalog.Matches(key);
    }

    private void Load()
    {
        using Transaction reading = rows.BeginReading();
        state = PastCatalog.Load(reading, PastCatalog.AnyTier, state);
        (objects, isStale) = ([], false);
        foreach (CatalogObject one in CatalogListing.Of(state))
        {
            // a view's row has its name as its key, so a view is known by that
            string name = one.Kind.Scope == KindScope.Part || one.Kind == CatalogKind.View ? one.OwnName : "";
            objects[(one.Kind == CatalogKind.Partition ? CatalogKind.Table : one.Kind, one.Oid, name)] = one;
        }
    }
}
