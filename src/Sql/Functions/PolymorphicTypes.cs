using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>What the anyelement family and the anycompatible family stand for in one call. Null where no argument tells.</summary>
internal readonly record struct PolymorphicTypes(SqlType? Element, SqlType? Compatible, RangeFamily? Range, RangeFamily? CompatibleRange)
{
    public static bool IsCompatible(SqlType declared) =>
        declared.Category == 'P' && declared.Name.StartsWith("anycompatible", StringComparison.Ordinal);

    public static bool IsRange(SqlType declared) => declared == SqlType.AnyRange || declared == SqlType.AnyCompatibleRange
        || IsMultirange(declared);

    /// <summary>Whether an argument for one polymorphic type tells what another stands for. An element does not tell its range.</summary>
    public static bool Determines(SqlType input, SqlType output) =>
        IsCompatible(input) == IsCompatible(output) && (IsRange(input) || !IsRange(output));

    /// <summary>Whether a parameter of a pseudo-type takes an argument of a known type.</summary>
    public static bool Accepts(SqlType declared, SqlType given) =>
        IsArray(declared) ? given.IsArray
        : IsRange(declared) ? RangeFamily.Of(given) is { } family && given == Member(declared, family)
        : declared == SqlType.AnyEnum ? given.Definition is IEnumType
        : !given.IsArray || (declared != SqlType.AnyNonArray && declared != SqlType.AnyCompatibleNonArray);

    /// <summary>Returns null when the arguments contradict each other.</summary>
    public static PolymorphicTypes? Bind(SqlType[] declared, IReadOnlyList<SqlType> arguments)
    {
        PolymorphicTypes bound = default;
        List<SqlType>? compatible = null;
        for (int i = 0; i < declared.Length; i++)
        {
            (SqlType wanted, SqlType given) = (declared[i], arguments[i]);
            if (!IsPolymorphic(wanted) || given == SqlType.Unknown || !Accepts(wanted, given))
            {
                continue;
            }

            RangeFamily? family = IsRange(wanted) ? RangeFamily.Of(given) : null;
            SqlType part = family?.Subtype ?? (IsArray(wanted) ? given.Element! : given);
            if (family is not null && ((IsCompatible(wanted) ? bound.CompatibleRange : bound.Range) ?? family) != family)
            {
                return null;
            }

            if (IsCompatible(wanted))
            {
                (compatible ??= []).Add(part);
                bound = bound with { CompatibleRange = family ?? bound.CompatibleRange };
            }
            else if (bound.Element is { } element && element != part && !(element.IsInteger && part.IsInteger))
            {
                return null;
            }
            else
            {
                // integers of several widths meet in the widest
                bound = bound with { Element = bound.Element?.Length > part.Length ? bound.Element : part, Range = family ?? bound.Range };
            }
        }

        return compatible is null ? bound
            : Common(compatible) is { } common && (bound.CompatibleRange?.Subtype ?? common) == common ? bound with { Compatible = common }
            : null;
    }

    public static bool IsPolymorphic(SqlType type) =>
        type.Category == 'P' && type != SqlType.Any && type.Name.StartsWith("any", StringComparison.Ordinal);

    /// <summary>The type that stands for a declared one. Undetermined elements are text; an undetermined range is 42804.</summary>
    public SqlType Replace(SqlType declared, SqlType given)
    {
        if (!IsPolymorphic(declared))
        {
            return declared != SqlType.Any ? declared : given == SqlType.Unknown ? SqlType.Text : given;
        }

        if (IsRange(declared))
        {
            return Member(declared, (IsCompatible(declared) ? CompatibleRange : Range) ?? throw new DbException(
                SqlStates.DatatypeMismatch, $"could not determine polymorphic type {declared.Name} because input has type unknown"));
        }

        SqlType element = (IsCompatible(declared) ? Compatible : Element) ?? SqlType.Text;
        return !IsArray(declared) ? element
            : declared == SqlType.AnyArray && given.IsArray && (Element is null || given.Element == Element) ? given
            : SqlType.ArrayOf(element);
    }

    private static bool IsArray(SqlType declared) => declared == SqlType.AnyArray || declared == SqlType.AnyCompatibleArray;

    private static bool IsMultirange(SqlType declared) => declared == SqlType.AnyMultirange || declared == SqlType.AnyCompatibleMultirange;

    private static SqlType Member(SqlType declared, RangeFamily family) => IsMultirange(declared) ? family.Multirange : family.Range;

    private static SqlType? Common(List<SqlType> types)
    {
        SqlType common = types[0];
        foreach (SqlType type in types)
        {
            if (type.Category != common.Category)
            {
                return null;
            }

            if (type != common && !common.IsPreferred && CastTable.Find(common, type, CastContext.Implicit) is not null)
            {
                common = type;
            }
        }

        return types.TrueForAll(type => CastTable.Find(type, common, CastContext.Implicit) is not null) ? common : null;
    }
}
