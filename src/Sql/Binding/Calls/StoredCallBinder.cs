using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>
/// Binds calls of stored functions and procedures. The planner treats none of them as immutable, so none runs during planning or on another
/// replicaset.
/// </summary>
internal static class StoredCallBinder
{
    /// <summary>Binds a call of a stored function. Returns null if the name refers to a built-in function or to nothing.</summary>
    public static BoundExpression? TryBind(FunctionCallExpr x, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        if (!context.Catalog.FindFunctions(x.Name.Schema, x.Name.Name).Any()
            || x is { Name: { Schema: null, Name: "coalesce" or "greatest" or "least" or "nullif" or "grouping" } })
        {
            return null;
        }

        (BoundExpression[] given, string? nesting) = CallBinder.BindNestedArguments(x, frame, hasSortKeys: false);
        if (ChooseStored(context, x, given, isProcedure: false) is not var (called, arguments))
        {
            return null;
        }

        if (called.Function is StoredAggregate)
        {
            return CallBinder.BindResolved(x, AggregateDefinition(context, x, called), arguments, frame, nesting);
        }

        string? wrong = x.Over is not null ? $"OVER specified, but {x.Name} is not a window function nor an aggregate function"
            : x.IsDistinct || x.OrderBy.Count > 0 || x.Filter is not null || x.IsStar ? $"{x.Name} is not an aggregate function"
            : null;
        if (wrong is not null || called.Function.IsTrigger)
        {
            throw Error(
                wrong is null ? SqlStates.FeatureNotSupported : SqlStates.WrongObjectType,
                wrong ?? "trigger functions can only be called as triggers", x.Position);
        }

        if (!called.Function.ReturnsSet)
        {
            return BindScalar(context, called, arguments, mayInline: !FunctionInlining.MayBeIndexed(context, called.Function));
        }

        context.Uses.StoredCalls++;
        context.Uses.Called.Add(called.Function);
        return CallBinder.MakeSet(Definition(context, called, arguments), arguments, frame, x.Position) with { Type = called.Result.Type };
    }

    /// <summary>Binds the call that a user's operator or cast stands for.</summary>
    public static BoundExpression BindNotation(
        BindingContext context, StoredNotation notation, BoundExpression[] given, int position, bool mayInline)
    {
        context.Uses.Notations.Add(notation);
        if (notation.Function!.BuiltInName is { } name)
        {
            return CallBinder.Make(context, name, given, position);
        }

        StoredFunction function = context.Catalog.StoredRoutines.Find(notation.Function.Oid)!;
        SqlType[] declared = [.. function.InputOids.Select(oid => StoredFunction.TypeOf(context.Catalog, oid))];
        CalledFunction called = CalledFunction.Of(
            function, context.Catalog, SupportCall.Substitution(declared, Array.ConvertAll(given, argument => argument.Type)));
        BoundExpression[] arguments =
        [
            .. called.Parameters.Where((_, i) => function.Parameters[i].IsInput).Zip(given, (type, argument) => DomainChecks.Constrain(
                context, Coercion.Apply(context, argument, CastTable.Get(argument.Type, type.Type, CastContext.Explicit), -1, default),
                type.Declared)),
        ];
        return BindScalar(context, called, arguments, mayInline && !FunctionInlining.MayBeIndexed(context, notation));
    }

    /// <summary>Builds a call that returns the arguments as a record. Its definition identifies the procedure.</summary>
    public static BoundCall BindProcedureArguments(FunctionCallExpr x, ExpressionFrame outer)
    {
        BoundExpression[] given = CallBinder.BindArguments(x, new ExpressionFrame(outer.Scope, "CALL arguments"));
        (CalledFunction called, BoundExpression[] arguments) = ChooseStored(outer.Context, x, given, isProcedure: true)
            ?? throw WrongKind(x, given, isProcedure: true);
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
            StoredCall = called,
        };
        ScalarBody pack = (values, _) => Datum.Record([.. values]);
        return new BoundCall(
            new ResolvedFunction
            {
                Definition = definition,
                ArgumentTypes = definition.Parameters,
                ResultType = SqlType.Record,
                Body = pack,
            },
            arguments, SqlType.Record);
    }

    /// <summary>Returns the name of a function's only output, which names its column in FROM, or null.</summary>
    public static string? OutputName(BoundExpression call) =>
        ((call as BoundCall)?.Function ?? (call as BoundSetReturning)?.Function)?.Definition.Stored?.Function.Parameters
            .Where(parameter => parameter.IsOutput).ToArray() is [{ Name: { Length: > 0 } name }]
            ? name
            : null;

    private static BoundExpression BindScalar(BindingContext context, CalledFunction called, BoundExpression[] arguments, bool mayInline)
    {
        context.Uses.StoredCalls++;
        if (mayInline && FunctionInlining.TryInline(context, called, arguments) is { } expression)
        {
            return expression;
        }

        context.Uses.Called.Add(called.Function);
        return new BoundCall(Definition(context, called, arguments), arguments, called.Result.Type);
    }

    /// <summary>
    /// Chooses the function, with one argument for each input. Returns null if a built-in function fits better. Raises 42883, 42725 or
    /// 42809.
    /// </summary>
    private static (CalledFunction Called, BoundExpression[] Arguments)? ChooseStored(
        BindingContext context, FunctionCallExpr x, BoundExpression[] given, bool isProcedure)
    {
        SqlType[] types = Array.ConvertAll(given, argument => argument.Type);
        List<CallCandidate> candidates = CallCandidate.For(x, context.Catalog, context.Functions, isProcedure);
        Overloads.Verdict verdict = ChooseOverload(context, candidates, ref types, out ResolvedFunction? resolved);
        FunctionDef[] definitions = verdict == Overloads.Verdict.None ? [.. candidates.Select(one => one.Definition)] : [];
        if (definitions.Length > 0 && StoredCastBinder.TryImplicit(
            context, given, tried => Overloads.Choose(definitions, tried, out _) == Overloads.Verdict.Found, x.Position))
        {
            types = Array.ConvertAll(given, argument => argument.Type);
            verdict = Overloads.Choose(definitions, types, out resolved);
        }

        CallCandidate? chosen = candidates.Find(one => ReferenceEquals(one.Definition, resolved?.Definition));
        if (chosen is { Function: null }
            || (verdict == Overloads.Verdict.None && !isProcedure && x.Name.Schema is null && context.Functions.Exists(x.Name.Name)))
        {
            return null;
        }

        if (chosen is null or { IsAmbiguous: true })
        {
            string kind = isProcedure ? "procedure" : "function", casts = "You might need to add explicit type casts.";
            throw verdict == Overloads.Verdict.None
                ? Error(
                    SqlStates.UndefinedFunction, $"{kind} {Written(x, given)} does not exist", x.Position,
                    $"No {kind} matches the given name and argument types. {casts}")
                : Error(
                    SqlStates.AmbiguousFunction, $"{kind} {Written(x, given)} is not unique", x.Position,
                    $"Could not choose a best candidate {kind}. {casts}");
        }

        CalledFunction called = chosen.Function!.IsProcedure == isProcedure
            ? chosen.Called(context.Catalog, types, x.Position)
            : throw WrongKind(x, given, isProcedure);
        IEnumerable<int> inputs = Enumerable.Range(0, called.Parameters.Count).Where(i => called.Function.Parameters[i].IsInput);
        return (called, [.. inputs.Select(i => ArgumentFor(context, i, called, chosen, given, x))]);
    }

    /// <summary>
    /// A stored text is bound again after a column was widened to bigint. If no function takes the wider type, it keeps the one that takes
    /// the narrow type, and the argument's range is checked at each call.
    /// </summary>
    private static Overloads.Verdict ChooseOverload(
        BindingContext context, List<CallCandidate> candidates, ref SqlType[] types, out ResolvedFunction? resolved)
    {
        FunctionDef[] definitions = [.. candidates.Select(one => one.Definition)];
        Overloads.Verdict verdict = Overloads.Choose(definitions, types, out resolved);
        foreach (SqlType narrow in context.Catalog.Path.IsOfTexts ? [SqlType.Int4, SqlType.Int2] : (SqlType[])[])
        {
            if (verdict != Overloads.Verdict.None)
            {
                break;
            }

            SqlType[] narrowed = Array.ConvertAll(
                types, type => type == SqlType.Int8 ? narrow : type.Element == SqlType.Int8 ? SqlType.ArrayOf(narrow) : type);
            verdict = Overloads.Choose(definitions, narrowed, out resolved);
            types = verdict == Overloads.Verdict.None ? types : narrowed;
        }

        return verdict;
    }

    private static BoundExpression ArgumentFor(
        BindingContext context, int place, CalledFunction called, CallCandidate chosen, BoundExpression[] given, FunctionCallExpr x)
    {
        VariableType type = called.Parameters[place];
        BoundExpression[] own = [.. given.Where((_, i) => chosen.Places[i] == place)];
        if (own.Length == 0)
        {
            BindingContext stored = context.InStoredText();
            stored.Uses.NoteTextOf(called.Function.Owner);
            own =
            [
                ExpressionBinder.Bind(
                    SqlParser.ParseExpression(called.Function.Parameters[place].Default!),
                    new ExpressionFrame(new Scope(stored), "DEFAULT expressions")),
            ];
        }
        else if (called.Function.Parameters[place].Mode == 'v' && !x.IsVariadic)
        {
            own = [new BoundArray(Coercion.AllTo(context, own, type.Type.Element!, x.Position), false, type.Type)];
        }

        return DomainChecks.Constrain(
            context, Coercion.To(context, own[0], type.Type, -1, CastContext.Assignment, x.Position), type.Declared);
    }

    private static DbException WrongKind(FunctionCallExpr x, BoundExpression[] given, bool isProcedure) => Error(
        SqlStates.WrongObjectType, $"{Written(x, given)} is {(isProcedure ? "not " : "")}a procedure", x.Position,
        isProcedure ? "To call a function, use SELECT." : "To call a procedure, use CALL.");

    private static string Written(FunctionCallExpr x, BoundExpression[] given) =>
        $"{x.Name}({string.Join(", ", given.Select((argument, i) => Label(x, i) + argument.Type.DisplayName))})";

    private static string Label(FunctionCallExpr x, int argument) => x.ArgumentNames?[argument] is { } name ? $"{name} => " : "";

    /// <summary>Equal calls get the same definition, by which the planner recognizes them.</summary>
    private static ResolvedFunction AggregateDefinition(BindingContext context, FunctionCallExpr x, CalledFunction called)
    {
        if (x.ArgumentNames is not null)
        {
            throw Error(SqlStates.FeatureNotSupported, "aggregates cannot use named arguments", x.Position);
        }

        if (x is { Arguments.Count: 0, IsStar: false })
        {
            throw Error(SqlStates.WrongObjectType, $"{x.Name}(*) must be used to call a parameterless aggregate function", x.Position);
        }

        context.Uses.StoredCalls++;
        context.Uses.Called.Add(called.Function);
        return context.Statement.StoredDefinitions.GetValueOrDefault((called.Function, called.Variant))
            ?? (context.Statement.StoredDefinitions[(called.Function, called.Variant)] = CalledAggregate.Define(called, context.Catalog));
    }

    /// <summary>
    /// Returns the definition of a called function. Rows of a composite type or of an unspecified record are single values; several outputs
    /// become columns.
    /// </summary>
    private static ResolvedFunction Definition(BindingContext context, CalledFunction called, BoundExpression[] arguments)
    {
        StoredFunction function = called.Function;
        if (context.Statement.StoredDefinitions.TryGetValue((function, called.Variant), out ResolvedFunction? known))
        {
            return known;
        }

        var definition = new FunctionDef
        {
            Name = function.Name,
            Kind = function.ReturnsSet ? FunctionKind.Set : FunctionKind.Scalar,
            Parameters = [.. arguments.Select(argument => argument.Type)],
            Result = called.Result.Type,
            Columns = called.Result.Type == SqlType.Record
                ? called.Result.Columns?.Select(column => (column.Name, column.Type)).ToArray()
                : null,
            IsStrict = function.IsStrict,
            Volatility = function.Volatility == Volatility.Volatile ? Volatility.Volatile : Volatility.Stable,
            Set = function.ReturnsSet ? (values, session) => session.Feature<IRoutineCalls>().Rows(called, values) : null,
            StoredCall = called,
        };
        ScalarBody? body = function.ReturnsSet ? null : (values, session) => session.Feature<IRoutineCalls>().Call(called, values);
        return context.Statement.StoredDefinitions[(function, called.Variant)] = new ResolvedFunction
        {
            Definition = definition,
            ArgumentTypes = definition.Parameters,
            ResultType = definition.Result,
            Body = body,
        };
    }
}
