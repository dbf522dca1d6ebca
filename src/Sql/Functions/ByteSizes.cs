using System.Text.RegularExpressions;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>pg_size_pretty and pg_size_bytes. Each unit is 1024 of the one before.</summary>
internal static partial class ByteSizes
{
    private static readonly string[] Units = ["bytes", "kB", "MB", "GB", "TB", "PB"];

    /// <summary>In the first unit that makes less than 10240 of it.</summary>
    public static string Pretty(Numeric size)
    {
        Numeric shown = size;
        int unit = 0;
        while (shown.Abs() >= Numeric.FromInt64(10240) && unit < Units.Length - 1)
        {
            shown = size.Divide(SizeOf(++unit), 0);
        }

        return $"{shown} {Units[unit]}";
    }

    /// <summary>22023 for a text that is no number with an optional unit.</summary>
    public static long Parse(string text)
    {
        Match number = Number().Match(text);
        string name = text[number.Length..].Trim();
        int unit = name.Length == 0 ? 0 : Array.FindIndex(Units, known => known.Equals(name, StringComparison.OrdinalIgnoreCase));
        return number.Success && unit >= 0
            ? (Numeric.Parse(number.ValueSpan) * SizeOf(unit)).ToInt64()
            : throw new DbException(SqlStates.InvalidParameterValue, $"invalid size: \"{text}\"", hint: $"Valid units are {string.Join(", ", Units)}.");
    }

    private static Numeric SizeOf(int unit) => Numeric.FromInt64(1L << (10 * unit));

    [GeneratedRegex(@"^\s*[+-]?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][+-]?[0-9]+)?")]
    private static partial Regex Number();
}
