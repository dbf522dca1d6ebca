using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Checks the numbers in parentheses after the name of a type, and encodes them as pg_attribute.atttypmod.</summary>
internal static class TypeModifiers
{
    public static int Of(SqlType type, TypeName name)
    {
        if (type == SqlType.Interval)
        {
            return IntervalFields.Modifier(name.IntervalFields, name.Modifiers.Count == 0 ? null : Digits(name));
        }

        if (name.Modifiers.Count == 0)
        {
            return -1;
        }

        int first = name.Modifiers[0];
        if (type == SqlType.Varchar || type == SqlType.Bpchar)
        {
            return first >= 1 ? first + 4 : throw Invalid($"length for type {name.Name.Name} must be at least 1", name);
        }

        if (type == SqlType.Bit || type == SqlType.VarBit)
        {
            return first is >= 1 and <= BitString.MaxLength ? first : throw Invalid(
                $"length for type {type.Name} must be between 1 and {BitString.MaxLength}", name);
        }

        if (type == SqlType.Numeric)
        {
            int scale = name.Modifiers.Count > 1 ? name.Modifiers[1] : 0;
            return first is >= 1 and <= 1000 && scale is >= -1000 and <= 1000
                ? ((first << 16) | (scale & 0x7ff)) + 4
                : throw Invalid(first is >= 1 and <= 1000 ? $"NUMERIC scale {scale} must be between -1000 and 1000" : $"NUMERIC "
                    + $"precision {first} must be between 1 and 1000", name);
        }

        return type == SqlType.Timestamp
            || type == SqlType.TimestampTz || type == SqlType.Time || type == SqlType.TimeTz ? Digits(name) : -1;
    }

    /// <summary>Digits of a second's fraction; more than there are mean all.</summary>
    private static int Digits(TypeName name) =>
        name.Modifiers[0] >= 0 ? Math.Min(name.Modifiers[0], 6) : throw Invalid(
            $"{name.Name.Name.ToUpperInvariant()}({name.Modifiers[0]}) precision must not be negative", name);

    private static DbException Invalid(string message, TypeName name) =>
        new(SqlStates.InvalidParameterValue, message, position: name.Position);
}
