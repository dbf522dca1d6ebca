using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// Calls: scalar functions, the forms that look like functions, aggregates, window functions, set-returning functions.
public sealed partial class Binder
{
    private BoundExpression BindCall(FunctionCallExpr x, ExpressionFrame frame)
    {
        string name = x.Name.Name;
        if (x.Name.Schema is { } schema && catalog.SchemasFor(schema).Count == 0 && schema != "public")
        {
            throw Error(SqlStates.InvalidSchemaName, $"schema \"{schema}\" does not exist", x.Position);
        }

        if (catalog.StoredRoutines.Has(name) && BindStoredCall(x, frame) is { } stored)
        {
            return stored;
        }

        x = NamedParameters.Arrange(x);
        if ((x is { Name.Schema: null, Over: null, IsVariadic: false } || MakesRowsOfJson(x)) && BindForm(x, name, frame) is { } form)
        {
            return form;
        }

        return x.IsVariadic ? BindVariadic(x, frame)
            : x.IsWithinGroup && HypotheticalRanks.Has(name) ? BindHypothetical(x, frame)
            : BindBuiltInCall(x, name, frame);
    }

    private BoundExpression BindBuiltInCall(FunctionCallExpr x, string name, ExpressionFrame frame)
    {
        bool hadAggregates = frame.HasAggregates, hadWindows = frame.HasWindows;
        frame.HasAggregates = frame.HasWindows = false;
        BoundExpression[] arguments = BindArguments(x, frame);
        if (x.IsWithinGroup)
        {
            arguments = [.. arguments, .. BindSortKeys(x.OrderBy, frame).Select(key => key.Expression)];
        }

        bool isNested = frame.HasAggregates || frame.HasWindows;
        string inner = frame.HasWindows ? "aggregate function calls cannot contain window function calls" : "aggregate function calls cannot be nested";
        frame.HasAggregates |= hadAggregates;
        frame.HasWindows |= hadWindows;
        SqlType[] types = Array.ConvertAll(arguments, a => a.Type);
        ResolvedFunction? function = functions.TryResolve(name, types);
        if (function is null && arguments.Length == 1 && !functions.Exists(name) && CastByName(name) is { } type)
        {
            return CoerceTo(arguments[0], type, -1, CastContext.Explicit, x.Position);
        }

        if ((TypeOfDomain(name, arguments) ?? (function is null && arguments is [var only] ? CastByUserTypeName(x, only, frame) : null)) is { } typed)
        {
            return typed;
        }

        function ??= AtPosition(() => functions.Resolve(name, types), x.Position);
        CheckOrderedSet(x, function);
        CheckCallClauses(x, function, arguments);
        arguments = CoerceArguments(function, arguments, x.Position);
        if (x.Over is not null)
        {
            return BindWindowCall(x, function, arguments, frame);
        }

        if (isNested && function.Kind == FunctionKind.Aggregate)
        {
            throw Error(SqlStates.GroupingError, inner, x.Position);
        }

        return function.Kind switch
        {
            FunctionKind.Aggregate => MakeAggregate(x, function, arguments, frame),
            FunctionKind.Window => throw Error(SqlStates.WrongObjectType, $"window function {name} requires an OVER clause", x.Position),
            FunctionKind.Set => MakeSet(function, arguments, frame, x.Position),
            _ => MakeScalar(x, function, arguments),
        };
    }

    private static void CheckOrderedSet(FunctionCallExpr x, ResolvedFunction function)
    {
        string? wrong = (x.IsWithinGroup, function.Definition.IsOrderedSet) switch
        {
            (true, false) when function.Kind != FunctionKind.Aggregate => $"WITHIN GROUP specified, but {function.Name} is not an aggregate function",
            (true, false) => $"{function.Name} is not an ordered-set aggregate, so it cannot have WITHIN GROUP",
            (false, true) => $"WITHIN GROUP is required for ordered-set aggregate {function.Name}",
            (true, true) when x.IsDistinct => "cannot use DISTINCT with WITHIN GROUP",
            (true, true) when x.Over is not null => $"OVER is not supported for ordered-set aggregate {function.Name}",
            _ => null,
        };
        if (wrong is not null)
        {
            throw Error(SqlStates.WrongObjectType, wrong, x.Position);
        }
    }

    private static SqlType? CastByName(string name) => SqlType.All.FirstOrDefault(t => t.Name == name && !t.IsArray);

    private BoundExpression MakeScalar(FunctionCallExpr x, ResolvedFunction function, BoundExpression[] arguments)
    {
        if (x.IsDistinct || x.OrderBy.Count > 0 || x.Filter is not null || x.IsStar)
        {
            throw Error(SqlStates.WrongObjectType, $"{function.Name} is not an aggregate function", x.Position);
        }

        return FoldArithmetic(new BoundCall(function, arguments, function.ResultType), x);
    }

    private BoundExpression BindVariadic(FunctionCallExpr x, ExpressionFrame frame)
    {
        BoundExpression[] given = BindArguments(x, frame);
        SqlType element = given[^1].Type.Element ?? SqlType.Unknown;
        ResolvedFunction function = AtPosition(() => functions.Resolve(x.Name.Name, [.. given[..^1].Select(e => e.Type), element]), x.Position);
        if (x.Over is not null || function.Kind != FunctionKind.Scalar || function.Definition.Parameters.Count != given.Length - 1)
        {
            throw Error(SqlStates.UndefinedFunction, $"function {function.Name} takes no VARIADIC array as argument {given.Length}", x.Position);
        }

        BoundExpression array = CoerceTo(given[^1], SqlType.ArrayOf(function.ArgumentTypes[^1]), -1, CastContext.Implicit, x.Position, "VARIADIC argument must be an array");
        BoundExpression[] arguments = [.. CoerceArguments(function, given[..^1], x.Position), array];
        return MakeScalar(x, CallFunctions.Variadic(function, arguments).Function, arguments);
    }

    private static BoundSetReturning MakeSet(ResolvedFunction function, BoundExpression[] arguments, ExpressionFrame frame, int position)
    {
        if (!frame.AllowSets)
        {
            throw Error(SqlStates.FeatureNotSupported, $"set-returning functions are not allowed in {frame.Place}", position);
        }

        frame.HasSets = true;
        SqlType type = function.Columns.Count > 1 ? SqlType.Record : function.Columns[0].Type;
        return new BoundSetReturning(function, arguments, function.Definition.Columns is null ? function.ResultType : type);
    }

    private BoundExpression[] BindArguments(FunctionCallExpr x, ExpressionFrame frame)
    {
        if (x.IsStar)
        {
            return [];
        }

        var arguments = new BoundExpression[x.Arguments.Count];
        for (int i = 0; i < arguments.Length; i++)
        {
            arguments[i] = BindExpression(x.Arguments[i], frame);
        }

        return arguments;
    }

    private BoundExpression[] CoerceArguments(ResolvedFunction function, BoundExpression[] arguments, int position)
    {
        for (int i = 0; i < arguments.Length; i++)
        {
            SqlType wanted = function.ArgumentTypes[i];
            arguments[i] = wanted == SqlType.Any || wanted == SqlType.AnyElement
                ? ResolveUnknown(arguments[i])
                : CoerceTo(arguments[i], wanted, -1, CastContext.Implicit, position);
        }

        return arguments;
    }

    /// <summary>A call by name with bound arguments, as the binder itself needs it.</summary>
    private BoundExpression MakeCall(string name, BoundExpression[] arguments, int position)
    {
        ResolvedFunction function = AtPosition(() => functions.Resolve(name, Array.ConvertAll(arguments, a => a.Type)), position);
        return FoldCall(new BoundCall(function, CoerceArguments(function, arguments, position), function.ResultType));
    }

    /// <summary>An immutable function of constants is computed here, unless it fails: then the error belongs to the run.</summary>
    private BoundExpression FoldCall(BoundCall call)
    {
        if (call.Function.Volatility != Volatility.Immutable || call.Type == SqlType.Record || call.Function.Body is null)
        {
            return call;
        }

        var values = new Datum[call.Arguments.Count];
        for (int i = 0; i < values.Length; i++)
        {
            if (call.Arguments[i] is not BoundConstant constant)
            {
                return call;
            }

            values[i] = constant.Value;
        }

        try
        {
            return new BoundConstant(call.Function.Invoke(values, context), call.Type);
        }
        catch (DbException)
        {
            return call;
        }
    }

    private BoundExpression? BindForm(FunctionCallExpr x, string name, ExpressionFrame frame)
    {
        switch (name)
        {
            case "coalesce":
            {
                (BoundExpression[] items, SqlType type) = BindCommon(x, frame, "COALESCE");
                return items.Length == 1 ? items[0] : new BoundCoalesce(items, type);
            }

            case "greatest" or "least":
            {
                (BoundExpression[] items, SqlType type) = BindCommon(x, frame, name.ToUpperInvariant());
                return new BoundGreatest(items, name == "least", type);
            }

            case "nullif" when x.Arguments.Count == 2:
                return BindNullIf(x, frame);
            case "grouping" when x.Arguments.Count > 0:
                return BindGrouping(x, frame);
            default:
                return MakesRowsOfJson(x) ? BindRowsOfJson(x, null, frame) : null;
        }
    }

    private (BoundExpression[] Items, SqlType Type) BindCommon(FunctionCallExpr x, ExpressionFrame frame, string construct)
    {
        BoundExpression[] items = BindArguments(x, frame);
        if (items.Length == 0)
        {
            throw Error(SqlStates.SyntaxError, $"{construct} needs at least one argument", x.Position);
        }

        SqlType type = CommonType(items, construct, x.Position);
        return (CoerceAll(items, type, x.Position), type);
    }

    private BoundNullIf BindNullIf(FunctionCallExpr x, ExpressionFrame frame)
    {
        BoundExpression value = BindExpression(x.Arguments[0], frame), other = BindExpression(x.Arguments[1], frame);
        if (value.Type == SqlType.Unknown)
        {
            value = CoerceTo(value, other.Type == SqlType.Unknown ? SqlType.Text : other.Type, -1, CastContext.Implicit, x.Position);
        }

        var local = new BoundLocal(value.Type);
        BoundExpression equal = MakeOperator("=", local, other, x.Position);
        if (equal is BoundComparison { Left: BoundCast { Type: var compared } } && compared.Category == 'N')
        {
            // a number that had to be converted for the comparison is the result as it was compared
            value = CoerceTo(value, compared, -1, CastContext.Implicit, x.Position);
            local = new BoundLocal(compared);
            equal = MakeOperator("=", local, other, x.Position);
        }

        return new BoundNullIf(value, local, equal);
    }

    private BoundExpression BindGrouping(FunctionCallExpr x, ExpressionFrame frame)
    {
        if (x.Arguments.Count > 31)
        {
            throw Error(SqlStates.TooManyArguments, "GROUPING must have fewer than 32 arguments", x.Position);
        }

        BoundExpression[] arguments = BindArguments(x, frame);
        return PlaceAggregate(new BoundGrouping(arguments, x.Position), frame, x.Position);
    }

    private BoundExpression MakeAggregate(FunctionCallExpr x, ResolvedFunction function, BoundExpression[] arguments, ExpressionFrame frame)
    {
        IReadOnlyList<BoundSortKey> order = BindSortKeys(x.OrderBy, frame);
        BoundExpression? filter = x.Filter is null ? null : CoerceBool(BindExpression(x.Filter, frame), "FILTER", x.Filter.Position);
        RefuseOutsideOfViews(
            x.IsDistinct && order.Any(key => !arguments.Any(argument => Conditions.Bare(argument).Equals(Conditions.Bare(key.Expression)))),
            SqlStates.InvalidColumnReference, "in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list", x.Position);
        if (x.IsDistinct && arguments.Length > 0 && !OperatorTable.IsOrdered(arguments[0].Type))
        {
            throw Error(SqlStates.UndefinedFunction, $"could not identify an equality operator for type {TypeNames.Display(arguments[0].Type)}", x.Position);
        }

        return PlaceAggregate(new BoundAggregate(function, arguments, x.IsDistinct, order, filter, function.ResultType), frame, x.Position);
    }

    private BoundSortKey[] BindSortKeys(IReadOnlyList<OrderItem> items, ExpressionFrame frame)
    {
        var keys = new BoundSortKey[items.Count];
        for (int i = 0; i < keys.Length; i++)
        {
            BoundExpression key = ResolveUnknown(BindExpression(items[i].Expr, frame));
            RequireOrdered(key.Type, items[i].Expr.Position);
            bool descending = IsDescending(items[i]);
            keys[i] = new BoundSortKey(key, descending, NullsFirst(items[i], descending));
        }

        return keys;
    }

    private bool IsDescending(OrderItem item)
    {
        RefuseOutsideOfViews(
            item.Operator is not (null or "<" or "<=" or ">" or ">=" or "~<~" or "~>~"), SqlStates.WrongObjectType, "the operator after USING is not a valid ordering operator", item.Position);
        return item.IsDescending || item.Operator is ">" or ">=" or "~>~";
    }

    /// <summary>NULL sorts lowest unless the user says where it goes.</summary>
    private static bool NullsFirst(OrderItem item, bool descending) => item.Nulls switch
    {
        NullsOrder.First => true,
        NullsOrder.Last => false,
        _ => !descending,
    };

    private static void RequireOrdered(SqlType type, int position, string need = "ordering")
    {
        if (type != SqlType.Record && !OperatorTable.IsOrdered(type))
        {
            throw Error(SqlStates.UndefinedFunction, $"could not identify an {need} operator for type {TypeNames.Display(type)}", position);
        }
    }

    private BoundWindowCall BindWindowCall(FunctionCallExpr x, ResolvedFunction function, BoundExpression[] arguments, ExpressionFrame frame)
    {
        if (!frame.AllowWindows)
        {
            throw Error(SqlStates.WindowingError, $"window functions are not allowed in {frame.Place}", x.Position);
        }

        bool isAggregate = function.Kind == FunctionKind.Aggregate;
        if (!isAggregate && function.Kind != FunctionKind.Window)
        {
            throw Error(SqlStates.WrongObjectType, $"OVER specified, but {function.Name} is not a window function nor an aggregate function", x.Position);
        }

        if (x.IsDistinct)
        {
            throw Error(SqlStates.FeatureNotSupported, "DISTINCT is not implemented for window functions", x.Position);
        }

        frame.HasWindows = true;
        BoundExpression? filter = null;
        if (x.Filter is not null)
        {
            filter = isAggregate
                ? CoerceBool(BindExpression(x.Filter, frame), "FILTER", x.Filter.Position)
                : throw Error(SqlStates.FeatureNotSupported, "FILTER is not implemented for non-aggregate window functions", x.Position);
        }

        BoundWindow window = BindWindow(x.Over!, frame);
        return new BoundWindowCall(isAggregate ? null : function, isAggregate ? function : null, arguments, filter, window, function.ResultType);
    }

    private BoundWindow BindWindow(WindowSpec spec, ExpressionFrame frame)
    {
        RefuseOutsideOfViews(
            spec is { BaseName: { } copied, Frame: null } && frame.Windows?.GetValueOrDefault(copied)?.Frame is not null,
            SqlStates.WindowingError, "cannot copy a window that has a frame clause; write OVER name, without parentheses", spec.Position);
        spec = Inherit(spec, frame);
        var inner = new ExpressionFrame(frame.Scope, "window definitions") { AllowAggregates = frame.AllowAggregates, AllowSets = frame.AllowSets, Windows = frame.Windows };
        BoundExpression[] partition = spec.PartitionBy.Select(e => ResolveUnknown(BindExpression(e, inner))).ToArray();
        BoundSortKey[] order = BindSortKeys(spec.OrderBy, inner);
        frame.HasAggregates |= inner.HasAggregates;
        frame.HasSets |= inner.HasSets;
        WindowFrame? f = spec.Frame;
        if (f is null)
        {
            return new BoundWindow(partition, order, FrameMode.Range, new BoundFrameBound(FrameBoundKind.UnboundedPreceding, null), new BoundFrameBound(FrameBoundKind.CurrentRow, null), FrameExclusion.None);
        }

        FrameMode mode = f.Unit switch { FrameUnit.Rows => FrameMode.Rows, FrameUnit.Groups => FrameMode.Groups, _ => FrameMode.Range };
        CheckFrame(f, mode, order);
        if (mode == FrameMode.Range && (f.Start.Offset ?? f.End.Offset) is not null && order[0].Expression.Type == SqlType.Date)
        {
            // a date with an interval added is a timestamp, which is what the bounds are compared with
            order[0] = order[0] with { Expression = CoerceTo(order[0].Expression, SqlType.Timestamp, -1, CastContext.Implicit, f.Position) };
        }

        return new BoundWindow(partition, order, mode, BindBound(f.Start, mode, order, inner), BindBound(f.End, mode, order, inner), (FrameExclusion)(int)f.Exclusion);
    }

    private static void CheckFrame(WindowFrame f, FrameMode mode, BoundSortKey[] order)
    {
        if (f.Start.Kind == Parsing.FrameBoundKind.UnboundedFollowing || f.End.Kind == Parsing.FrameBoundKind.UnboundedPreceding || f.Start.Kind > f.End.Kind)
        {
            throw Error(SqlStates.WindowingError, $"frame starting from {Words(f.Start.Kind)} cannot end with {Words(f.End.Kind)}", f.Position);
        }

        bool hasOffset = f.Start.Offset is not null || f.End.Offset is not null;
        if (mode == FrameMode.Range && hasOffset && order.Length != 1)
        {
            throw Error(SqlStates.WindowingError, "RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column", f.Position);
        }

        if (mode == FrameMode.Groups && order.Length == 0)
        {
            throw Error(SqlStates.WindowingError, "GROUPS mode requires an ORDER BY clause", f.Position);
        }
    }

    private static string Words(Parsing.FrameBoundKind kind) => kind switch
    {
        Parsing.FrameBoundKind.UnboundedPreceding => "UNBOUNDED PRECEDING",
        Parsing.FrameBoundKind.Preceding => "PRECEDING",
        Parsing.FrameBoundKind.CurrentRow => "current row",
        Parsing.FrameBoundKind.Following => "FOLLOWING",
        _ => "UNBOUNDED FOLLOWING",
    };

    private BoundFrameBound BindBound(FrameBound bound, FrameMode mode, BoundSortKey[] order, ExpressionFrame frame)
    {
        if (bound.Offset is null)
        {
            return new BoundFrameBound((FrameBoundKind)(int)bound.Kind, null);
        }

        BoundExpression offset = BindExpression(bound.Offset, frame);
        if (ExpressionRewriter.Any(offset, node => node is BoundColumn column && frame.Scope.Gives(column.Range)))
        {
            throw Error(SqlStates.InvalidColumnReference, "the offset of a frame must not contain variables", bound.Offset.Position);
        }

        SqlType type = mode == FrameMode.Range ? RangeOffsetType(order[0].Expression.Type, offset.Type, bound.Offset.Position) : SqlType.Int8;
        Notes?.OffsetTypes[bound] = type;
        offset = CoerceTo(offset, type, -1, CastContext.Assignment, bound.Offset.Position);
        return new BoundFrameBound((FrameBoundKind)(int)bound.Kind, offset);
    }

    /// <summary>Fills in what a window takes over from a named one.</summary>
    private static WindowSpec Inherit(WindowSpec spec, ExpressionFrame frame, int steps = 0)
    {
        StackGuard.Check();
        string? name = spec.Name ?? spec.BaseName;
        if (name is null)
        {
            return spec;
        }

        if (frame.Windows is null || steps >= frame.Windows.Count || !frame.Windows.TryGetValue(name, out WindowSpec? named))
        {
            throw Error(SqlStates.UndefinedObject, $"window \"{name}\" does not exist", spec.Position);
        }

        named = Inherit(named, frame, steps + 1);
        if (spec.Name is not null)
        {
            return named;
        }

        if (spec.PartitionBy.Count > 0)
        {
            throw Error(SqlStates.WindowingError, $"cannot override PARTITION BY clause of window \"{name}\"", spec.Position);
        }

        if (spec.OrderBy.Count > 0 && named.OrderBy.Count > 0)
        {
            throw Error(SqlStates.WindowingError, $"cannot override ORDER BY clause of window \"{name}\"", spec.Position);
        }

        return spec with { BaseName = null, PartitionBy = named.PartitionBy, OrderBy = named.OrderBy.Count > 0 ? named.OrderBy : spec.OrderBy };
    }
}
