using Picodata.Core;
using Picodata.Sql.Functions;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>
/// Binds users' casts. One replaces the cast through text that its types have by default. An implicit one takes part in the choice of a
/// function or an operator only when nothing fits without it, so it never changes the meaning of a call that was valid before.
/// </summary>
internal static class StoredCastBinder
{
    public static bool CanCast(CatalogSnapshot catalog, SqlType source, SqlType target, CastContext how) =>
        CastTable.Find(source, target, how) is not null || catalog.FindCast(source.Oid, target.Oid)?.Context <= how;

    /// <summary>Returns null if no user's cast applies.</summary>
    public static BoundExpression? TryBind(
        BindingContext context, BoundExpression e, SqlType target, int modifier, CastContext how, int position)
    {
        if (!context.SeesNotations)
        {
            return null;
        }

        if (context.Catalog.FindCast(e.Type.Oid, target.Oid) is not { } cast || cast.Context > how)
        {
            return e.Type.Element is { } from && target.Element is { } to
                && context.Catalog.FindCast(from.Oid, to.Oid)?.Function is not null
                ? throw Error(
                    SqlStates.FeatureNotSupported, "a user's cast of the elements of an array is not supported", position,
                    "cast each element: ARRAY(SELECT x::type FROM unnest(...) x)")
                : null;
        }

        BoundExpression value;
        if (cast.Function is null)
        {
            context.Uses.Notations.Add(cast);
            value = BuiltIn(context, e, SqlType.Text, -1, how);
        }
        else
        {
            int count = context.Catalog.StoredRoutines.Find(cast.Function.Oid)?.InputOids.Count() ?? 1;
            BoundExpression[] arguments =
            [
                e, new BoundConstant(Datum.Int(modifier), SqlType.Int4),
                how == CastContext.Explicit ? BoundConstant.True : BoundConstant.False,
            ];
            value = StoredCallBinder.BindNotation(context, cast, arguments[..count], position, mayInline: false);
        }

        return BuiltIn(context, value, target, modifier, how);
    }

    /// <summary>Replaces arguments by their implicit casts if exactly one cast makes them fit; 42725 if several do.</summary>
    public static bool TryImplicit(BindingContext context, BoundExpression[] arguments, Func<SqlType[], bool> fit, int position)
    {
        if (!context.SeesNotations)
        {
            return false;
        }

        SqlType[] given = Array.ConvertAll(arguments, argument => argument.Type);
        SqlType[][] fitting =
        [
            .. from source in given.Distinct()
               from cast in context.Catalog.StoredRoutines.Casts[source.Oid]
               where cast.Context == CastContext.Implicit && context.Catalog.Holds(cast.SchemaOid)
               let found = Conversions(given, source, StoredFunction.TypeOf(context.Catalog, cast.ResultOid)).FirstOrDefault(fit)
               where found is not null
               select found,
        ];
        if (fitting.Length > 1)
        {
            throw Error(
                SqlStates.AmbiguousFunction, "several implicit casts make these arguments fit", position,
                "You might need to add explicit type casts.");
        }

        for (int i = 0; fitting.Length == 1 && i < arguments.Length; i++)
        {
            arguments[i] = fitting[0][i] == given[i] ? arguments[i] : Coercion.Implicit(context, arguments[i], fitting[0][i], position);
        }

        return fitting.Length == 1;
    }

    /// <summary>With one argument of the source type converted, then with all of them.</summary>
    private static IEnumerable<SqlType[]> Conversions(SqlType[] given, SqlType source, SqlType target) =>
        Enumerable.Range(0, given.Length).Where(place => given[place] == source)
            .Select(place => given.Select((type, i) => i == place ? target : type).ToArray())
            .Append(Array.ConvertAll(given, type => type == source ? target : type));

    private static BoundExpression BuiltIn(BindingContext context, BoundExpression e, SqlType target, int modifier, CastContext how) =>
        Coercion.Apply(context, e, CastTable.Get(e.Type, target, CastContext.Explicit), modifier, how);
}
