using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// Functions that are made for one call, because the statement says what their columns or arguments are.
/// They are in no table, so they never travel to another instance.
/// </summary>
internal static class CallFunctions
{
    /// <param name="body">Gets NULL arguments too.</param>
    /// <param name="fields">Of a result that is a record.</param>
    public static BoundCall Scalar(string name, BoundExpression[] arguments, SqlType result, ScalarBody body, IEnumerable<RangeColumn>? fields = null) =>
        new(Resolve(name, arguments, result, fields, body, null), arguments, result);

    /// <param name="rows">Gets NULL arguments too.</param>
    public static BoundSetReturning Set(string name, BoundExpression[] arguments, IEnumerable<RangeColumn> columns, SetBody rows) =>
        new(Resolve(name, arguments, SqlType.Record, columns, null, rows), arguments, SqlType.Record);

    /// <summary>ROWS FROM: the rows of several functions side by side. Those that end sooner go on with NULLs.</summary>
    public static BoundSetReturning SideBySide(BoundSetReturning[] calls, IReadOnlyList<RangeColumn> columns)
    {
        return Set("rows_from", [.. calls.SelectMany(call => call.Arguments)], columns, Rows);

        IEnumerable<Datum[]> Rows(Datum[] arguments, EvaluationContext context)
        {
            var running = new List<IEnumerator<Datum[]>>();
            foreach (BoundSetReturning call in calls)
            {
                (Datum[] own, arguments) = (arguments[..call.Arguments.Count], arguments[call.Arguments.Count..]);
                running.Add((call.Function.IsStrict && own.Any(value => value.IsNull) ? [] : call.Function.Set!(own, context)).GetEnumerator());
            }

            int[] widths = Array.ConvertAll(calls, call => call.Function.Columns.Count);
            while (running.ConvertAll(rows => rows.MoveNext()) is var found && found.Contains(true))
            {
                yield return [.. running.SelectMany((rows, i) => found[i] ? rows.Current : new Datum[widths[i]])];
            }
        }
    }

    /// <summary><c>f(a, VARIADIC array)</c>: the elements of the last argument are arguments themselves.</summary>
    /// <param name="function">Resolved for one element.</param>
    public static BoundCall Variadic(ResolvedFunction function, BoundExpression[] arguments) => Scalar(function.Name, arguments, function.ResultType, (given, context) =>
    {
        Datum[] all = [.. given[..^1], .. given[^1].IsNull ? [] : given[^1].AsArray.Elements];

        // format alone takes a NULL array for an empty one
        if ((given[^1].IsNull && function.Name != "format") || (function.IsStrict && all.Any(value => value.IsNull)))
        {
            return Datum.Null;
        }

        RunningStatement.ThrowIfCancelled();
        SqlType[] types = [.. all.Select((_, i) => function.ArgumentTypes[Math.Min(i, arguments.Length - 1)])];
        return (function.Definition.Factory?.Invoke(types, function.ResultType) ?? function.Body!)(all, context);
    });

    private static ResolvedFunction Resolve(string name, BoundExpression[] arguments, SqlType result, IEnumerable<RangeColumn>? columns, ScalarBody? body, SetBody? rows)
    {
        var definition = new FunctionDef
        {
            Name = name,
            Kind = rows is null ? FunctionKind.Scalar : FunctionKind.Set,
            Parameters = Array.ConvertAll(arguments, argument => argument.Type),
            Result = result,
            Columns = columns?.Select(column => (column.Name, column.Type)).ToArray(),
            IsStrict = false,
            Volatility = Volatility.Stable,
            Body = body,
            Set = rows,
        };
        return new ResolvedFunction { Definition = definition, ArgumentTypes = definition.Parameters, ResultType = result, Body = body };
    }

    /// <summary><c>unnest(a, b, ..)</c> in FROM: the arrays side by side, a column each; the shorter ones end in NULLs. A function for these types alone.</summary>
    internal static BoundSetReturning UnnestTogether(BoundExpression[] arrays)
    {
        SqlType[] types = Array.ConvertAll(arrays, array => array.Type);
        if (!Array.TrueForAll(types, type => type.IsArray))
        {
            throw new DbException(SqlStates.UndefinedFunction, $"function unnest({string.Join(", ", types.Select(type => type.DisplayName))}) does not exist");
        }

        var definition = new FunctionDef
        {
            Name = "unnest",
            Kind = FunctionKind.Set,
            Parameters = types,
            Result = SqlType.Record,
            IsStrict = false,
            Columns = [.. types.Select(type => ("unnest", type.Element!))],
            Set = (a, context) => UnnestTogether(Array.ConvertAll(a, array => array.IsNull ? [] : array.AsArray.Elements), context),
        };
        return new BoundSetReturning(new ResolvedFunction { Definition = definition, ArgumentTypes = types, ResultType = SqlType.Record }, arrays, SqlType.Record);
    }

    private static IEnumerable<Datum[]> UnnestTogether(Datum[][] arrays, EvaluationContext context)
    {
        var row = new Datum[arrays.Length];
        for (int i = 0; i < arrays.Max(array => array.Length); i++)
        {
            if ((i & 1023) == 0)
            {
                context.ThrowIfCancelled();
            }

            for (int column = 0; column < row.Length; column++)
            {
                row[column] = i < arrays[column].Length ? arrays[column][i] : Datum.Null;
            }

            yield return row;
        }
    }
}
