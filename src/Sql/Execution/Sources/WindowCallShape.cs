using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>A compiled frame. Its offsets read no column, and are evaluated once for each partition.</summary>
internal sealed record FrameShape(
    FrameMode Mode, FrameBoundKind StartKind, Evaluator? StartOffset, FrameBoundKind EndKind, Evaluator? EndOffset,
    FrameExclusion Exclusion, ResolvedFunction? Add, ResolvedFunction? Subtract, bool Descending, bool NullsFirst)
{
    /// <summary>True when the frame of a row begins with the partition and only grows from row to row.</summary>
    public bool IsRunning => StartKind == FrameBoundKind.UnboundedPreceding && Exclusion == FrameExclusion.None;

    /// <summary>True for RANGE with an offset, which needs the values of the window's only order key.</summary>
    public bool NeedsOrderKey => Mode == FrameMode.Range && (StartOffset ?? EndOffset) is not null;
}

/// <summary>The parts of a compiled window call that the row form and the batch form share.</summary>
internal sealed record WindowCallShape(ResolvedFunction? Function, ResolvedFunction? Aggregate, int ArgumentCount, FrameShape Frame)
{
    public static WindowCallShape Of(WindowCall call, WindowNode window, Func<BoundExpression, Evaluator> compile)
    {
        WindowFrame frame = call.Frame;
        BoundSortKey? key = window.OrderBy is [var only] ? only : null;
        return new WindowCallShape(call.Function, call.Aggregate, call.Arguments.Count, new FrameShape(
            frame.Mode, frame.Start.Kind, Offset(frame.Start), frame.End.Kind, Offset(frame.End), frame.Exclusion,
            frame.RangeAdd ?? Operator("+"), frame.RangeSubtract ?? Operator("-"), key?.Descending == true, key?.NullsFirst == true));

        Evaluator? Offset(BoundFrameBound bound) => bound.Offset is null ? null : compile(bound.Offset);

        ResolvedFunction? Operator(string sign) =>
            frame.Mode == FrameMode.Range && key is not null && (frame.Start.Offset ?? frame.End.Offset) is { } distance
                ? OperatorTable.TryResolve(sign, key.Expression.Type, distance.Type)
                : null;
    }
}

/// <summary>The values that one window call reads from the rows of a partition. Rows are numbered from 0.</summary>
internal interface IWindowInput
{
    /// <summary>NULL for a row that fails the call's FILTER.</summary>
    Datum Argument(int row, int index);

    bool PassesFilter(int row);

    /// <summary>Available only if the frame <see cref="FrameShape.NeedsOrderKey"/>.</summary>
    Datum OrderKey(int row);
}
