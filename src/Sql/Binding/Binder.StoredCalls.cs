using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;
using Picodata.Sql.Types;

namespace Picodata.Sql;

// Calls of stored functions and procedures. None is immutable for the planner, so none is computed while planning or sent to another replicaset.
public sealed partial class Binder
{
    /// <summary>Functions inside of each other whose expressions take the place of their calls.</summary>
    private const int MostInlined = 4;

    /// <summary>Two calls are equal only with the very same definition.</summary>
    private Dictionary<(StoredFunction, string), ResolvedFunction>? storedDefinitions;

    /// <summary>The stored functions that are called, also within views; but for those that were inlined.</summary>
    internal List<StoredFunction> Called { get; } = [];

    /// <summary>Tells the functions that everybody may execute, whose calls need no check. Null: none is inlined.</summary>
    internal Func<StoredFunction, bool>? MayInline { get; init; }

    /// <summary>Names in a body are looked up along the caller's path, also when a view or a default calls it.</summary>
    internal CatalogSnapshot? CatalogOfBodies { get; init; }

    private int InlinedDepth { get; init; }

    /// <summary>Counts calls of stored functions, the inlined ones too.</summary>
    private int StoredCalls { get; set; }

    /// <summary>Null when the name means a built-in function, or nothing.</summary>
    private BoundExpression? BindStoredCall(FunctionCallExpr x, ExpressionFrame frame)
    {
        if (!catalog.FindFunctions(x.Name.Schema, x.Name.Name).Any() || x is { Name: { Schema: null, Name: "coalesce" or "greatest" or "least" or "nullif" or "grouping" } })
        {
            return null;
        }

        if (ChooseStored(x, BindArguments(x, frame), isProcedure: false) is not var (called, arguments))
        {
            return null;
        }

        string? wrong = x.Over is not null ? $"OVER specified, but {x.Name} is not a window function nor an aggregate function"
            : x.IsDistinct || x.OrderBy.Count > 0 || x.Filter is not null || x.IsStar ? $"{x.Name} is not an aggregate function"
            : null;
        if (wrong is not null || called.Function.IsTrigger)
        {
            throw Error(wrong is null ? SqlStates.FeatureNotSupported : SqlStates.WrongObjectType, wrong ?? "trigger functions can only be called as triggers", x.Position);
        }

        StoredCalls++;
        if (!MayBeIndexed(called.Function) && Inlined(called, arguments) is { } expression)
        {
            return expression;
        }

        Called.Add(called.Function);
        ResolvedFunction function = Definition(called, arguments);
        return called.Function.ReturnsSet
            ? MakeSet(function, arguments, frame, x.Position) with { Type = called.Result.Type }
            : new BoundCall(function, arguments, called.Result.Type);
    }

    /// <summary>A call that gives the record of the arguments, and whose definition tells the procedure.</summary>
    private BoundCall BindProcedureArguments(FunctionCallExpr x, ExpressionFrame outer)
    {
        BoundExpression[] given = BindArguments(x, new ExpressionFrame(outer.Scope, "CALL arguments"));
        (CalledFunction called, BoundExpression[] arguments) = ChooseStored(x, given, isProcedure: true) ?? throw WrongKind(x, given, isProcedure: true);
        if (arguments.Any(Conditions.HasSubquery))
        {
            throw Error(SqlStates.FeatureNotSupported, "cannot use subquery in CALL argument", x.Position);
        }

        var definition = new FunctionDef
        {
            Name = x.Name.Name,
            Parameters = [.. arguments.Select(argument => argument.Type)],
            Result = SqlType.Record,
            IsStrict = false,
            Volatility = Volatility.Volatile,
            Stored = called,
        };
        ScalarBody pack = (values, _) => Datum.Record([.. values]);
        return new BoundCall(new ResolvedFunction { Definition = definition, ArgumentTypes = definition.Parameters, ResultType = SqlType.Record, Body = pack }, arguments, SqlType.Record);
    }

    /// <summary>The function and one argument for each of its inputs; null when a built-in function fits better. 42883, 42725, 42809.</summary>
    private (CalledFunction Called, BoundExpression[] Arguments)? ChooseStored(FunctionCallExpr x, BoundExpression[] given, bool isProcedure)
    {
        SqlType[] types = Array.ConvertAll(given, argument => argument.Type);
        List<CallCandidate> candidates = CallCandidate.For(x, catalog, functions, isProcedure);
        Overloads.Verdict verdict = Overloads.Choose([.. candidates.Select(one => one.Definition)], types, out ResolvedFunction? resolved);
        CallCandidate? chosen = candidates.Find(one => ReferenceEquals(one.Definition, resolved?.Definition));
        if (chosen is { Function: null } || (verdict == Overloads.Verdict.None && !isProcedure && x.Name.Schema is null && functions.Exists(x.Name.Name)))
        {
            return null;
        }

        if (chosen is null or { IsAmbiguous: true })
        {
            string kind = isProcedure ? "procedure" : "function", casts = "You might need to add explicit type casts.";
            throw verdict == Overloads.Verdict.None
                ? Error(SqlStates.UndefinedFunction, $"{kind} {Written(x, given)} does not exist", x.Position, $"No {kind} matches the given name and argument types. {casts}")
                : Error(SqlStates.AmbiguousFunction, $"{kind} {Written(x, given)} is not unique", x.Position, $"Could not choose a best candidate {kind}. {casts}");
        }

        CalledFunction called = chosen.Function!.IsProcedure == isProcedure ? chosen.Called(catalog, types, x.Position) : throw WrongKind(x, given, isProcedure);
        return (called, [.. Enumerable.Range(0, called.Parameters.Count).Where(i => called.Function.Parameters[i].IsInput).Select(i => ArgumentFor(i, called, chosen, given, x))]);
    }

    private BoundExpression ArgumentFor(int place, CalledFunction called, CallCandidate chosen, BoundExpression[] given, FunctionCallExpr x)
    {
        VariableType type = called.Parameters[place];
        BoundExpression[] own = [.. given.Where((_, i) => chosen.Places[i] == place)];
        if (own.Length == 0)
        {
            using KeptText kept = InKeptText();
            own = [BindExpression(SqlParser.ParseExpression(called.Function.Parameters[place].Default!), new ExpressionFrame(new Scope(null), "DEFAULT expressions"))];
        }
        else if (called.Function.Parameters[place].Mode == 'v' && !x.IsVariadic)
        {
            own = [new BoundArray(CoerceAll(own, type.Type.Element!, x.Position), false, type.Type)];
        }

        return Constrain(CoerceTo(own[0], type.Type, -1, CastContext.Assignment, x.Position), type.Declared);
    }

    private static DbException WrongKind(FunctionCallExpr x, BoundExpression[] given, bool isProcedure) => Error(
        SqlStates.WrongObjectType, $"{Written(x, given)} is {(isProcedure ? "not " : "")}a procedure", x.Position,
        isProcedure ? "To call a function, use SELECT." : "To call a procedure, use CALL.");

    private static string Written(FunctionCallExpr x, BoundExpression[] given) =>
        $"{x.Name}({string.Join(", ", given.Select((argument, i) => (x.ArgumentNames?[i] is { } name ? $"{name} => " : "") + argument.Type.DisplayName))})";

    /// <summary>Rows of a composite type are one value, as those of a record whose fields are not known; those of several outputs are columns.</summary>
    private ResolvedFunction Definition(CalledFunction called, BoundExpression[] arguments)
    {
        StoredFunction function = called.Function;
        storedDefinitions ??= [];
        if (storedDefinitions.TryGetValue((function, called.Variant), out ResolvedFunction? known))
        {
            return known;
        }

        var definition = new FunctionDef
        {
            Name = function.Name,
            Kind = function.ReturnsSet ? FunctionKind.Set : FunctionKind.Scalar,
            Parameters = [.. arguments.Select(argument => argument.Type)],
            Result = called.Result.Type,
            Columns = called.Result.Type == SqlType.Record ? called.Result.Columns?.Select(column => (column.Name, column.Type)).ToArray() : null,
            IsStrict = function.IsStrict,
            Volatility = function.Volatility == Volatility.Volatile ? Volatility.Volatile : Volatility.Stable,
            Set = function.ReturnsSet ? (values, session) => session.Feature<RoutineCalls>().Rows(called, values) : null,
            Stored = called,
        };
        ScalarBody? body = function.ReturnsSet ? null : (values, session) => session.Feature<RoutineCalls>().Call(called, values);
        return storedDefinitions[(function, called.Variant)] = new ResolvedFunction { Definition = definition, ArgumentTypes = definition.Parameters, ResultType = definition.Result, Body = body };
    }

    /// <summary>The name of a function's only output, which is that of its column in FROM; else null.</summary>
    private static string? OutputName(BoundExpression call) =>
        ((call as BoundCall)?.Function ?? (call as BoundSetReturning)?.Function)?.Definition.Stored?.Function.Parameters.Where(parameter => parameter.IsOutput).ToArray() is [{ Name: { Length: > 0 } name }]
            ? name
            : null;

    /// <summary>
    /// The expression of an SQL function that is nothing else, over the arguments of the call: indexes and other replicasets can then take it. Null where
    /// that could change what happens: an argument would be computed more or less than once, or the function has rights or settings of its own.
    /// </summary>
    private BoundExpression? Inlined(CalledFunction called, BoundExpression[] arguments)
    {
        StoredFunction function = called.Function;
        if (function is not { Language: "sql", ReturnsSet: false, IsSecurityDefiner: false, Settings.Count: 0, HasOutputs: false } || called.Result.IsRow
            || called.Result.Type == SqlType.Void || InlinedDepth >= MostInlined || MayInline?.Invoke(function) != true || BindBody(called) is not var (body, inside))
        {
            return null;
        }

        if (function.IsStrict && arguments.Length > 0)
        {
            BoundExpression anyIsNull = new BoundOr([.. arguments.Select((argument, i) => new BoundIsNull(new BoundParameter(i, argument.Type), false))]);
            body = new BoundCase(null, null, [new BoundWhen(anyIsNull, BoundConstant.NullOf(body.Type))], body, body.Type);
        }

        int[] uses = new int[arguments.Length];
        BoundExpression result = ExpressionRewriter.Rewrite(body, node => node is BoundParameter parameter && ++uses[parameter.Index] > 0 ? arguments[parameter.Index] : null);
        bool isSafe = !Conditions.HasSubquery(body) && (function.Volatility == Volatility.Volatile || !Conditions.IsVolatile(body))
            && arguments.Index().All(argument => argument.Item.Type.Kind != DatumKind.Record && (Conditions.Bare(argument.Item) is BoundConstant or BoundParameter or BoundColumn
                || (uses[argument.Index] == 1 && !Conditions.IsVolatile(argument.Item))));
        Called.AddRange(isSafe ? inside : []);
        return isSafe ? result : null;
    }

    /// <summary>Null for any other body, and for one with an error: that belongs to the call.</summary>
    private (BoundExpression Expression, List<StoredFunction> Called)? BindBody(CalledFunction called)
    {
        try
        {
            RoutineBody body = called.Function.Parsed;
            if (SqlFunctions.OnlyExpression(body) is not { } expression)
            {
                return null;
            }

            var variables = new VariableBindings(body.Statements[0].Names, [.. called.Parameters], body.ParameterCount, NameConflict.UseColumn);
            var binder = new Binder(CatalogOfBodies ?? catalog, functions, context) { Variables = variables, MayInline = MayInline, InlinedDepth = InlinedDepth + 1 };
            BoundExpression value = binder.BindExpression(expression, new ExpressionFrame(new Scope(null), "an inlined function"));
            value = binder.CoerceTo(ForRangeCheck(value, called.Result.Type), called.Result.Type, -1, CastContext.Assignment, 0);
            return (binder.Constrain(value, called.Result.Declared), binder.Called);
        }
        catch (DbException error) when (error.SqlState != SqlStates.QueryCanceled)
        {
            return null;
        }
    }
}
