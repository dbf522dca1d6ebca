using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// Binds single parts of a stored expression, for those who need their types.
public sealed partial class Binder
{
    /// <summary>Binds an expression as it stands: a quoted literal keeps the type <c>unknown</c>.</summary>
    /// <param name="range">Gives the columns; null where none may be named.</param>
    internal BoundExpression BindPart(Expr expression, BoundRange? range)
    {
        var scope = new Scope(null);
        if (range is not null)
        {
            scope.Add(range, 0);
        }

        return BindExpression(expression, new ExpressionFrame(scope, "stored expressions"));
    }
}
