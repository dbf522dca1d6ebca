using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>The user whose rights stored expressions run with, and the schema of the object that stores them.</summary>
internal readonly record struct CodeOwner(uint User, uint Schema)
{
    /// <summary>The object that stores the expressions, which another user may have written. Null for the running statement's.</summary>
    public string? ObjectName { get; private init; }

    public static CodeOwner Of(Relation relation) => new(relation.Owner, relation.SchemaOid) { ObjectName = relation.Name };

    public static CodeOwner Of(DomainType domain) => new(domain.Row.Owner, domain.Row.SchemaOid) { ObjectName = domain.Row.Name };
}

/// <summary>
/// Switches a session to an object's owner while the object's expressions and triggers run for somebody else
/// (docs/internals/rights.md). Used by one thread at a time.
///
/// 1. While DDL runs, no stored function is called before an identity is named.
/// 2. The caller cannot get the owner's rights: his functions keep his rights, and his schemas leave the search path.
/// 3. Admin's rights go only to admin's functions, also when admin maintains a table of its own. Built-in functions that
///    would use them are refused in expressions that another user may have written.
/// 4. Settings that the owner's code changes are restored afterwards.
/// </summary>
internal sealed class OwnerRights(SessionIdentity identity, SessionSettings settings)
{
    private State state;

    /// <summary>The owner that the session acts for; null while it acts for its own user.</summary>
    public CodeOwner? Current => state.Loan?.Owner;

    /// <summary>The user who sees the errors of the running code.</summary>
    public uint Reader => state.Loan?.Caller ?? identity.ActorId;

    /// <summary>Begins a DDL statement.</summary>
    public Scope Withhold() => Enter(state with { IsUnnamed = true });

    /// <summary>Names the identity of the code that runs until the result is disposed of.</summary>
    /// <param name="isMaintenance">The code may leave nothing in the caller's session, such as a temporary table.</param>
    public Scope Assume(CodeOwner owner, CatalogState catalog, bool isMaintenance)
    {
        uint caller = identity.ActorId;
        bool isOwn = caller == owner.User;
        if (isOwn && !(caller == UserCatalog.Admin && isMaintenance && owner.ObjectName is not null))
        {
            return Enter(state with { IsUnnamed = false });
        }

        Scope scope = Enter(new State(new Loan(owner, caller, isMaintenance), IsUnnamed: false)) with { Mark = settings.Mark };
        if (!isOwn && PathFor(owner, catalog) is { } path)
        {
            settings.Set(SessionPath.Setting, path, isLocal: true);
        }

        identity.Code = new CodeRights(owner.User, RestrictedObjectOf(owner.User));
        return scope;
    }

    /// <summary>
    /// Decides the restriction for one plan of a refresh, inside <see cref="Assume"/>. Only the owner writes a view's query, but other
    /// users can change their objects in it.
    /// </summary>
    public void AdmitRefresh(bool hasTextOfUsers) =>
        identity.Code = identity.Code with { RestrictedObject = hasTextOfUsers ? RestrictedObjectOf(identity.ActorId) : null };

    /// <summary>Returns the rights of a call. A function's body is its owner's text, so it is not restricted.</summary>
    public CodeRights Of(StoredFunction function) => new(DefinerOf(function));

    /// <summary>Throws 42501 while an owner's code runs for another user's DDL.</summary>
    public void RefuseInMaintenance(string action)
    {
        if (state.Loan is { IsMaintenance: true })
        {
            throw new DbException(SqlStates.InsufficientPrivilege, $"cannot {action} within security-restricted operation");
        }
    }

    /// <summary>The object's schema, then those of the caller's path that admin or the owner owns. Null if the path is that.</summary>
    private static string? PathFor(CodeOwner owner, CatalogState state)
    {
        SearchPath path = state.Catalog.Path;
        SchemaDef[] trusted =
        [
            .. path.Named.Where(schema => schema.Owner == UserCatalog.Admin || state.Users.HasRightsOf(schema.Owner, owner.User)
                    || (owner.User != UserCatalog.Admin && state.Users.HasRightsOf(owner.User, schema.Owner)))
                .Prepend(state.Catalog.FindSchema(owner.Schema)).OfType<SchemaDef>()
                .Where(schema => !schema.IsSystem && !schema.IsTemporary).DistinctBy(schema => schema.Oid),
        ];
        return path.Temporary is null && trusted.Select(schema => schema.Oid).SequenceEqual(path.Named.Select(schema => schema.Oid))
            ? null
            : SettingLists.Join(SessionPath.Setting, [.. trusted.Select(schema => schema.Name), "pg_temp"]);
    }

    private string? RestrictedObjectOf(uint runner) => runner == UserCatalog.Admin ? Current?.ObjectName : null;

    private uint? DefinerOf(StoredFunction function)
    {
        if (state.IsUnnamed)
        {
            throw new DbException(SqlStates.InternalError, $"DDL called function {function.Name} without naming whose rights it has");
        }

        if (function.IsSecurityDefiner)
        {
            return function.Owner;
        }

        // A DO block has no owner of its own.
        bool isUntrusted = state.Loan is { } loan && identity.Code.Definer == loan.Owner.User && function.Id != 0
            && function.Owner != UserCatalog.Admin && (function.Owner == loan.Caller || loan.Owner.User == UserCatalog.Admin);
        return !isUntrusted ? identity.Code.Definer : state.Loan!.Caller == UserCatalog.Admin ? function.Owner : state.Loan.Caller;
    }

    private Scope Enter(State next)
    {
        var scope = new Scope(this, state, identity.Code);
        state = next;
        return scope;
    }

    private void Leave(in Scope scope)
    {
        (state, identity.Code) = (scope.Before, scope.Code);
        if (scope.Mark is { } mark && mark < settings.Mark)
        {
            settings.RollbackTo(mark);
        }
    }

    /// <summary>Restores the identity when it is disposed of. The default value does nothing.</summary>
    internal readonly record struct Scope(OwnerRights? Rights, State Before, CodeRights Code, int? Mark = null) : IDisposable
    {
        public void Dispose() => Rights?.Leave(this);
    }

    internal readonly record struct State(Loan? Loan, bool IsUnnamed);

    internal sealed record Loan(CodeOwner Owner, uint Caller, bool IsMaintenance);
}
