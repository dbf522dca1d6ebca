using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds calls with OVER, window definitions and their frames.</summary>
internal static class WindowBinder
{
    public static BoundWindowCall BindCall(
        FunctionCallExpr x, ResolvedFunction function, BoundExpression[] arguments, ExpressionFrame frame)
    {
        if (!frame.AllowWindows)
        {
            throw Error(SqlStates.WindowingError, $"window functions are not allowed in {frame.Place}", x.Position);
        }

        bool isAggregate = function.Kind == FunctionKind.Aggregate;
        if (!isAggregate && function.Kind != FunctionKind.Window)
        {
            throw Error(
                SqlStates.WrongObjectType, $"OVER specified, but {function.Name} is not a window function nor an aggregate function",
                x.Position);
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
                ? ExpressionBinder.BindCondition(x.Filter, frame, "FILTER")
                : throw Error(SqlStates.FeatureNotSupported, "FILTER is not implemented for non-aggregate window functions", x.Position);
        }

        BoundWindow window = BindWindow(x.Over!, frame);
        return new BoundWindowCall(
            isAggregate ? null : function, isAggregate ? function : null, arguments, filter, window, function.ResultType);
    }

    public static Dictionary<string, WindowSpec>? NamedWindows(SelectBody body)
    {
        if (body.Windows.Count == 0)
        {
            return null;
        }

        var windows = new Dictionary<string, WindowSpec>(StringComparer.Ordinal);
        foreach (NamedWindow window in body.Windows)
        {
            if (window.Spec.BaseName is { } name && body.Windows.All(other => other.Name != name))
            {
                throw Error(SqlStates.UndefinedObject, $"window \"{name}\" does not exist", window.Position);
            }

            if (!windows.TryAdd(window.Name, window.Spec))
            {
                throw Error(SqlStates.WindowingError, $"window \"{window.Name}\" is already defined", window.Position);
            }
        }

        return windows;
    }

    /// <summary>
    /// Binds the named windows when notes are collected. A window is otherwise bound only where it is used, but unused ones are printed
    /// too.
    /// </summary>
    public static void NoteWindows(SelectBody body, ExpressionFrame frame)
    {
        for (int i = 0; frame.Context.Notes is not null && i < body.Windows.Count; i++)
        {
            BindWindow(body.Windows[i].Spec, frame);
        }
    }

    private static BoundWindow BindWindow(WindowSpec spec, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        context.RefuseOutsideOfViews(
            spec is { BaseName: { } copied, Frame: null } && frame.Windows?.GetValueOrDefault(copied)?.Frame is not null,
            SqlStates.WindowingError, "cannot copy a window that has a frame clause; write OVER name, without parentheses", spec.Position);
        spec = Inherit(spec, frame);
        var inner = new ExpressionFrame(frame.Scope, "window definitions")
        {
            AllowAggregates = frame.AllowAggregates,
            AllowSets = frame.AllowSets,
            Windows = frame.Windows,
        };
        BoundExpression[] partition =
            spec.PartitionBy.Select(e => Coercion.ResolveUnknown(context, ExpressionBinder.Bind(e, inner))).ToArray();
        BoundSortKey[] order = OrderByBinder.BindSortKeys(spec.OrderBy, inner);
        frame.HasAggregates |= inner.HasAggregates;
        frame.HasSets |= inner.HasSets;
        WindowFrame? f = spec.Frame;
        if (f is null)
        {
            return new BoundWindow(
                partition, order, FrameMode.Range, new BoundFrameBound(FrameBoundKind.UnboundedPreceding, null),
                new BoundFrameBound(FrameBoundKind.CurrentRow, null), FrameExclusion.None);
        }

        FrameMode mode = f.Unit switch { FrameUnit.Rows => FrameMode.Rows, FrameUnit.Groups => FrameMode.Groups, _ => FrameMode.Range };
        CheckFrame(f, mode, order);
        if (mode == FrameMode.Range && (f.Start.Offset ?? f.End.Offset) is not null && order[0].Expression.Type == SqlType.Date)
        {
            // A date plus an interval is a timestamp, so the key is compared as a timestamp.
            order[0] = order[0] with { Expression = Coercion.Implicit(context, order[0].Expression, SqlType.Timestamp, f.Position) };
        }

        return new BoundWindow(
            partition, order, mode, BindBound(f.Start, mode, order, inner), BindBound(f.End, mode, order, inner),
            (FrameExclusion)(int)f.Exclusion);
    }

    private static void CheckFrame(WindowFrame f, FrameMode mode, BoundSortKey[] order)
    {
        if (f.Start.Kind == Parsing.FrameBoundKind.UnboundedFollowing || f.End.Kind == Parsing.FrameBoundKind.UnboundedPreceding
            || f.Start.Kind > f.End.Kind)
        {
            throw Error(
                SqlStates.WindowingError, $"frame starting from {Words(f.Start.Kind)} cannot end with {Words(f.End.Kind)}", f.Position);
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

    private static BoundFrameBound BindBound(FrameBound bound, FrameMode mode, BoundSortKey[] order, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        if (bound.Offset is null)
        {
            return new BoundFrameBound((FrameBoundKind)(int)bound.Kind, null);
        }

        BoundExpression offset = ExpressionBinder.Bind(bound.Offset, frame);
        if (ExpressionRewriter.Any(offset, node => node is BoundColumn column && frame.Scope.Gives(column.Range)))
        {
            throw Error(SqlStates.InvalidColumnReference, "the offset of a frame must not contain variables", bound.Offset.Position);
        }

        SqlType type = mode == FrameMode.Range
            ? RangeOffsetType(context, order[0].Expression.Type, offset.Type, bound.Offset.Position)
            : SqlType.Int8;
        context.Notes?.OffsetTypes[bound] = type;
        offset = Coercion.To(context, offset, type, -1, CastContext.Assignment, bound.Offset.Position);
        return new BoundFrameBound((FrameBoundKind)(int)bound.Kind, offset);
    }

    /// <summary>Returns the type of the offset in a RANGE frame over a key; 0A000 if the key has none.</summary>
    private static SqlType RangeOffsetType(BindingContext context, SqlType key, SqlType offset, int position)
    {
        SqlType type = key.Category is 'D' or 'T' ? SqlType.Interval
            : key.IsInteger ? SqlType.Int8
            : key.Kind == DatumKind.Double ? SqlType.Float8
            : key;
        context.RefuseOutsideOfViews(
            key.Category is not ('D' or 'T' or 'N')
                || (offset != SqlType.Unknown && offset != type && CastTable.Find(offset, type, CastContext.Implicit) is null),
            SqlStates.FeatureNotSupported,
            $"RANGE with offset PRECEDING/FOLLOWING is not supported for column type {TypeNames.Display(key)} "
                + $"and offset type {TypeNames.Display(offset)}",
            position);
        return type;
    }

    /// <summary>Adds the clauses that a window inherits from a named window.</summary>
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

        return spec with
        {
            BaseName = null,
            PartitionBy = named.PartitionBy,
            OrderBy = named.OrderBy.Count > 0 ? named.OrderBy : spec.OrderBy,
        };
    }
}
