using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>PostgreSQL's names for common operators, such as <c>int4pl</c>. Definitions of aggregates use them.</summary>
internal static class OperatorFunctions
{
    public static void Add(FunctionBuilder builder)
    {
        foreach (SqlType type in (SqlType[])[SqlType.Int2, SqlType.Int4, SqlType.Int8, SqlType.Float4, SqlType.Float8])
        {
            AddOperator(builder, type.Name + "pl", "+", type);
            AddOperator(builder, type.Name + "mi", "-", type);
            AddOperator(builder, type.Name + "mul", "*", type);
            AddExtremes(builder, type.Name, type);
        }

        AddOperator(builder, "numeric_add", "+", SqlType.Numeric);
        AddOperator(builder, "numeric_sub", "-", SqlType.Numeric);
        AddOperator(builder, "numeric_mul", "*", SqlType.Numeric);
        AddOperator(builder, "textcat", "||", SqlType.Text);
        AddOperator(builder, "interval_pl", "+", SqlType.Interval);
        foreach (SqlType type in (SqlType[])[SqlType.Int2, SqlType.Int4, SqlType.Int8])
        {
            AddOperator(builder, type.Name + "and", "&", type);
            AddOperator(builder, type.Name + "or", "|", type);
            AddOperator(builder, type.Name + "xor", "#", type);
        }

        SqlType[] ordered = [SqlType.Text, SqlType.Numeric, SqlType.Date, SqlType.Timestamp, SqlType.TimestampTz, SqlType.Interval];
        foreach (SqlType type in ordered)
        {
            AddExtremes(builder, type.Name + "_", type);
        }

        builder.Binary("booland_statefunc", SqlType.Bool, SqlType.Bool, SqlType.Bool, (a, b) => a.AsBool ? b : a);
        builder.Binary("boolor_statefunc", SqlType.Bool, SqlType.Bool, SqlType.Bool, (a, b) => a.AsBool ? a : b);
    }

    /// <summary>The operator is looked up for each call, so that registering it does not need the table of operators.</summary>
    private static void AddOperator(FunctionBuilder builder, string name, string sign, SqlType type) =>
        builder.Generic(name, [type, type], type, (_, _) => OperatorTable.Resolve(sign, type, type).Body!);

    private static void AddExtremes(FunctionBuilder builder, string prefix, SqlType type)
    {
        builder.Binary(prefix + "larger", type, type, type, (a, b) => DatumComparer.Compare(a, b) > 0 ? a : b);
        builder.Binary(prefix + "smaller", type, type, type, (a, b) => DatumComparer.Compare(a, b) < 0 ? a : b);
    }
}
