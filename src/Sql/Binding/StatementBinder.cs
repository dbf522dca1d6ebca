using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Passes a statement to the binder of its kind.</summary>
internal static class StatementBinder
{
    public static BoundStatement Bind(BindingContext context, Statement statement, Scope? parent)
    {
        StackGuard.Check();
        return statement switch
        {
            QueryStatement query => QueryBinder.Bind(context, query.Query, parent, true),
            InsertStatement insert => InsertBinder.Bind(context, insert, parent),
            UpdateStatement update => UpdateDeleteBinder.BindUpdate(context, update, parent),
            DeleteStatement delete => UpdateDeleteBinder.BindDelete(context, delete, parent),
            MergeStatement merge => MergeBinder.Bind(context, merge, parent),
            DeclareCursorStatement declare => CursorBinder.Bind(context, declare),
            _ => throw new DbException(
                SqlStates.FeatureNotSupported, "this statement cannot be prepared as a query", position: statement.Position),
        };
    }
}
