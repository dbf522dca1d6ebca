using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>A function as one call could take it: with the types of its parameters in the order of the arguments.</summary>
/// <param name="Function">Null for a built-in one.</param>
/// <param name="Places">For each argument the place of its parameter.</param>
internal sealed record CallCandidate(FunctionDef Definition, StoredFunction? Function, int[] Places)
{
    /// <summary>Another of its schema takes the same types, by its defaults.</summary>
    public bool IsAmbiguous { get; private init; }

    private bool IsSpread { get; init; }

    /// <summary>Of those that take the same types, the first along the path counts, and in one schema that which needs no VARIADIC for it.</summary>
    public static List<CallCandidate> For(FunctionCallExpr call, CatalogSnapshot catalog, FunctionTable builtIn, bool isProcedure)
    {
        CheckNames(call);
        var candidates = new List<CallCandidate>();
        bool comesLast = ExtensionFunctions.HasName(call.Name.Name) || ReleasedFunctions.Lack(call.Name.Name);
        foreach (SchemaDef schema in catalog.SchemasOfFunctions(call.Name.Schema)
            .OrderBy(schema => comesLast && schema.Oid == CatalogOids.PgCatalog))
        {
            IEnumerable<CallCandidate> own = schema.Oid != CatalogOids.PgCatalog
                ? catalog.StoredRoutines.Named(schema.Oid, call.Name.Name).Select(function => Arrange(function, call, catalog, isProcedure)).OfType<CallCandidate>()
                : call is { ArgumentNames: null, IsVariadic: false } ? builtIn.Named(call.Name.Name).Select(function => new CallCandidate(function, null, [])) : [];
            foreach (CallCandidate next in own.OrderBy(one => one.IsSpread))
            {
                int same = candidates.FindIndex(other => other.Definition.Variadic == next.Definition.Variadic && other.Definition.Parameters.SequenceEqual(next.Definition.Parameters));
                if (same < 0)
                {
                    candidates.Add(next);
                }
                else if (candidates[same].Function?.SchemaOid == schema.Oid && candidates[same].IsSpread == next.IsSpread)
                {
                    candidates[same] = candidates[same] with { IsAmbiguous = true };
                }
            }
        }

        return candidates;
    }

    /// <summary>The inputs of a function, for <see cref="Overloads"/>.</summary>
    public static FunctionDef SignatureOf(CatalogSnapshot catalog, StoredFunction function) => new()
    {
        Name = function.Name,
        Parameters = [.. function.InputOids.Select(oid => DomainType.BaseOf(StoredFunction.TypeOf(catalog, oid)))],
        Result = SqlType.Void,
    };

    /// <summary>The function with the types that these arguments give it; 42804 when they say nothing about a polymorphic one.</summary>
    public CalledFunction Called(CatalogSnapshot catalog, SqlType[] arguments, int position)
    {
        PolymorphicTypes bound = PolymorphicTypes.Bind([.. Definition.Parameters], arguments).GetValueOrDefault();
        CalledFunction called = CalledFunction.Of(Function!, catalog, type =>
            !PolymorphicTypes.IsPolymorphic(type) ? type
            : bound.Element is null && !PolymorphicTypes.IsCompatible(type)
                ? throw new DbException(SqlStates.DatatypeMismatch, "could not determine polymorphic type because input has type unknown", position: position)
            : bound.Replace(type, SqlType.Unknown));
        return called with { OutputArguments = [.. Function!.Parameters.Index().Where(one => one.Item.IsOutput).Select(one => Array.IndexOf(Places, one.Index))] };
    }

    private static void CheckNames(FunctionCallExpr call)
    {
        for (int i = 1; i < call.ArgumentNames?.Count; i++)
        {
            if (call.ArgumentNames[i] is { } name ? call.ArgumentNames.Take(i).Contains(name) : call.ArgumentNames[i - 1] is not null)
            {
                string message = call.ArgumentNames[i] is { } twice ? $"argument name \"{twice}\" used more than once" : "positional argument cannot follow named argument";
                throw new DbException(SqlStates.SyntaxError, message, position: call.Arguments[i].Position);
            }
        }
    }

    /// <summary>Null when the number or the names of the arguments do not fit. CALL has arguments for the outputs too.</summary>
    private static CallCandidate? Arrange(StoredFunction function, FunctionCallExpr call, CatalogSnapshot catalog, bool isProcedure)
    {
        int[] open = [.. Enumerable.Range(0, function.Parameters.Count).Where(i => function.Parameters[i].IsInput || (isProcedure && function.IsProcedure))];
        bool isSpread = open.Length > 0 && function.Parameters[open[^1]].Mode == 'v' && !call.IsVariadic && call.Arguments.Count >= open.Length;
        int[] places = new int[call.Arguments.Count];
        for (int i = 0; i < places.Length; i++)
        {
            int at = call.ArgumentNames?[i] is { } name ? Array.FindIndex(open, place => function.Parameters[place].Name == name) : isSpread ? Math.Min(i, open.Length - 1) : i;
            if (at < 0 || at >= open.Length || (call.ArgumentNames is not null && (isSpread || places.AsSpan(0, i).Contains(open[at]))))
            {
                return null;
            }

            places[i] = open[at];
        }

        if (open.Except(places).Any(place => function.Parameters[place].Default is null))
        {
            return null;
        }

        var definition = new FunctionDef { Name = function.Name, Parameters = Array.ConvertAll(places, TypeOf), Result = SqlType.Void };
        return new CallCandidate(definition, function, places) { IsSpread = isSpread };

        SqlType TypeOf(int place)
        {
            SqlType type = DomainType.BaseOf(StoredFunction.TypeOf(catalog, function.Parameters[place].TypeOid));
            return !isSpread || place != open[^1] ? type : type.Element ?? (type == SqlType.AnyArray ? SqlType.AnyElement : SqlType.AnyCompatible);
        }
    }
}
