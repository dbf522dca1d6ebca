using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Chooses between users' and built-in operators, and binds a user's operator as the call of its function.</summary>
internal static class StoredOperatorBinder
{
    /// <summary>Returns null if the built-in operators decide. It may have replaced operands by users' implicit casts of them.</summary>
    /// <param name="written">Null for an operator that a construct such as IN implies.</param>
    public static BoundExpression? TryBind(
        BindingContext context, string name, BoundExpression[] operands, int position, OperatorExpr? written)
    {
        if (!context.SeesNotations)
        {
            return null;
        }

        SqlType[] types = Array.ConvertAll(operands, operand => operand.Type);
        (Overloads.Verdict verdict, StoredOperator? chosen, ResolvedFunction? resolved) = Choose(context, name, types, written?.Schema);
        if (verdict == Overloads.Verdict.None && StoredCastBinder.TryImplicit(
            context, operands, tried => Choose(context, name, tried, written?.Schema).Verdict == Overloads.Verdict.Found, position))
        {
            types = Array.ConvertAll(operands, operand => operand.Type);
            (verdict, chosen, resolved) = Choose(context, name, types, written?.Schema);
        }

        if (verdict == Overloads.Verdict.Ambiguous && !HasBuiltIn(name, types))
        {
            string shown = string.Join(' ', types[..^1].Select(type => type.DisplayName).Append(name).Append(types[^1].DisplayName));
            return AtPosition<BoundExpression>(() => throw OperatorTable.Ambiguous(shown), position);
        }

        if (chosen is null)
        {
            return null;
        }

        if (written is not null)
        {
            context.Notes?.Operators[written] = (chosen, resolved!.ArgumentTypes);
        }

        // Constructs that imply an operator look into the result, and would take an inlined comparison for the operator itself.
        BoundExpression[] arguments =
            [.. operands.Select((one, i) => Coercion.Implicit(context, one, resolved!.ArgumentTypes[i], position))];
        return StoredCallBinder.BindNotation(context, chosen, arguments, position, mayInline: written is BinaryExpr or UnaryExpr);
    }

    /// <summary>True if the symbol means a user's operator for these types, or if only a user's cast could make it fit.</summary>
    public static bool Decides(BindingContext context, string name, SqlType left, SqlType right, string? schema = null) =>
        context.SeesNotations && Choose(context, name, [left, right], schema) is not (Overloads.Verdict.Found, null, _);

    private static (Overloads.Verdict Verdict, StoredOperator? Chosen, ResolvedFunction? Resolved) Choose(
        BindingContext context, string name, SqlType[] types, string? schema)
    {
        (StoredOperator Stored, FunctionDef Signature)[] own =
        [
            .. Visible(context.Catalog, name, types, schema).Where(one => one.Parameters.Count == types.Length)
                .Select(one => (one, CallCandidate.SignatureOf(context.Catalog, one))),
        ];

        // pg_catalog comes first on the path. But its comparisons of enums are polymorphic in PostgreSQL, and lose against exact ones.
        ILookup<bool, FunctionDef> comesFirst = own.ToLookup(
            one => schema is not null || one.Signature.Parameters.Any(type => type.IsUserDefined), one => one.Signature);
        FunctionDef[] candidates =
        [
            .. comesFirst[true].Concat(OperatorTable.Candidates(name, types)).Concat(comesFirst[false])
                .DistinctBy(one => (one.Parameters[0], one.Parameters[^1])),
        ];
        Overloads.Verdict verdict = OperatorTable.Choose(candidates, types, out ResolvedFunction? resolved);
        return (verdict, Array.Find(own, one => one.Signature == resolved?.Definition).Stored, resolved);
    }

    /// <summary>
    /// A stored text qualifies the users' operators that it writes. Those that it implies, as by IN, are looked for beside the operands'
    /// types and in public, and never replace a built-in operator on built-in types.
    /// </summary>
    private static IEnumerable<StoredOperator> Visible(CatalogSnapshot catalog, string name, SqlType[] types, string? schema)
    {
        if (schema is not null || !catalog.Path.IsOfTexts || !catalog.StoredRoutines.Operators.Contains(name))
        {
            return catalog.FindOperators(schema, name);
        }

        string[] homes = [.. types.Select(UserType.Of).OfType<UserType>().Select(type => type.Schema)];
        return homes.Length == 0 && HasBuiltIn(name, types)
            ? []
            : homes.Append("public").SelectMany(home => catalog.FindOperators(home, name));
    }

    private static bool HasBuiltIn(string name, SqlType[] types) =>
        OperatorTable.Choose(OperatorTable.Candidates(name, types), types, out _) == Overloads.Verdict.Found;
}
