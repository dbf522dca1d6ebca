using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>
/// Binds tablefunc's <c>crosstab</c> in FROM, whose columns the statement defines, and <c>crosstab2</c> to <c>crosstab4</c>.
/// </summary>
internal static class CrosstabBinder
{
    /// <summary>False when a user's function has the name.</summary>
    public static bool Binds(FunctionCallExpr call, CatalogSnapshot catalog) =>
        call is { Over: null, Filter: null, IsDistinct: false, IsVariadic: false, ArgumentNames: null, OrderBy.Count: 0 }
        && (call.Name.Name, call.Arguments.Count) is ("crosstab", 1 or 2) or ("crosstab2" or "crosstab3" or "crosstab4", 1)
        && !catalog.SchemasOfFunctions(call.Name.Schema).Any(schema => catalog.StoredRoutines.Named(schema.Oid, call.Name.Name).Any());

    /// <param name="defined">The column definition list, or null.</param>
    public static BoundExpression Bind(FunctionCallExpr call, RangeColumn[]? defined, ExpressionFrame frame)
    {
        string name = call.Name.Name;
        RangeColumn[] columns = name != "crosstab" ? TextColumns(name[^1] - '0')
            : defined ?? throw Error(
                SqlStates.SyntaxError, "a column definition list is required for functions returning \"record\"", call.Position);

        // The integer of crosstab(sql, n) has no meaning in PostgreSQL either.
        BoundExpression[] texts =
        [
            .. CallBinder.BindArguments(call, frame).Where((argument, i) => i == 0 || !argument.Type.IsInteger)
                .Select(argument => Coercion.Implicit(frame.Context, argument, SqlType.Text, call.Position)),
        ];
        frame.Context.Uses.Called.Add(BuiltInRoutines.ArgumentQuery);
        return CallBinder.MakeSet(CallFunctions.Set(name, texts, columns, Rows).Function, texts, frame, call.Position);

        IEnumerable<Datum[]> Rows(Datum[] arguments, EvaluationContext context)
        {
            if (Array.Exists(arguments, argument => argument.IsNull))
            {
                return [];
            }

            QueryRows[] results = Array.ConvertAll(arguments, sql => context.Feature<IArgumentQueries>().Run(name, sql.AsText));
            var pivot = new Crosstab(columns, context.Types);
            return results is [var source, var categories] ? pivot.ByCategories(source, categories) : pivot.InOrder(results[0]);
        }
    }

    private static RangeColumn[] TextColumns(int categories) =>
        [new("row_name", SqlType.Text), .. Enumerable.Range(1, categories).Select(i => new RangeColumn($"category_{i}", SqlType.Text))];
}
