using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary><c>normal_rand(count, mean, deviation)</c> of tablefunc.</summary>
internal static class NormalRandom
{
    public static void Add(FunctionBuilder builder) => builder.Add(new FunctionDef
    {
        Name = "normal_rand",
        Kind = FunctionKind.Set,
        Parameters = [SqlType.Int4, SqlType.Float8, SqlType.Float8],
        Result = SqlType.Float8,
        Volatility = Volatility.Volatile,
        Set = (a, context) => a[0].AsInt < 0
            ? throw new DbException(SqlStates.InvalidParameterValue, "number of rows cannot be negative")
            : Draw(a[0].AsInt, a[1].AsDouble, a[2].AsDouble, context),
    });

    /// <summary>Uses the Box-Muller transform.</summary>
    private static IEnumerable<Datum[]> Draw(long count, double mean, double deviation, EvaluationContext context)
    {
        for (long i = 0; i < count; i++)
        {
            context.ThrowIfCancelled();
            double radius = Math.Sqrt(-2 * Math.Log(1 - context.Random.NextDouble()));
            yield return [Datum.Double(mean + (deviation * radius * Math.Cos(2 * Math.PI * context.Random.NextDouble())))];
        }
    }
}
