using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Resolves a call to a stored function, a special form or a built-in function, and binds its arguments.</summary>
internal static class CallBinder
{
    public static BoundExpression Bind(FunctionCallExpr x, ExpressionFrame frame)
    {
        string name = x.Name.Name;
        if (x.Name.Schema is { } schema && frame.Context.Catalog.SchemasFor(schema).Count == 0 && schema != "public")
        {
            throw Error(SqlStates.InvalidSchemaName, $"schema \"{schema}\" does not exist", x.Position);
        }

        if (x.ArgumentNames is null && x.Arguments.Any(frame.Context.Parameters.IsVoid))
        {
            x = x with { Arguments = [.. x.Arguments.Where(argument => !frame.Context.Parameters.IsVoid(argument))] };
        }

        // No stored function runs in a fragment, and a place may still have one that the transaction has dropped.
        if (!frame.Context.Options.IsFragment && frame.Context.Catalog.StoredRoutines.Has(name)
            && StoredCallBinder.TryBind(x, frame) is { } stored)
        {
            return stored;
        }

        BuiltInSchema.Check(frame.Context.Catalog, x.Name.Schema, name, x.Position);
        frame.Context.Notes?.BuiltInCalls.Add(name);
        x = NamedParameters.Arrange(x);
        if ((x is { Name.Schema: null, Over: null, IsVariadic: false } || JsonRecordBinder.MakesRowsOfJson(x))
            && SpecialFormBinder.TryBind(x, name, frame) is { } form)
        {
            return form;
        }

        return x.IsVariadic ? BindVariadic(x, frame)
            : x.IsWithinGroup && HypotheticalRanks.Has(name) ? AggregateBinder.BindHypothetical(x, frame)
            : BindBuiltInCall(x, name, frame);
    }

    public static BoundSetReturning MakeSet(ResolvedFunction function, BoundExpression[] arguments, ExpressionFrame frame, int position)
    {
        if (!frame.AllowSets)
        {
            throw Error(SqlStates.FeatureNotSupported, $"set-returning functions are not allowed in {frame.Place}", position);
        }

        frame.HasSets = true;
        SqlType type = function.Columns.Count > 1 ? SqlType.Record : function.Columns[0].Type;
        return new BoundSetReturning(function, arguments, function.Definition.Columns is null ? function.ResultType : type);
    }

    /// <summary>Builds a call of a built-in function from bound arguments, for constructs that are rewritten to calls.</summary>
    public static BoundExpression Make(BindingContext context, string name, BoundExpression[] arguments, int position)
    {
        ResolvedFunction function = AtPosition(() => context.Functions.Resolve(name, Array.ConvertAll(arguments, a => a.Type)), position);
        NoteStatements(context, function);
        return ConstantFolding.FoldCall(
            context, new BoundCall(function, CoerceArguments(context, function, arguments, position), function.ResultType));
    }

    public static BoundExpression[] BindArguments(FunctionCallExpr x, ExpressionFrame frame)
    {
        if (x.IsStar)
        {
            return [];
        }

        var arguments = new BoundExpression[x.Arguments.Count];
        for (int i = 0; i < arguments.Length; i++)
        {
            arguments[i] = ExpressionBinder.Bind(x.Arguments[i], frame);
        }

        return arguments;
    }

    /// <summary>Binds the arguments, and returns the error that an aggregate gets if they contain aggregates or window calls.</summary>
    /// <param name="hasSortKeys">The keys of WITHIN GROUP follow the arguments.</param>
    public static (BoundExpression[] Arguments, string? Nesting) BindNestedArguments(
        FunctionCallExpr x, ExpressionFrame frame, bool hasSortKeys)
    {
        bool hadAggregates = frame.HasAggregates, hadWindows = frame.HasWindows;
        frame.HasAggregates = frame.HasWindows = false;
        BoundExpression[] arguments = BindArguments(x, frame);
        if (hasSortKeys)
        {
            arguments = [.. arguments, .. OrderByBinder.BindSortKeys(x.OrderBy, frame).Select(key => key.Expression)];
        }

        string? nesting = frame.HasWindows ? "aggregate function calls cannot contain window function calls"
            : frame.HasAggregates ? "aggregate function calls cannot be nested"
            : null;
        frame.HasAggregates |= hadAggregates;
        frame.HasWindows |= hadWindows;
        return (arguments, nesting);
    }

    /// <summary>Builds the scalar, aggregate, window or set-returning call of a function that has been chosen.</summary>
    /// <param name="nesting">The error for an aggregate if its arguments contain aggregates or window calls; otherwise null.</param>
    public static BoundExpression BindResolved(
        FunctionCallExpr x, ResolvedFunction function, BoundExpression[] arguments, ExpressionFrame frame, string? nesting)
    {
        BindingContext context = frame.Context;
        AggregateBinder.CheckOrderedSet(x, function);
        CheckCallClauses(context, x, function, arguments);
        arguments = CoerceArguments(context, function, arguments, x.Position);
        if (x.Over is not null)
        {
            return WindowBinder.BindCall(x, function, arguments, frame);
        }

        if (nesting is not null && function.Kind == FunctionKind.Aggregate)
        {
            throw Error(SqlStates.GroupingError, nesting, x.Position);
        }

        return function.Kind switch
        {
            FunctionKind.Aggregate => AggregateBinder.Make(x, function, arguments, frame),
            FunctionKind.Window =>
                throw Error(SqlStates.WrongObjectType, $"window function {x.Name.Name} requires an OVER clause", x.Position),
            FunctionKind.Set => MakeSet(function, arguments, frame, x.Position),
            _ => MakeScalar(context, x, function, arguments),
        };
    }

    private static BoundExpression BindBuiltInCall(FunctionCallExpr x, string name, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        (BoundExpression[] arguments, string? nesting) = BindNestedArguments(x, frame, x.IsWithinGroup);
        SqlType[] types = Array.ConvertAll(arguments, a => a.Type);
        ResolvedFunction? function = context.Functions.TryResolve(name, types);
        if (function?.ResultType.IsUserDefined != false && RangeConstructors.Find(x.Name, types, context.Catalog) is var (range, made))
        {
            context.TypeUses?.Names.Add(range.Type);
            function = made;
        }

        if (function is null && arguments.Length == 1 && !context.Functions.Exists(name) && CastBinder.CastByName(name) is { } type)
        {
            return Coercion.To(context, arguments[0], type, -1, CastContext.Explicit, x.Position);
        }

        if ((DomainChecks.TypeOfDomain(context, name, arguments)
            ?? (function is null && arguments is [var only] ? CastBinder.CastByUserTypeName(x, only, frame) : null)) is { } typed)
        {
            return typed;
        }

        if (function is null
            && StoredCastBinder.TryImplicit(context, arguments, tried => context.Functions.TryResolve(name, tried) is not null, x.Position))
        {
            types = Array.ConvertAll(arguments, a => a.Type);
        }

        function ??= AtPosition(() => context.Functions.Resolve(name, types), x.Position);
        if (name is "min" or "max" && function.Kind == FunctionKind.Aggregate && function.ResultType.IsString)
        {
            arguments = Collations.ForOrder(context, CoerceArguments(context, function, arguments, x.Position), x.Position);
        }

        // A fragment returns the wrapped text, because its sender goes on comparing.
        return function.Kind == FunctionKind.Aggregate && arguments is [.., { Type: var last }] && last == SqlType.Collated
            && !context.Options.IsFragment
            ? BindOverCollated(x, arguments, frame, nesting)
            : BindResolved(x, function, arguments, frame, nesting);
    }

    /// <summary>Binds an aggregate that returns some of the texts that it has ordered by a language.</summary>
    private static BoundExpression BindOverCollated(FunctionCallExpr x, BoundExpression[] arguments, ExpressionFrame frame, string? nesting)
    {
        ResolvedFunction function = frame.Context.Functions.Resolve(x.Name.Name, Array.ConvertAll(arguments, a => a.Type));
        return Collations.Unwrap(frame.Context, BindResolved(x, function, arguments, frame, nesting), SqlType.Text);
    }

    private static BoundExpression BindVariadic(FunctionCallExpr x, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        BoundExpression[] given = BindArguments(x, frame);
        SqlType element = given[^1].Type.Element ?? SqlType.Unknown;
        ResolvedFunction function =
            AtPosition(() => context.Functions.Resolve(x.Name.Name, [.. given[..^1].Select(e => e.Type), element]), x.Position);
        if (x.Over is not null || function.Kind != FunctionKind.Scalar || function.Definition.Parameters.Count != given.Length - 1)
        {
            throw Error(
                SqlStates.UndefinedFunction, $"function {function.Name} takes no VARIADIC array as argument {given.Length}", x.Position);
        }

        BoundExpression array = Coercion.To(
            context, given[^1], SqlType.ArrayOf(function.ArgumentTypes[^1]), -1, CastContext.Implicit, x.Position,
            "VARIADIC argument must be an array");
        BoundExpression[] arguments = [.. CoerceArguments(context, function, given[..^1], x.Position), array];
        return MakeScalar(context, x, CallFunctions.Variadic(function, arguments).Function, arguments);
    }

    private static void CheckCallClauses(BindingContext context, FunctionCallExpr x, ResolvedFunction function, BoundExpression[] arguments)
    {
        if (function.Kind == FunctionKind.Scalar)
        {
            return;
        }

        context.RefuseOutsideOfViews(
            function.Kind == FunctionKind.Set && (x.IsDistinct || x.OrderBy.Count > 0 || x.Filter is not null || x.IsStar),
            SqlStates.WrongObjectType, $"{function.Name} is not an aggregate function", x.Position);
        context.RefuseOutsideOfViews(
            x.Over is not null && x.OrderBy.Count > 0, SqlStates.FeatureNotSupported,
            "aggregate ORDER BY is not implemented for window functions", x.Position);
        context.RefuseOutsideOfViews(
            x.Over is not null && arguments.Any(argument => ExpressionRewriter.Any(argument, node => node is BoundWindowCall)),
            SqlStates.WindowingError, "window function calls cannot be nested", x.Position);
    }

    private static BoundExpression MakeScalar(
        BindingContext context, FunctionCallExpr x, ResolvedFunction function, BoundExpression[] arguments)
    {
        if (x.IsDistinct || x.OrderBy.Count > 0 || x.Filter is not null || x.IsStar)
        {
            throw Error(SqlStates.WrongObjectType, $"{function.Name} is not an aggregate function", x.Position);
        }

        NoteStatements(context, function);
        return ConstantFolding.FoldArithmetic(context, new BoundCall(function, arguments, function.ResultType), x);
    }

    /// <summary>A plan must know that a function runs statements of its own.</summary>
    private static void NoteStatements(BindingContext context, ResolvedFunction function)
    {
        if (function.Volatility == Volatility.Volatile && LargeObjectFunctions.All.Contains(function.Definition))
        {
            context.Uses.Called.Add(BuiltInRoutines.LargeObjects);
        }
    }

    private static BoundExpression[] CoerceArguments(
        BindingContext context, ResolvedFunction function, BoundExpression[] arguments, int position)
    {
        for (int i = 0; i < arguments.Length; i++)
        {
            SqlType wanted = function.ArgumentTypes[i];
            arguments[i] = wanted == SqlType.Any || wanted == SqlType.AnyElement
                ? Coercion.ResolveUnknown(context, arguments[i])
                : Coercion.Implicit(context, arguments[i], wanted, position);
        }

        return arguments;
    }
}
