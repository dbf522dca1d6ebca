using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>
/// Owners, privileges and the roles of policies. Users are matched by name. Nobody gets more rights than he had: no default privilege
/// is applied, and the objects of a missing owner go to a new role of that name rather than to admin.
/// </summary>
/// <param name="requester">
/// Of RESTORE DATABASE. Users are then matched by id instead. <see cref="RestoreRequester"/> has checked that all owners exist.
/// </param>
internal sealed class RestoredRights(DdlContext context, Relocation places, RestoreReport report, uint? requester)
{
    private readonly UserCatalog present = UserCatalog.Load(context.Transaction);
    private readonly Dictionary<uint, uint> created = [];

    /// <summary>The present id of an owner.</summary>
    public uint Owner(uint id)
    {
        if (Find(id) is { } found)
        {
            return found;
        }

        string name = NameOf(id);
        if (requester is { } user)
        {
            report.LeaveOut($"user {name}: it does not exist, so its large objects belong to the user who restores them");
            return user;
        }

        if (present.Users.Count + created.Count >= UserCatalog.CountMax)
        {
            throw new DbException(
                SqlStates.ProgramLimitExceeded, $"owner {name} does not exist, and the cluster has reached its limit of users and roles",
                hint: "drop a user or a role");
        }

        var role = new UserEntry(UserRows.TakeId(context.Transaction, present), name, IsRole: true, UserCatalog.Admin, null, "");
        UserRows.Put(context.Transaction, role, 1);
        context.Audit(CatalogKind.Role, "create", "created", name);
        report.LeaveOut($"user {name}: it does not exist, so its objects belong to a new role of that name, which cannot log in");
        return created[id] = role.Id;
    }

    /// <summary>The placement of a restored database or schema. One that is filled keeps its own.</summary>
    public string? Placement(RestoredObject one, string? existing, string? past)
    {
        if (existing is null && past is not null && requester is { } user && !PlacementDdl.MayPlace(context, user))
        {
            report.Note($"{one.Name} is not placed at {past}: that needs UPDATE on _pico_replicaset");
            return null;
        }

        return existing ?? past;
    }

    /// <summary>Null for a policy all of whose roles are gone: an empty list would mean everybody.</summary>
    public PolicyDef? Policy(CatalogObject part)
    {
        var policy = (PolicyDef)part.Definition!;
        uint[] roles = [.. policy.Roles.Select(Find).OfType<uint>()];
        if (roles.Length < policy.Roles.Count)
        {
            string missing = string.Join(", ", policy.Roles.Where(role => Find(role) is null).Select(NameOf));
            report.LeaveOut(part,
                $"{(roles.Length == 0 ? "it applies only" : "it is restored, but no longer applies")} to {missing}, which does not exist");
        }

        return roles.Length == 0 && policy.Roles.Count > 0
            ? null
            : policy with { Roles = roles, Using = places.Text(policy.Using), Check = places.Text(policy.Check) };
    }

    /// <summary>The rows of large objects hold the ids of users. A grantee that is gone loses its privileges.</summary>
    public void WriteLargeObjects()
    {
        foreach (RestoredObject one in places.Restored.Where(one => one.Past.Definition is TableDef past && LargeObjectEntry.AreIn(past)))
        {
            LargeObjectOwners.Change(context, (TableDef)context.Catalog.RelationIn(one.Schema!.Oid, one.Name)!, entry => new(
                entry.Oid, Owner(entry.Owner), Present(entry.Readers), Present(entry.Writers)));
        }

        uint[] Present(IEnumerable<uint> ids) => [.. ids.Select(Find).OfType<uint>()];
    }

    /// <summary>
    /// Call this after all owners are known. An empty schema or database that was filled loses the privileges that it had.
    /// </summary>
    public void WritePrivileges()
    {
        foreach (RestoredObject place in places.Restored.Where(one => one.Schema is null))
        {
            context.DeletePrivileges(place.Past.Kind.Name, place.Oid);
            DefaultPrivilegeDdl.DeleteIn(context, place.Oid);
        }

        foreach (CatalogObject part in places.Past.Objects.Where(one => one.Definition is PrivilegeEntry && places.IsRestored(one.Oid)))
        {
            Write(part, (PrivilegeEntry)part.Definition!);
        }
    }

    private void Write(CatalogObject part, PrivilegeEntry entry)
    {
        uint? creator = DefaultPrivileges.Is(entry) ? DefaultPrivileges.OwnerOf(entry) : null;
        if (new[] { entry.GranteeId, entry.PassedBy, creator }.FirstOrDefault(id => id is { } user && Find(user) is null) is { } missing)
        {
            report.LeaveOut(part, $"user {NameOf(missing)} does not exist");
            return;
        }

        uint oid = places.Oid(part.Oid);
        long id = creator is not null ? ((long)Find(creator.Value)! << 32) | oid
            : entry.ObjectType == "routine" ? oid - CatalogOids.Routine(0)
            : places.Find(part.Oid)!.Past.Definition is TableDef ? context.SpaceOf(oid)
            : oid;
        PrivilegeEntry granted = entry with
        {
            GrantorId = Find(entry.GrantorId) ?? UserCatalog.Admin,
            GranteeId = Find(entry.GranteeId)!.Value,
            PassedBy = entry.PassedBy is { } passer ? Find(passer) : null,
            ObjectId = id,
        };
        UserRows.Put(context.Transaction, granted, 1);
    }

    private string NameOf(uint id) => places.Past.State.Users.Find(id)?.Name ?? $"dropped_user_{id}";

    private uint? Find(uint id) =>
        id < UserCatalog.FirstId ? id
        : requester is not null ? present.Find(id)?.Id
        : created.TryGetValue(id, out uint role) ? role : present.Find(NameOf(id))?.Id;
}
