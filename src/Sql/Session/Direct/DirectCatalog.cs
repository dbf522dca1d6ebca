using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>
/// What a rented session offers functions in place of <see cref="SystemAccess"/>: the definitions and users, which its lease keeps current.
/// A function that asks for more sends its statement to the home.
/// </summary>
internal sealed class DirectCatalog(SessionTransaction transaction, EvaluationContext evaluation, StatementRights rights)
    : ISessionCatalog
{
    public CatalogSnapshot Catalog => transaction.Catalog.Catalog;

    public EvaluationContext Evaluation => evaluation;

    UserCatalog ISessionCatalog.Users => transaction.Users;

    UserEntry ISessionCatalog.Viewer => rights.Viewer;

    public Datum CursorKey(string cursor, TableDef table, int part)
    {
        evaluation.RequireHome();
        throw new InvalidOperationException("a client's session has no direct catalog");
    }
}
