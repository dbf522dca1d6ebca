using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>Functions, aggregates and operators of ranges and multiranges.</summary>
internal static class RangeFunctions
{
    private delegate bool Relation(RangePart[] left, RangePart[] right);

    private static readonly (string Operator, string Name, Relation Holds)[] Relations =
    [
        ("@>", "contains", (a, b) => RangeValue.Except(b, a).Length == 0),
        ("<@", "contained_by", (a, b) => RangeValue.Except(a, b).Length == 0),
        ("&&", "overlaps", (a, b) => RangeValue.Intersect(a, b).Length > 0),
        ("<<", "before", OfEnds((a, b) => a.Upper <= b.Lower)),
        (">>", "after", OfEnds((a, b) => a.Lower >= b.Upper)),
        ("&<", "overleft", OfEnds((a, b) => a.Upper <= b.Upper)),
        ("&>", "overright", OfEnds((a, b) => a.Lower >= b.Lower)),
        ("-|-", "adjacent", OfEnds((a, b) => a.Upper.CompareTo(b.Lower) == 0 || b.Upper.CompareTo(a.Lower) == 0)),
    ];

    internal static void Add(FunctionBuilder builder)
    {
        Array.ForEach(RangeFamily.All, family => AddOperators(builder, family, byName: true));
        Array.ForEach(RangeFamily.All, family => AddFunctions(builder, family));
    }

    internal static void AddOperators(FunctionBuilder builder) =>
        Array.ForEach(RangeFamily.All, family => AddOperators(builder, family, byName: false));

    /// <summary>All functions and operators of a user's range and its multirange, by their names and signs.</summary>
    internal static ILookup<string, FunctionDef> Of(RangeFamily family)
    {
        var builder = new FunctionBuilder();
        AddFunctions(builder, family);
        AddOperators(builder, family, byName: true);
        AddOperators(builder, family, byName: false);
        ComparisonOperators.AddAll(builder, family.Range, family.Range);
        ComparisonOperators.AddAll(builder, family.Multirange, family.Multirange);
        return builder.Functions.ToLookup(function => function.Name, StringComparer.Ordinal);
    }

    internal static Cast ToMultirange(RangeFamily family) =>
        new(family.Range, family.Multirange, CastContext.Explicit, (value, _) => RangeValue.Of(family.Multirange, Parts(value)));

    private static void AddFunctions(FunctionBuilder builder, RangeFamily family)
    {
        AddConstructors(builder, family);
        AddProperties(builder, family, family.Range);
        AddProperties(builder, family, family.Multirange);
    }

    /// <param name="byName">As the functions that stand behind them in PostgreSQL, such as <c>range_overlaps</c>.</param>
    private static void AddOperators(FunctionBuilder builder, RangeFamily family, bool byName)
    {
        (SqlType Type, string Kind)[] both = [(family.Range, "range"), (family.Multirange, "multirange")];
        foreach ((SqlType type, string kind) in both)
        {
            foreach ((SqlType other, string otherKind) in both)
            {
                string suffix = type == family.Range && other == type ? "" : "_" + otherKind;
                foreach ((string sign, string name, Relation holds) in Relations)
                {
                    Define(sign, $"{kind}_{name}{suffix}", type, other, SqlType.Bool, (a, b) => Datum.Bool(holds(Parts(a), Parts(b))));
                }
            }

            Define("@>", $"{kind}_contains_elem", type, Element(family), SqlType.Bool, (a, b) => Contains(a, b));
            Define("<@", $"elem_contained_by_{kind}", Element(family), type, SqlType.Bool, (a, b) => Contains(b, a));
            Define("+", $"{kind}_union", type, type, type, (a, b) => Fit(type, RangeValue.Union([.. Parts(a), .. Parts(b)]), "union"));
            Define("-", $"{kind}_minus", type, type, type, (a, b) => Fit(type, RangeValue.Except(Parts(a), Parts(b)), "difference"));
            Define("*", $"{kind}_intersect", type, type, type, Intersect);
        }

        void Define(string sign, string name, SqlType left, SqlType right, SqlType result, Func<Datum, Datum, Datum> body) =>
            builder.Binary(byName ? name : sign, left, right, result, body);
    }

    private static void AddConstructors(FunctionBuilder builder, RangeFamily family)
    {
        SqlType range = family.Range, multirange = family.Multirange, element = Element(family);
        builder.Scalar(range.Name, [element, element], range, (a, _) => Make(family, a[0], a[1], Datum.Text("[)")), isStrict: false);
        builder.Scalar(range.Name, [element, element, SqlType.Text], range, (a, _) => Make(family, a[0], a[1], a[2]), isStrict: false);
        builder.Generic(multirange.Name, [], multirange, (_, _) => (a, _) => a is [{ IsNull: true }] ? Datum.Null : Collect(multirange, [.. a]), range, isStrict: false);
        builder.Unary("multirange", range, multirange, a => RangeValue.Of(multirange, Parts(a)));
        builder.Unary("range_merge", multirange, range, a => Merge(range, Parts(a)));
        builder.Binary("range_merge", range, range, range, (a, b) => Merge(range, RangeValue.Union([.. Parts(a), .. Parts(b)])));
        builder.Add(new FunctionDef
        {
            Name = "unnest",
            Kind = FunctionKind.Set,
            Parameters = [multirange],
            Result = range,
            Set = (a, _) => Parts(a[0]).Select(part => new[] { RangeValue.Of(range, part) }),
        });
    }

    private static void AddProperties(FunctionBuilder builder, RangeFamily family, SqlType type)
    {
        builder.Unary("lower", type, family.Subtype, a => Parts(a) is [var first, ..] ? first.Lower.Value : Datum.Null);
        builder.Unary("upper", type, family.Subtype, a => Parts(a) is [.., var last] ? last.Upper.Value : Datum.Null);
        builder.Unary("isempty", type, SqlType.Bool, a => Datum.Bool(Parts(a) is []));
        builder.Unary("lower_inc", type, SqlType.Bool, a => Datum.Bool(Parts(a) is [{ IncludesLower: true }, ..]));
        builder.Unary("upper_inc", type, SqlType.Bool, a => Datum.Bool(Parts(a) is [.., { IncludesUpper: true }]));
        builder.Unary("lower_inf", type, SqlType.Bool, a => Datum.Bool(Parts(a) is [{ Lower.IsInfinite: true }, ..]));
        builder.Unary("upper_inf", type, SqlType.Bool, a => Datum.Bool(Parts(a) is [.., { Upper.IsInfinite: true }]));
        builder.Add(Aggregates.Define("range_intersect_agg", [type], type, (_, _, _) => new FoldState(Intersect)));
        builder.Add(Aggregates.Define("range_agg", [type], family.Multirange, (_, _, _) => new CollectingState(ranges => Collect(family.Multirange, ranges))));
    }

    /// <summary>A column that was declared as integer may be int8, so int4range takes that too.</summary>
    private static SqlType Element(RangeFamily family) => family.Subtype == SqlType.Int4 ? SqlType.Int8 : family.Subtype;

    private static RangePart[] Parts(Datum value) => value.As<RangeValue>().Parts;

    private static RangePart Ends(RangePart[] parts) => new(parts[0].Lower, parts[^1].Upper);

    private static Relation OfEnds(Func<RangePart, RangePart, bool> holds) => (a, b) => a.Length > 0 && b.Length > 0 && holds(Ends(a), Ends(b));

    private static Datum Merge(SqlType range, RangePart[] parts) => parts.Length == 0 ? RangeValue.Of(range) : RangeValue.Of(range, Ends(parts));

    private static Datum Intersect(Datum a, Datum b) => RangeValue.Of(a.As<RangeValue>().Type, RangeValue.Intersect(Parts(a), Parts(b)));

    private static Datum Contains(Datum range, Datum value) =>
        Datum.Bool(Array.Exists(Parts(range), part => part.Lower <= RangeBound.Lower(value, true) && RangeBound.Upper(value, true) <= part.Upper));

    private static Datum Fit(SqlType type, RangePart[] parts, string operation) => parts.Length > 1 && RangeFamily.Of(type)!.Range == type
        ? throw new DbException(SqlStates.DataException, $"result of range {operation} would not be contiguous", hint: "Use multiranges.")
        : RangeValue.Of(type, parts);

    private static Datum Collect(SqlType multirange, Datum[] ranges) => Array.Exists(ranges, range => range.IsNull)
        ? throw new DbException(SqlStates.NullValueNotAllowed, "multirange values cannot contain null members")
        : RangeValue.Of(multirange, RangeValue.Union(ranges.SelectMany(Parts)));

    private static Datum Make(RangeFamily family, Datum lower, Datum upper, Datum flags)
    {
        if (family.Subtype == SqlType.Int4 && family.Range.IsUserDefined
            && Array.Exists([lower, upper], bound => !bound.IsNull && bound.AsInt is < int.MinValue or > int.MaxValue))
        {
            throw new DbException(SqlStates.NumericValueOutOfRange, "integer out of range");
        }

        string brackets = flags.IsNull ? throw new DbException(SqlStates.DataException, "range constructor flags argument must not be null") : flags.AsText;
        return brackets is ['[' or '(', ']' or ')']
            ? RangeValue.Of(family.Range, family.Between(RangeBound.Lower(lower, brackets[0] == '['), RangeBound.Upper(upper, brackets[1] == ']')))
            : throw new DbException(SqlStates.SyntaxError, "invalid range bound flags", hint: "Valid values are \"[]\", \"[)\", \"(]\", and \"()\".");
    }
}
