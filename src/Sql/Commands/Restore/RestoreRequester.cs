using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>
/// Decides what the user of RESTORE DATABASE may restore: only what the user owned, into a database that the user owns or may create.
/// Users are compared by id, because a name can pass to somebody else. So the backup must be of this cluster.
/// </summary>
internal sealed class RestoreRequester(CatalogState present, uint id)
{
    private readonly UserEntry user = present.Users.Find(id) ?? throw Denied("the user who started the restore was dropped");

    /// <summary>True when the owner still exists, and the user has its rights.</summary>
    public bool ActsFor(uint owner) => present.Users.Find(owner) is not null && present.Users.HasRightsOf(id, owner);

    /// <summary>42501 unless the user may fill or create the database.</summary>
    public void RequireTarget(string name)
    {
        var gate = new AccessGate(present.Users, user);
        if (present.Catalog.Namespaces.FindDatabase(name) is not { } target)
        {
            gate.RequireCreateDatabase();
            return;
        }

        gate.Require(AccessCommand.Restore, AccessObject.Of(target));
        if (FindObstacle(present, target) is { } obstacle)
        {
            throw Denied($"cannot restore into database {name}: {obstacle}");
        }
    }

    /// <summary>42501 unless the user may restore the database. A missing database gets the same error as somebody else's.</summary>
    public void RequireSource(CatalogState past, string name)
    {
        if (past.Catalog.Namespaces.FindDatabase(name) is not { } source || !ActsFor(source.Owner))
        {
            throw Denied($"the backup has no database {name} that belonged to {user.Name}");
        }

        if (FindObstacle(past, source) is { } obstacle)
        {
            throw Denied($"cannot restore database {name}: in the backup, {obstacle}");
        }

        if (WasGivenAway(past, source))
        {
            throw Denied($"cannot restore database {name}: the database or one of its tables now belongs to another user");
        }
    }

    /// <summary>Describes something in a database that the user could not have created; null if there is nothing.</summary>
    public string? FindObstacle(CatalogState state, DatabaseDef database)
    {
        foreach (CatalogObject one in CatalogListing.In(state, database))
        {
            if (one.Owner is { } owner && !ActsFor(owner) && !HoldsLargeObjects(one))
            {
                return $"{one} belongs to {state.Users.Find(owner)?.Name ?? "another user"}";
            }

            if (id != UserCatalog.Admin
                && SettingsOf(one).FirstOrDefault(name => SettingDef.TryFind(name) is { IsOfAdmin: true }) is { } set)
            {
                return $"{one} sets {set}, which only admin may set";
            }
        }

        return null;
    }

    /// <summary>These belong to admin in every database. The objects in them keep their owners, so a restore lends no right.</summary>
    private static bool HoldsLargeObjects(CatalogObject one) =>
        one.Definition is SchemaDef { Name: LargeObjectEntry.Schema } or (Relation { Schema: LargeObjectEntry.Schema } and not ViewDef);

    private static DbException Denied(string message) =>
        new(SqlStates.InsufficientPrivilege, message, hint: "the administrator can restore any database with `picodata restore`");

    private static IEnumerable<string> SettingsOf(CatalogObject one) => one.Definition switch
    {
        DatabaseDef database => database.Settings.Keys,
        StoredFunction function => function.Settings.Select(setting => setting.Name),
        _ => [],
    };

    /// <summary>The oid of a dropped database is used again, so a renamed database is recognized by the ids of its tables.</summary>
    private bool WasGivenAway(CatalogState past, DatabaseDef source)
    {
        Namespaces now = present.Catalog.Namespaces;
        HashSet<uint> tables = [.. CatalogListing.In(past, source).Where(one => one.Kind == CatalogKind.Table).Select(one => one.Oid)];
        return (now.FindDatabase(source.Oid) is { } same && same.Name == source.Name && !ActsFor(same.Owner))
            || CatalogListing.Of(present).Any(one => one.Kind == CatalogKind.Table && tables.Contains(one.Oid)
                && !((ActsFor(one.Owner!.Value) || HoldsLargeObjects(one)) && ActsFor(now.FindDatabase(one.Schema!.Database)!.Owner)));
    }
}
