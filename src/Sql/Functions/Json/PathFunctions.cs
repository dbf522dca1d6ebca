using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The functions <c>jsonb_path_*</c>, and the operators <c>@?</c> and <c>@@</c>, which are always silent.</summary>
internal static class PathFunctions
{
    internal static void Add(FunctionBuilder builder)
    {
        foreach (bool usesZone in new[] { false, true })
        {
            builder.Add(Define("exists", SqlType.Bool, usesZone, Exists));
            builder.Add(Define("match", SqlType.Bool, usesZone, Match));
            builder.Add(Define("query_array", SqlType.Jsonb, usesZone, (run, isSilent) => JsonbValue.Of(JsonNode.OfItems(Query(run, isSilent)))));
            builder.Add(Define("query_first", SqlType.Jsonb, usesZone, (run, isSilent) => Query(run, isSilent) is [var first, ..] ? JsonbValue.Of(first) : Datum.Null));
            builder.Add(Define("query", SqlType.Jsonb, usesZone, null));
        }
    }

    internal static void AddOperators(FunctionBuilder builder)
    {
        builder.Binary("@?", SqlType.Jsonb, SqlType.JsonPath, SqlType.Bool, (target, path) => Exists(Start([target, path], null), isSilent: true));
        builder.Binary("@@", SqlType.Jsonb, SqlType.JsonPath, SqlType.Bool, (target, path) => Match(Start([target, path], null), isSilent: true));
    }

    /// <param name="scalar">Null for the function that gives a row for each item.</param>
    private static FunctionDef Define(string name, SqlType result, bool usesZone, Func<PathRun, bool, Datum>? scalar) => new()
    {
        Name = $"jsonb_path_{name}{(usesZone ? "_tz" : "")}",
        Kind = scalar is null ? FunctionKind.Set : FunctionKind.Scalar,
        Parameters = [SqlType.Jsonb, SqlType.JsonPath, SqlType.Jsonb, SqlType.Bool],
        Result = result,
        Volatility = usesZone ? Volatility.Stable : Volatility.Immutable,
        Body = scalar is null ? null : (a, context) => scalar(Start(a, usesZone ? context.Types : null), a[3].AsBool),
        Set = scalar is not null ? null : (a, context) => Query(Start(a, usesZone ? context.Types : null), a[3].AsBool).Select(item => new[] { JsonbValue.Of(item) }),
    };

    private static PathRun Start(ReadOnlySpan<Datum> arguments, TypeContext? zoned)
    {
        JsonNode? variables = arguments.Length > 2 ? JsonOperators.Parse(arguments[2]) : null;
        return variables is null or { Kind: JsonKind.Object }
            ? new PathRun(arguments[1].As<PathValue>(), JsonOperators.Parse(arguments[0]), variables, zoned)
            : throw new DbException(SqlStates.InvalidParameterValue, "\"vars\" argument is not an object", hint: "Give the variables as its keys and values.");
    }

    private static Datum Exists(PathRun run, bool isSilent)
    {
        try
        {
            return Datum.Bool(run.Exists());
        }
        catch (DbException error) when (isSilent && PathRun.IsOfData(error))
        {
            return Datum.Null;
        }
    }

    private static Datum Match(PathRun run, bool isSilent) => Query(run, isSilent) switch
    {
        [{ Kind: JsonKind.Bool } only] => Datum.Bool(only.Bool),
        [{ Kind: JsonKind.Null }] => Datum.Null,
        _ => isSilent ? Datum.Null : throw new DbException(SqlStates.SingletonSqlJsonItemRequired, "single boolean result is expected"),
    };

    private static List<JsonNode> Query(PathRun run, bool isSilent)
    {
        var items = new List<JsonNode>();
        try
        {
            foreach (JsonNode item in run.Items())
            {
                items.Add(item);
                RunningStatement.RequireRoom(32L * items.Count);
            }
        }
        catch (DbException error) when (isSilent && PathRun.IsOfData(error))
        {
            // the items before the error are the answer
        }

        return items;
    }
}
