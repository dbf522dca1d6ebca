using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>
/// Derives the collation of an expression by PostgreSQL's rules, and makes the expression comparable by it.
///
/// Texts compare by code points everywhere in a plan. Where the order of a language is needed, the binder wraps them in
/// <see cref="CollationFunctions.Collate"/>. Equality is the same in all collations, so joins, groups and keys need nothing.
/// </summary>
internal static class Collations
{
    /// <summary>Of an expression over columns with different collations. It is an error only where an order is needed.</summary>
    private static readonly Collation Conflict = new("", null);

    private static readonly ResolvedFunction Collate =
        FunctionTable.BuiltIn.Resolve(CollationFunctions.Collate, [SqlType.Text, SqlType.Text]);

    public static bool IsCollatable(SqlType type) => (type.Element ?? type) is var values
        && (values == SqlType.Text || values == SqlType.Varchar || values == SqlType.Bpchar || values == SqlType.NameType
            || values == SqlType.Citext);

    public static void RequireCollatable(SqlType type, int position)
    {
        if (!IsCollatable(type))
        {
            throw Error(SqlStates.DatatypeMismatch, $"collations are not supported by type {TypeNames.Display(type)}", position);
        }
    }

    public static BoundExpression Bind(CollateExpr x, ExpressionFrame frame)
    {
        Collation collation = Collation.Find(x.Collation.Name) is { } found && (Storage.IcuLibrary.Installed is null || found.IsInstalled)
            ? found
            : throw Error(SqlStates.UndefinedObject, $"collation \"{x.Collation}\" for encoding \"UTF8\" does not exist", x.Position);
        BoundExpression operand = Coercion.ResolveUnknown(frame.Context, ExpressionBinder.Bind(x.Operand, frame));

        // psql writes COLLATE "default" after its patterns, which are faster as constants.
        return !IsCollatable(operand.Type) || (operand is BoundConstant && collation == Collation.Default)
            ? operand
            : new BoundRelabel(WithoutClause(operand), operand.Type) { Collation = collation };
    }

    /// <summary>Gives an expression the collation of its variable or domain, which is as weak as that of a column.</summary>
    public static BoundExpression With(BoundExpression e, Collation? collation) =>
        collation is null || !IsCollatable(e.Type) ? e : new BoundRelabel(e, e.Type) { DerivedCollation = collation };

    public static Collation? OfField(RecordShape shape, int field) => shape.Collations?[field] is { } name ? Collation.Find(name) : null;

    /// <summary>The expression without a COLLATE clause around it.</summary>
    public static BoundExpression WithoutClause(BoundExpression e) => e is BoundRelabel { Collation: not null } clause ? clause.Operand : e;

    /// <summary>Null for the database's default.</summary>
    public static Collation? Derive(BoundExpression e) => Of(e).Collation;

    /// <summary>For a column that gets its values from two others.</summary>
    public static Collation? Merge(Collation? left, Collation? right) => Merge((left, false), (right, false)).Collation;

    /// <summary>The collation that a table keeps for a column of a query.</summary>
    public static Collation? Kept(ResultColumn column) =>
        column.Collation == Conflict || column.Type == SqlType.NameType ? null : column.Collation;

    /// <summary>The language by which values are ordered; null for code points.</summary>
    public static string? LocaleOf(CatalogSnapshot catalog, SqlType type, Collation? collation) =>
        !type.IsString || !IsCollatable(type) ? null
        : collation is null && type == SqlType.NameType ? null
        : collation is null || collation == Collation.Default ? catalog.Database.Collation.Locale
        : collation.Locale;

    /// <summary>Wraps values that are compared with each other for their order. Returns the same array if they need no language.</summary>
    /// <param name="collation">Overrides the derived one.</param>
    public static BoundExpression[] ForOrder(BindingContext context, BoundExpression[] values, int position, Collation? collation = null)
    {
        if (values is [BoundRow row])
        {
            StackGuard.Check();
            BoundExpression[] fields = [.. row.Fields.Select(field => ForOrder(context, [field], position)[0])];
            return fields.SequenceEqual(row.Fields, ReferenceEqualityComparer.Instance) ? values : [row with { Fields = fields }];
        }

        // The sender of a fragment has wrapped them, and printers need the expression as it was written.
        if (!values[0].Type.IsString || context.Options.IsFragment || context.Options.Notes is not null)
        {
            return values;
        }

        collation ??= values.Select(Of).Aggregate(Merge).Collation;
        if (collation == Conflict)
        {
            throw Error(
                SqlStates.IndeterminateCollation, "could not determine which collation to use for string comparison", position,
                "Use the COLLATE clause to set the collation explicitly.");
        }

        return LocaleOf(context.Catalog, values[0].Type, collation) is not { } locale ? values : Array.ConvertAll(
            values, BoundExpression (value) => new BoundCall(
                Collate, [Coercion.Implicit(context, value, SqlType.Text, position), new BoundConstant(Datum.Text(locale), SqlType.Text)],
                SqlType.Collated));
    }

    /// <summary>Converts the result of a function over wrapped values, such as min, back to their type.</summary>
    public static BoundExpression Unwrap(BindingContext context, BoundExpression e, SqlType type) =>
        (e.Type.Element ?? e.Type) != SqlType.Collated ? e
        : Coercion.To(context, e, e.Type.IsArray ? SqlType.ArrayOf(type) : type, -1, CastContext.Explicit, 0);

    /// <summary>The text inside a wrapped value, with its language. Any other expression is returned with null.</summary>
    public static (BoundExpression Value, string? Locale) Inside(BoundExpression e) =>
        e is BoundCall { Arguments: [var text, BoundConstant { Value.IsNull: false } locale] } call
        && ReferenceEquals(call.Function.Definition, Collate.Definition)
            ? (text, locale.Value.AsText)
            : (e, null);

    /// <summary>Changes the text inside a wrapped value, or else the expression itself.</summary>
    public static BoundExpression MapInside(BoundExpression e, Func<BoundExpression, BoundExpression> change) =>
        Inside(e) is (var text, not null) && e is BoundCall call ? call with { Arguments = [change(text), call.Arguments[1]] } : change(e);

    private static (Collation? Collation, bool IsWritten) Of(BoundExpression e)
    {
        StackGuard.Check();
        if (!IsCollatable(e.Type) && (e.Type.Element ?? e.Type) != SqlType.Collated)
        {
            return default;
        }

        (Collation? Collation, bool IsWritten) derived = e switch
        {
            BoundRelabel { Collation: { } written } => (written, true),
            BoundRelabel { DerivedCollation: { } kept } => (kept, false),
            BoundField { Record.Type.Definition: CompositeType composite } part => (OfField(composite.Shape, part.Field), false),
            BoundField { Record: BoundRow row } part => Of(row.Fields[part.Field]),
            BoundColumn column => (column.Range.Columns[column.Column].Collation, false),
            BoundLocal local => local.StandsFor is { } value ? Of(value) : (local.Collation, false),
            BoundSubquery subquery => (subquery.Query.ResultColumns[0].Collation, false),
            BoundConstant or BoundParameter => default,
            _ => Sources(e).Select(Of).Aggregate(default((Collation?, bool)), Merge),
        };
        return derived.Collation is null && e.Type == SqlType.NameType ? (Collation.C, false) : derived;
    }

    private static IEnumerable<BoundExpression> Sources(BoundExpression e)
    {
        switch (e)
        {
            case BoundCase choice:
                return choice.Whens.Select(when => when.Result).Concat(choice.Else is null ? [] : [choice.Else]);
            case BoundAggregate aggregate:
                return aggregate.Arguments;
            case BoundWindowCall window:
                return window.Arguments;
            default:
                var operands = new List<BoundExpression>();
                ExpressionRewriter.Visit(e, node =>
                {
                    operands.AddRange(ReferenceEquals(node, e) ? [] : [node]);
                    return ReferenceEquals(node, e);
                });
                return operands;
        }
    }

    /// <summary>A written collation wins over that of a column, and that wins over the default.</summary>
    private static (Collation? Collation, bool IsWritten) Merge(
        (Collation? Collation, bool IsWritten) left, (Collation? Collation, bool IsWritten) right)
    {
        if (left.IsWritten != right.IsWritten)
        {
            return left.IsWritten ? left : right;
        }

        bool IsWeak(Collation? collation) => collation is null || (collation == Collation.Default && !left.IsWritten);
        if (IsWeak(left.Collation) || IsWeak(right.Collation))
        {
            return IsWeak(left.Collation) ? right : left;
        }

        // Collations that order alike do not conflict, so texts that only mix C and POSIX work as in earlier releases.
        return left.Collation!.Locale == right.Collation!.Locale && right.Collation != Conflict ? left
            : !left.IsWritten ? (Conflict, false)
            : throw new DbException(
                SqlStates.CollationMismatch,
                $"collation mismatch between explicit collations \"{left.Collation.Name}\" and \"{right.Collation.Name}\"");
    }
}
