using System.Globalization;
using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>The values of <c>OPTION (name = value, ...)</c>. Each is a literal, a bare word or a parameter.</summary>
internal static class StatementOptions
{
    /// <summary>The longest duration that a timer takes.</summary>
    public const int MostSeconds = int.MaxValue / 1000;

    public const string MotionRowMax = "sql_motion_row_max", OpcodeMax = "sql_vdbe_opcode_max";

    /// <summary>Gives their types to parameters that stand nowhere else.</summary>
    public static void InferParameters(Statement statement, SqlType?[] types)
    {
        foreach (StatementOption option in statement.OptionClause)
        {
            if (option.Value is ParameterExpr { Number: > 0 } parameter && parameter.Number <= types.Length)
            {
                types[parameter.Number - 1] ??= option.Name is MotionRowMax or OpcodeMax or "timeout" ? SqlType.Int8 : SqlType.Text;
            }
        }
    }

    /// <summary>The value of a known option; 22023 when the option does not take it.</summary>
    public static Datum ValueOf(StatementOption option, IReadOnlyList<Datum> parameters)
    {
        Datum value = option.Value switch
        {
            LiteralExpr literal => literal.Value,
            ColumnExpr { Parts: [var word] } => Datum.Text(word),
            ParameterExpr parameter => parameters.ElementAtOrDefault(parameter.Number - 1),
            _ => Datum.Null,
        };
        if (value.Kind == DatumKind.Text && long.TryParse(value.AsText, CultureInfo.InvariantCulture, out long number))
        {
            // parameters of CALL and EXPLAIN arrive as text when the client names no type
            value = Datum.Int(number);
        }

        string? text = value.Kind == DatumKind.Text ? value.AsText.ToLowerInvariant() : null;
        (bool fits, string expected) = option.Name switch
        {
            "read_preference" => (text is "leader" or "replica" or "any", "leader, replica or any"),
            "forward" => (text is "on" or "off" or "ro_to_rw", "on, off or ro_to_rw"),
            "timeout" => (value.Kind is DatumKind.Int or DatumKind.Numeric or DatumKind.Double && value.ToString()[0] != '-', "a number of seconds"),
            _ => (value is { Kind: DatumKind.Int, AsInt: >= 0 }, "a whole number, 0 for no limit"),
        };
        return fits ? value : throw new DbException(
            SqlStates.InvalidParameterValue, $"invalid value for '{option.Name}': expected {expected}", position: option.Position);
    }

    /// <summary>The statement's options without parameters, for another statement that runs in its place.</summary>
    public static StatementOption[] WithValues(Statement statement, IReadOnlyList<Datum> parameters) =>
        [.. statement.OptionClause.Select(option => option with { Value = new LiteralExpr(ValueOf(option, parameters), SqlType.Unknown) })];

    /// <summary>The limit that the statement itself sets, or null. Checks the values of all its options.</summary>
    public static long? Limit(string name, Statement statement, IReadOnlyList<Datum> parameters)
    {
        long? limit = null;
        for (int i = 0; i < statement.OptionClause.Count; i++)
        {
            Datum value = ValueOf(statement.OptionClause[i], parameters);
            limit = statement.OptionClause[i].Name == name ? value.AsInt : limit;
        }

        return limit;
    }

    /// <summary>The value of an option in seconds. Null unless it is a positive number of at most <see cref="MostSeconds"/>.</summary>
    public static TimeSpan? DurationOf(StatementOption option) => option.Value switch
    {
        LiteralExpr { Value: { Kind: DatumKind.Int } whole } => whole.AsInt,
        LiteralExpr { Value: { Kind: DatumKind.Numeric } exact } => double.Parse(exact.ToString(), CultureInfo.InvariantCulture),
        _ => 0,
    } is > 0 and <= MostSeconds and var seconds ? TimeSpan.FromSeconds(seconds) : null;
}
