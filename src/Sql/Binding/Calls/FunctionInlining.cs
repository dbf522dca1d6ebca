using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>Replaces a call of a simple SQL function with the function's expression.</summary>
internal static class FunctionInlining
{
    /// <summary>The deepest nesting of inlined functions.</summary>
    private const int MostInlined = 4;

    /// <summary>
    /// Returns the expression of an SQL function over the call's arguments, so that indexes and other replicasets can use it. Returns null
    /// if that could change behavior: an argument would not be evaluated exactly once, or the function has its own rights or settings.
    /// </summary>
    public static BoundExpression? TryInline(BindingContext context, CalledFunction called, BoundExpression[] arguments)
    {
        StoredFunction function = called.Function;
        if (function is not { Language: "sql", ReturnsSet: false, IsSecurityDefiner: false, Settings.Count: 0, HasOutputs: false }
            || called.Result.IsRow
            || called.Result.Type == SqlType.Void || context.Options.InlinedDepth >= MostInlined
            || context.Options.MayInline?.Invoke(function) != true || BindFunctionBody(context, called) is not var (body, inside))
        {
            return null;
        }

        if (function.IsStrict && arguments.Length > 0)
        {
            BoundExpression anyIsNull = new BoundOr(
                [.. arguments.Select((argument, i) => new BoundIsNull(new BoundParameter(i, argument.Type), false))]);
            body = new BoundCase(null, null, [new BoundWhen(anyIsNull, BoundConstant.NullOf(body.Type))], body, body.Type);
        }

        int[] uses = new int[arguments.Length];
        BoundExpression result = ExpressionRewriter.Rewrite(
            body, node => node is BoundParameter parameter && ++uses[parameter.Index] > 0 ? arguments[parameter.Index] : null);
        bool isSafe = !Conditions.HasSubquery(body) && (function.Volatility == Volatility.Volatile || !Conditions.IsVolatile(body))
            && arguments.Index().All(argument => argument.Item.Type.Kind != DatumKind.Record
                && (Conditions.Bare(argument.Item) is BoundConstant or BoundParameter or BoundColumn
                    || (uses[argument.Index] == 1 && !Conditions.IsVolatile(argument.Item))));
        context.Uses.Called.AddRange(isSafe ? inside : []);
        return isSafe ? result : null;
    }

    /// <summary>
    /// True when an index of one of the statement's tables may call the function. That index would not match an inlined call.
    /// </summary>
    public static bool MayBeIndexed(BindingContext context, StoredFunction function) =>
        context.Uses.Accesses.Exists(access => access.Relation is TableDef table
            && table.Holders.SelectMany(holder => holder.ComputedIndexes).Any(
                index =>
                    index.Definition.Texts.Any(text => text.Contains(function.Name.Split('"')[0], StringComparison.OrdinalIgnoreCase))));

    /// <summary>
    /// Binds a body that is one expression. Returns null for other bodies, and for a body with an error, which the call raises at run time.
    /// </summary>
    private static (BoundExpression Expression, List<StoredFunction> Called)? BindFunctionBody(
        BindingContext context, CalledFunction called)
    {
        try
        {
            RoutineBody body = called.Function.Parsed;
            if (SqlBodies.OnlyExpression(body) is not { } expression)
            {
                return null;
            }

            var variables = new VariableBindings(
                body.Statements[0].Names, [.. called.Parameters], body.ParameterCount, NameConflict.UseColumn);
            BindingContext inner = context.ForInlinedBody(variables);
            BoundExpression value = ExpressionBinder.Bind(expression, new ExpressionFrame(new Scope(inner), "an inlined function"));
            value =
                Coercion.To(inner, Coercion.ForRangeCheck(value, called.Result.Type), called.Result.Type, -1, CastContext.Assignment, 0);
            return (DomainChecks.Constrain(inner, value, called.Result.Declared), inner.Uses.Called);
        }
        catch (DbException error) when (error.SqlState != SqlStates.QueryCanceled)
        {
            return null;
        }
    }
}
