using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// Bounds in a column's own type that follow from comparing it with a date or timestamp of another type.
/// They may let more rows through than the comparison, which therefore stays as a filter.
/// </summary>
internal static class DateBounds
{
    /// <summary>Comparisons with a column on the left; none for any other condition.</summary>
    public static IEnumerable<BoundComparison> Of(BoundExpression condition) =>
        condition is BoundCall { Operator: "=" or "<" or "<=" or ">" or ">=", Arguments: [var left, var right] } call
        && IsMoment(left.Type) && IsMoment(right.Type)
            ? [.. Of(left, right, call.Operator[0] != '<', call.Operator[0] != '>'),
                .. Of(right, left, call.Operator[0] != '>', call.Operator[0] != '<')]
            : [];

    private static bool IsMoment(SqlType type) => type == SqlType.Date || type == SqlType.Timestamp || type == SqlType.TimestampTz;

    private static IEnumerable<BoundComparison> Of(BoundExpression column, BoundExpression value, bool hasLower, bool hasUpper)
    {
        if (column is BoundColumn && hasLower)
        {
            yield return new BoundComparison(ComparisonOperator.GreaterOrEqual, column, Bound(value, column.Type, isLower: true));
        }

        if (column is BoundColumn && hasUpper)
        {
            yield return new BoundComparison(ComparisonOperator.LessOrEqual, column, Bound(value, column.Type, isLower: false));
        }
    }

    private static BoundExpression Bound(BoundExpression value, SqlType type, bool isLower)
    {
        SqlType from = value.Type;
        if (value is BoundConstant { Value.IsNull: false } constant && from != SqlType.TimestampTz && type != SqlType.TimestampTz)
        {
            return new BoundConstant(Convert(constant.Value, from, type, isLower, TypeContext.Default), type);
        }

        var function = new ResolvedFunction
        {
            Definition = new FunctionDef { Name = type.Name, Parameters = [from], Result = type, Volatility = Volatility.Stable },
            ArgumentTypes = [from],
            ResultType = type,
            Body = (arguments, context) => Convert(arguments[0], from, type, isLower, context.Types),
        };
        return new BoundCall(function, [value], type);
    }

    private static Datum Convert(Datum value, SqlType from, SqlType to, bool isLower, TypeContext context)
    {
        const long Margin = 32 * Calendar.MicrosPerDay, Least = Calendar.MinTimestamp + Margin, Most = Calendar.EndTimestamp - Margin;
        Int128 exact = from == SqlType.Date ? (Int128)value.AsDate * Calendar.MicrosPerDay : value.AsMicroseconds;
        long moment = (long)Int128.Clamp(exact, Least, Most);
        if (isLower ? exact < Least : exact > Most)
        {
            moment = isLower ? Calendar.NegativeInfinity : Calendar.Infinity;
        }
        else if (to == SqlType.TimestampTz)
        {
            moment = context.TimeZone.ToUtc(moment);
        }
        else if (from == SqlType.TimestampTz)
        {
            // local times go back and forth where the clocks change: the widest offset of the days around counts
            long[] offsets = [.. Enumerable.Range(-2, 5).Select(days => moment + (days * Calendar.MicrosPerDay))
                .Select(local => local - context.TimeZone.ToUtc(local))];
            moment += isLower ? offsets.Min() : offsets.Max();
        }

        return to == SqlType.Date ? Datum.Date(Calendar.TimestampToDate(moment)) : Datum.Timestamp(moment);
    }
}
