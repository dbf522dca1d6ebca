using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Binds and inspects the bodies of functions in SQL.</summary>
internal static class SqlBodies
{
    /// <summary>The expression of a function that is nothing else; null for other bodies.</summary>
    public static Expr? OnlyExpression(RoutineBody body) =>
        body is { Block: null, Statements: [{ Statement: QueryStatement { Query: var query } }] }
        && query is { With: null, OrderBy.Count: 0, Limit: null, Offset: null, Locking.Count: 0 }
        && query.Body is SelectBody { Items: [var item], From.Count: 0, Where: null, Having: null, GroupBy.Count: 0, Into: null }
            ? item.Expr
            : null;

    /// <summary>Binds a statement of a function in SQL; the binder tells what it has met.</summary>
    public static (BoundStatement Statement, Binder Binder) Bind(
        CatalogSnapshot catalog, EvaluationContext evaluation, CalledFunction called, RoutineSql sql, BindingNotes? notes = null)
    {
        VariableType?[] inputs = [.. called.Parameters.Where((_, i) => called.Function.Parameters[i].IsInput)];
        var variables = new VariableBindings(sql.Names, inputs, inputs.Length, NameConflict.UseColumn);
        var options = new BindOptions { Variables = variables, Notes = notes };
        var binder = new Binder(catalog, FunctionTable.BuiltIn, evaluation, variables.ParameterTypes, options);
        return (binder.Bind(sql.Statement), binder);
    }
}
