using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>A user-defined aggregate with the types and support functions of one call.</summary>
/// <param name="State">May be a domain.</param>
internal sealed record CalledAggregate(StoredAggregate Aggregate, SqlType State, SupportCall Transition, SupportCall? Final)
{
    /// <summary>Checks the range of an integer that a built-in transition function returns as a wider type; else null.</summary>
    public Cast? ToState { get; private init; }

    /// <summary>42804 and 42P13 when the functions do not fit the state. CREATE OR REPLACE FUNCTION can cause that later too.</summary>
    /// <param name="inputs">The types of the arguments. None is polymorphic.</param>
    public static CalledAggregate Resolve(StoredAggregate aggregate, SqlType[] inputs, CatalogSnapshot catalog)
    {
        SqlType state = StateOf(aggregate, inputs, catalog);
        SupportCall transition = SupportCall.Resolve(aggregate.Transition, [state, .. inputs], catalog);
        bool narrows = transition is { BuiltIn: not null, Result.IsInteger: true } && state.IsInteger && state != transition.Result;
        if (transition.Result != state && !narrows)
        {
            throw new DbException(
                SqlStates.DatatypeMismatch, $"return type of transition function {transition.Name} is not {state.DisplayName}");
        }

        if (transition.IsStrict && aggregate.InitialState is null && !(inputs is [var first, ..] && SupportCall.Passes(first, state)))
        {
            throw new DbException(
                SqlStates.InvalidFunctionDefinition,
                "must not omit initial value when transition function is strict and transition type is not compatible with input type",
                hint: "specify INITCOND");
        }

        SupportCall? final = aggregate.Final is null
            ? null
            : SupportCall.Resolve(aggregate.Final, aggregate.FinalTakesExtra ? [state, .. inputs] : [state], catalog);
        Cast? toState = narrows ? CastTable.Get(transition.Result, state, CastContext.Assignment) : null;
        return new CalledAggregate(aggregate, state, transition, final) { ToState = toState };
    }

    /// <summary>The type of the state for these inputs.</summary>
    public static SqlType StateOf(StoredAggregate aggregate, SqlType[] inputs, CatalogSnapshot catalog)
    {
        SqlType[] declared = [.. aggregate.InputOids.Select(oid => StoredFunction.TypeOf(catalog, oid))];
        return SupportCall.Substitution(declared, inputs)(StoredFunction.TypeOf(catalog, aggregate.StateOid));
    }

    /// <summary>The declared types of the inputs, with <paramref name="element"/> for the elements of the polymorphic ones.</summary>
    public static SqlType[] SampleInputs(StoredFunction aggregate, SqlType element, CatalogSnapshot catalog) =>
    [
        .. aggregate.InputOids.Select(oid => StoredFunction.TypeOf(catalog, oid))
            .Select(type => new PolymorphicTypes(element, element, null, null).Replace(type, type)),
    ];

    /// <summary>The definition that plans use.</summary>
    /// <param name="called">The aggregate as the binder has chosen it.</param>
    public static ResolvedFunction Define(CalledFunction called, CatalogSnapshot catalog)
    {
        var aggregate = (StoredAggregate)called.Function;
        CalledAggregate resolved = Resolve(aggregate, [.. called.Parameters.Select(parameter => parameter.Declared)], catalog);
        var definition = new FunctionDef
        {
            // planners know built-in aggregates by their bare names, so the schema keeps a user's "min" or "sum" from their rules
            Name = $"{catalog.SchemaName(aggregate.SchemaOid)}.{aggregate.Name}",
            Kind = FunctionKind.Aggregate,
            Parameters = [.. called.Parameters.Select(parameter => parameter.Type)],
            Result = called.Result.Type,
            IsStrict = resolved.Transition.IsStrict,
            Volatility = resolved.Transition.IsVolatile || resolved.Final?.IsVolatile == true ? Volatility.Volatile : Volatility.Stable,
            Aggregate = (_, _, context) => new UserAggregateState(resolved, context),
            StoredCall = called,
        };
        return new ResolvedFunction { Definition = definition, ArgumentTypes = definition.Parameters, ResultType = definition.Result };
    }

    /// <summary>The first state; 22P02 and similar errors for a text that is no value of the type.</summary>
    public Datum InitialState(EvaluationContext context) =>
        Aggregate.InitialState is { } text ? TypeCodec.For(State).ParseText(text, context.Types) : Datum.Null;
}
