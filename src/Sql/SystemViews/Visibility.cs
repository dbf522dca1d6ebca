using Picodata.Sql.Routines;

namespace Picodata.Sql.SystemViews;

/// <summary>What information_schema and helper functions show to a user: objects that he owns or has a privilege on.</summary>
internal sealed class Visibility(ISystemAccess session)
{
    private readonly UserCatalog? users = session.Users;
    private readonly uint user = session.Users is { } all ? all.Find(session.User)?.Id ?? UserCatalog.Guest : UserCatalog.Admin;

    public bool Owns(Relation relation) => user == UserCatalog.Admin || Owns(AccessObject.Of(relation));

    public bool Owns(AccessObject target) => user == UserCatalog.Admin || AccessGate.IsOwner(users!, user, target);

    public bool HasRightsOf(string role) =>
        user == UserCatalog.Admin || (users!.Find(role) is { } found && users.HasRightsOf(user, found.Id));

    /// <summary>The user has some privilege on the relation or on one of its columns.</summary>
    public bool Shows(Relation relation) => relation is VirtualTableDef || Owns(relation) || Has(AccessObject.Of(relation), _ => true)
        || (relation is SequenceDef && AccessGate.May(users!, user, AccessCommand.NextValue, AccessObject.Of(relation)));

    /// <summary>The user has a privilege that applies to the column. DELETE, TRUNCATE and TRIGGER apply to none.</summary>
    /// <param name="number">The column's attribute number.</param>
    public bool Shows(Relation relation, int number) => relation is VirtualTableDef || Owns(relation)
        || Has(AccessObject.Of(relation), entry =>
            entry.Column == number || entry is { Column: 0, Privilege: not ("delete" or "truncate" or "trigger") });

    /// <summary>The user may connect to the database, and so read its catalog.</summary>
    public bool Shows(DatabaseDef database) => user == UserCatalog.Admin || AccessGate.MayConnect(users!, user, database);

    public bool Shows(StoredFunction function) => Shows(function.AsObject);

    public bool Shows(AccessObject routine) => user == UserCatalog.Admin || AccessGate.May(users!, user, AccessCommand.Call, routine);

    /// <summary>The user has given a privilege, or has it himself.</summary>
    public bool ShowsGrant(uint grantor, uint grantee) =>
        user == UserCatalog.Admin || grantee == UserCatalog.Public || users!.HasRightsOf(user, grantee) || users.HasRightsOf(user, grantor);

    /// <summary>The right to create tables is stored as one on all tables, and shows none of them.</summary>
    private bool Has(AccessObject target, Func<PrivilegeEntry, bool> fits) => users!.Reaches(user, entry =>
        entry.ObjectType == target.Type && fits(entry)
        && (entry.ObjectId == target.Id || entry is { ObjectId: UserCatalog.AllObjects, Privilege: not "create" }));
}
