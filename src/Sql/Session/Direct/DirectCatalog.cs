using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>
/// What a rented session offers functions in place of <see cref="SystemAccess"/>: the definitions and users, which its lease keeps current.
/// A function that asks for more sends its statement to the home.
/// </summary>
internal sealed class DirectCatalog(SessionTransaction transaction, EvaluationContext evaluation, StatementRights rights, Portals portals)
    : ISessionCatalog
{
    public CatalogSnapshot Catalog => transaction.Catalog.Catalog;

    public EvaluationContext Evaluation => evaluation;

    UserCatalog ISessionCatalog.Users => transaction.Users;

    UserEntry ISessionCatalog.Viewer => rights.Viewer;

    public string? Comment(uint classOid, uint objectOid, int column) =>
        ObjectComments.Of(transaction.Catalog, classOid, objectOid, column);

    public bool HasPolicies(TableDef table) => rights.Reader.Count(table, rights.Reader.Actor);

    public Datum CursorKey(string cursor, TableDef table, int part) => portals.KeyOf(cursor, table, part);
}
