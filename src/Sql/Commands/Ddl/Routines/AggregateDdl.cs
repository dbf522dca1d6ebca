using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>Makes and checks the definition of CREATE AGGREGATE. <see cref="FunctionDdl"/> stores it as it stores a function.</summary>
internal static class AggregateDdl
{
    /// <summary>A polymorphic aggregate is checked for two unrelated types. Only a polymorphic function takes both.</summary>
    private static readonly SqlType[] Samples = [SqlType.Uuid, SqlType.Interval];

    /// <param name="signature">The name and the parameters.</param>
    public static StoredAggregate Define(DdlContext context, StoredFunction signature, AggregateOptions options)
    {
        CatalogSnapshot catalog = context.Catalog;
        if (signature.InputOids.Select(oid => StoredFunction.TypeOf(catalog, oid))
            .FirstOrDefault(type => PolymorphicTypes.IsRange(type) || type == SqlType.AnyEnum) is { } open)
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"an aggregate over {open.Name} is not supported", hint: "name the type");
        }

        var aggregate = new StoredAggregate(signature)
        {
            Body = "aggregate_dummy",
            Volatility = Volatility.Immutable,
            Cost = 1,
            Parallel = options.Parallel ?? signature.Parallel,
            StateOid = StateType(catalog, signature, options).Oid,
            InitialState = options.InitialState,
            Transition = new SupportFunction(0, null),
            FinalTakesExtra = options.FinalTakesExtra,
            StateSpace = options.StateSpace,
        };
        ObjectName transition = options.Transition ?? throw Invalid("aggregate sfunc must be specified");
        var results = new List<SqlType>();
        foreach (SqlType sample in Samples)
        {
            SqlType[] inputs = CalledAggregate.SampleInputs(aggregate, sample, catalog);
            SqlType state = CalledAggregate.StateOf(aggregate, inputs, catalog);
            StoredAggregate found = aggregate with
            {
                Transition = Find(context, transition, [state, .. inputs])!,
                Final = Find(context, options.Final, options.FinalTakesExtra ? [state, .. inputs] : [state]),
                Combine = Find(context, options.Combine, [state, state]),
            };
            if (results.Count > 0 && (found.Transition, found.Final) != (aggregate.Transition, aggregate.Final))
            {
                throw new DbException(SqlStates.UndefinedFunction, $"the functions of polymorphic aggregate {found} must be polymorphic");
            }

            results.Add(Check(context, aggregate = found, inputs));
        }

        return aggregate with { ResultOid = options.Final is null ? aggregate.StateOid : ResultOf(catalog, aggregate, results).Oid };
    }

    private static SqlType StateType(CatalogSnapshot catalog, StoredFunction signature, AggregateOptions options)
    {
        SqlType state = TypeNames.Declared(options.StateType ?? throw Invalid("aggregate stype must be specified"), catalog).Type;
        if (PolymorphicTypes.IsPolymorphic(state))
        {
            return FamilyOf(catalog, signature).Contains(PolymorphicTypes.IsCompatible(state))
                ? state
                : throw Invalid("cannot determine transition data type");
        }

        return state.Category == 'P' || state == SqlType.Unknown
                ? throw Invalid($"aggregate transition data type cannot be {state.DisplayName}")
            : options.InitialState is not null && DomainType.BaseOf(state) != state
                ? throw new DbException(
                    SqlStates.FeatureNotSupported, "INITCOND for a state of a domain is not supported", hint: "use the domain's base type")
            : state;
    }

    /// <summary>For each polymorphic input: whether it is of the anycompatible family.</summary>
    private static IEnumerable<bool> FamilyOf(CatalogSnapshot catalog, StoredFunction signature) =>
        signature.InputOids.Select(oid => StoredFunction.TypeOf(catalog, oid))
            .Where(PolymorphicTypes.IsPolymorphic).Select(PolymorphicTypes.IsCompatible);

    /// <summary>Returns the type of the result for these inputs.</summary>
    private static SqlType Check(DdlContext context, StoredAggregate aggregate, SqlType[] inputs)
    {
        CalledAggregate called = CalledAggregate.Resolve(aggregate, inputs, context.Catalog);
        if (called.State.Oid == aggregate.StateOid)
        {
            called.InitialState(context.Evaluation);
        }

        if (aggregate.FinalTakesExtra && called.Final?.IsStrict == true)
        {
            throw Invalid("final function with extra arguments must not be declared STRICT");
        }

        if (aggregate.Combine is { } combine && SupportCall.Resolve(combine, [called.State, called.State], context.Catalog) is var merge
            && merge.Result != called.State)
        {
            throw new DbException(
                SqlStates.DatatypeMismatch, $"return type of combine function {merge.Name} is not {called.State.DisplayName}");
        }

        return called.Final?.Result ?? called.State;
    }

    /// <summary>A result that follows the sample type is polymorphic.</summary>
    private static SqlType ResultOf(CatalogSnapshot catalog, StoredAggregate aggregate, List<SqlType> results)
    {
        bool[] families = [.. FamilyOf(catalog, aggregate).Distinct()];
        return (results[0] == results[1], families) switch
        {
            (true, _) when results[0].Category != 'P' => results[0],
            (false, [true]) => results[0].IsArray ? SqlType.AnyCompatibleArray : SqlType.AnyCompatible,
            (false, [false]) => results[0].IsArray ? SqlType.AnyArray : SqlType.AnyElement,
            _ => throw new DbException(
                SqlStates.FeatureNotSupported, $"the result type of the final function of aggregate {aggregate} is not supported",
                hint: "return a named type, or use only one family of polymorphic types"),
        };
    }

    /// <summary>The function that a call with arguments of these types would choose, without defaults; 42883, 42725, 42501.</summary>
    private static SupportFunction? Find(DdlContext context, ObjectName? name, SqlType[] given)
    {
        if (name is null)
        {
            return null;
        }

        (FunctionDef Definition, StoredFunction? Stored)[] candidates =
            [.. Candidates(context.Catalog, name).DistinctBy(one => string.Join(',', one.Definition.Parameters.Select(type => type.Oid)))];
        Overloads.Verdict verdict = Overloads.Choose(
            [.. candidates.Select(one => one.Definition)], Array.ConvertAll(given, DomainType.BaseOf), out ResolvedFunction? chosen);
        string written = FunctionTable.Signature(name.ToString(), given);
        if (chosen is null)
        {
            throw verdict == Overloads.Verdict.Ambiguous ? new DbException(SqlStates.AmbiguousFunction, $"function {written} is not unique")
                : candidates.Length == 0 && PostgresNames.HasFunction(name.Name)
                    ? new DbException(SqlStates.FeatureNotSupported, $"function {name} is not supported")
                : new DbException(SqlStates.UndefinedFunction, $"function {written} does not exist");
        }

        StoredFunction? stored = Array.Find(candidates, one => one.Definition == chosen.Definition).Stored;
        if (stored?.ReturnsSet ?? chosen.Kind == FunctionKind.Set)
        {
            throw new DbException(SqlStates.DatatypeMismatch, $"function {written} returns a set");
        }

        if (stored is not null)
        {
            new AccessGate(context.State.Users, context.User).Require(AccessCommand.Call, stored.AsObject);
            return new SupportFunction(stored.Oid, null);
        }

        // an aggregate may run at any replicaset
        return PortableFunctions.Include(chosen) ? new SupportFunction(0, name.Name) : throw new DbException(
            SqlStates.FeatureNotSupported, $"function {written} depends on the session, and is not supported in an aggregate",
            hint: "call it from a function in SQL or PL/pgSQL");
    }

    private static IEnumerable<(FunctionDef Definition, StoredFunction? Stored)> Candidates(CatalogSnapshot catalog, ObjectName name) =>
        catalog.SchemasOfFunctions(name.Schema).SelectMany(schema => schema.Oid == CatalogOids.PgCatalog
            ? FunctionTable.BuiltIn.Named(name.Name).Where(function => function.Kind is FunctionKind.Scalar or FunctionKind.Set)
                .Select(function => (function, (StoredFunction?)null))
            : catalog.StoredRoutines.Named(schema.Oid, name.Name).Where(function => function.Kind == CatalogKind.Function)
                .Select(function => (CallCandidate.SignatureOf(catalog, function), (StoredFunction?)function)));

    private static DbException Invalid(string message) => new(SqlStates.InvalidFunctionDefinition, message);
}
