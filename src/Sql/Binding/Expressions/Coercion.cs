using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>
/// Converts bound expressions to the type that their place requires. An untyped literal or parameter takes that type; any other expression
/// gets a cast.
/// </summary>
internal static class Coercion
{
    /// <summary>Converts an expression to a type; 42804 or 42846 if <paramref name="how"/> allows no such cast.</summary>
    public static BoundExpression To(
        BindingContext context, BoundExpression e, SqlType target, int modifier, CastContext how, int position, string? failure = null)
    {
        if (e.Type == SqlType.Unknown && e is not BoundConstant and not BoundParameter)
        {
            e = Retype(e, SqlType.Text);
        }

        switch (e)
        {
            case BoundConstant { Type: var type } constant when type == SqlType.Unknown:
                return CoerceLiteral(context, constant, target, modifier, how, position);
            case BoundParameter { Type: var type } parameter when type == SqlType.Unknown:
                return CoerceParameter(context, parameter, target, modifier, how, position);
        }

        if (e.Type == target && modifier < 0)
        {
            return e;
        }

        if (e is BoundArray { Elements.Count: 0, Type: var empty } && target.IsArray && empty != target)
        {
            return new BoundArray([], false, target);
        }

        return Convert(context, e, target, modifier, how, position, failure);
    }

    /// <summary>Converts an expression by an implicit cast, without a type modifier.</summary>
    public static BoundExpression Implicit(BindingContext context, BoundExpression e, SqlType target, int position) =>
        To(context, e, target, -1, CastContext.Implicit, position);

    public static BoundExpression[] AllTo(BindingContext context, IReadOnlyList<BoundExpression> items, SqlType type, int position)
    {
        var result = new BoundExpression[items.Count];
        for (int i = 0; i < result.Length; i++)
        {
            result[i] = Implicit(context, items[i], type, position);
        }

        return result;
    }

    /// <summary>Requires a boolean expression, as in WHERE, HAVING, ON and the operands of AND.</summary>
    public static BoundExpression ToBool(BindingContext context, BoundExpression e, string place, int position)
    {
        if (e.Type == SqlType.Bool)
        {
            return e;
        }

        return e.Type == SqlType.Unknown
            ? Implicit(context, e, SqlType.Bool, position)
            : throw Error(
                SqlStates.DatatypeMismatch, $"argument of {place} must be type boolean, not type {TypeNames.Display(e.Type)}", position);
    }

    /// <summary>Gives the type text to an untyped expression.</summary>
    public static BoundExpression ResolveUnknown(BindingContext context, BoundExpression e) =>
        e.Type == SqlType.Unknown ? Implicit(context, e, SqlType.Text, 0) : e;

    /// <summary>Gives the type text to each untyped item.</summary>
    public static BoundExpression[] ResolveUnknowns(BindingContext context, IReadOnlyList<BoundExpression> items)
    {
        var result = new BoundExpression[items.Count];
        for (int i = 0; i < result.Length; i++)
        {
            result[i] = ResolveUnknown(context, items[i]);
        }

        return result;
    }

    /// <summary>Converts a value for a table column by an assignment cast. An error names the column.</summary>
    public static BoundExpression ToColumn(BindingContext context, BoundExpression e, ColumnDef column, int position)
    {
        string failure = $"column \"{column.Name}\" is of type {TypeNames.Display(column.DeclaredType)} "
            + $"but expression is of type {TypeNames.Display(e.Type)}";
        try
        {
            return DomainChecks.ConstrainStored(
                context, ToStored(context, e, column.Type, column.TypeModifier, position, failure), column, position);
        }
        catch (DbException error) when (error.Message == failure)
        {
            // postgres.js prepares its statement again when an error names this routine.
            throw new DbException(error.SqlState, failure, error.Detail, error.Hint, error.Position) { Routine = "transformAssignedExpr" };
        }
    }

    /// <summary>Converts a value that will be stored in a column. A narrow integer column accepts every bigint.</summary>
    public static BoundExpression ToStored(
        BindingContext context, BoundExpression e, SqlType type, int modifier, int position, string? failure)
    {
        if (!NarrowIntegers.IsNarrow(type) || e.Type == type || e.Type == SqlType.Unknown
            || context.Catalog.FindCast(e.Type.Oid, type.Oid) is not null)
        {
            return To(context, e, type, modifier, CastContext.Assignment, position, failure);
        }

        BoundExpression wide = To(context, e, NarrowIntegers.Wide(type), -1, CastContext.Assignment, position, failure);
        return wide is BoundConstant ? wide with { Type = type } : new BoundRelabel(wide, type);
    }

    public static SqlType CommonType(IReadOnlyList<BoundExpression> items, string construct, int position)
    {
        SqlType first = items[0].Type;
        bool same = first != SqlType.Unknown;
        for (int i = 1; same && i < items.Count; i++)
        {
            same = items[i].Type == first;
        }

        if (same)
        {
            return first;
        }

        try
        {
            return CastTable.CommonType(items.Select(i => i.Type).ToArray(), construct);
        }
        catch (DbException error) when (error.Position == 0 && position > 0)
        {
            throw new DbException(error.SqlState, error.Message, error.Detail, error.Hint, position, error);
        }
    }

    /// <summary>
    /// Prepares the operand of a written cast. A computed value may exceed its narrow type, so the cast must check its range.
    /// </summary>
    public static BoundExpression ForRangeCheck(BoundExpression e, SqlType target)
    {
        bool fits = e is BoundConstant or BoundParameter or BoundArray or BoundCast or BoundColumn { Range.Table: not null };
        return !fits && NarrowIntegers.IsNarrow(target) && NarrowIntegers.IsNarrow(e.Type)
            ? new BoundRelabel(e, NarrowIntegers.Wide(e.Type))
            : e;
    }

    /// <summary>Returns the context for parsing a literal. Names in it (regclass) are looked up like the names around it.</summary>
    public static TypeContext LiteralContext(SqlType type, CatalogSnapshot catalog, EvaluationContext context) =>
        catalog.Path.IsOfTexts && (type.Element ?? type).IsObjectReference && type != SqlType.RegRole && context.Types.Names is not null
            ? new TypeContext { Names = new CatalogNames(catalog) }
            : context.Types;

    /// <summary>Applies a built-in cast.</summary>
    public static BoundExpression Apply(BindingContext context, BoundExpression e, Cast cast, int modifier, CastContext how)
    {
        if (cast.Apply is null && modifier < 0)
        {
            return e.Type == cast.Target ? e
                : e is BoundConstant { Type.IsInteger: true } ? e with { Type = cast.Target }
                : new BoundRelabel(e, cast.Target);
        }

        return ConstantFolding.FoldCast(
            context, new BoundCast(e, cast.Target, CastTable.For(cast, modifier), modifier, how == CastContext.Explicit));
    }

    private static BoundExpression Convert(
        BindingContext context, BoundExpression e, SqlType target, int modifier, CastContext how, int position, string? failure)
    {
        StackGuard.Check();
        if (e is BoundRow row && target == SqlType.Record)
        {
            return row;
        }

        if (e is BoundRow written && target.Definition is CompositeType composite)
        {
            return ConvertRow(context, written, composite, how, position);
        }

        if (StoredCastBinder.TryBind(context, e, target, modifier, how, position) is { } own)
        {
            return own;
        }

        Cast? cast = CastTable.Find(e.Type, target, how) ?? (how == CastContext.Explicit ? Vectors.CastOf(e, target) : null);
        if (cast is null)
        {
            string from = TypeNames.Display(e.Type), to = TypeNames.Display(target);
            throw failure is null
                ? Error(SqlStates.CannotCoerce, $"cannot cast type {from} to {to}", position)
                : Error(SqlStates.DatatypeMismatch, failure, position, "You will need to rewrite or cast the expression.");
        }

        return Apply(context, e, cast, modifier, how);
    }

    /// <summary>Converts each field to the type of its attribute.</summary>
    private static BoundCall ConvertRow(BindingContext context, BoundRow row, CompositeType target, CastContext how, int position)
    {
        if (row.Fields.Count != target.Fields.Count)
        {
            throw target.CannotCast($"Input has too {(row.Fields.Count < target.Fields.Count ? "few" : "many")} columns.", position);
        }

        how = how == CastContext.Implicit ? CastContext.Assignment : how;
        var fields = new BoundExpression[row.Fields.Count];
        for (int i = 0; i < fields.Length; i++)
        {
            (BoundExpression given, ColumnDef field) = (row.Fields[i], target.Fields[i]);
            fields[i] = !StoredCastBinder.CanCast(context.Catalog, given.Type, field.Type, how)
                ? throw target.CannotCast(given.Type, i, position)
                : To(context, ForRangeCheck(given, field.Type), field.Type, field.TypeModifier, how, position);
        }

        return new BoundCall(target.Naming, [row with { Fields = fields }], target.Type);
    }

    private static BoundExpression CoerceLiteral(
        BindingContext context, BoundConstant literal, SqlType target, int modifier, CastContext how, int position)
    {
        if (target == SqlType.Unknown || target == SqlType.Any || target == SqlType.AnyElement || target == SqlType.AnyCompatible)
        {
            target = SqlType.Text;
        }

        if (literal.Value.IsNull)
        {
            return new BoundConstant(Datum.Null, target);
        }

        try
        {
            Datum value = ReadLiteral(context, literal.Value.AsText, target, modifier, how);
            if (modifier >= 0)
            {
                value = CastTable.ApplyModifier(target, modifier, value, how == CastContext.Explicit);
            }

            context.TypeUses?.Read(literal, target, value);
            return new BoundConstant(value, target);
        }
        catch (DbException error) when (error.Position == 0 && position > 0)
        {
            throw new DbException(error.SqlState, error.Message, error.Detail, error.Hint, position, error);
        }
    }

    /// <summary>Parses a quoted literal. A narrow integer may have 64 bits unless the literal is cast.</summary>
    private static Datum ReadLiteral(BindingContext context, string text, SqlType target, int modifier, CastContext how)
    {
        try
        {
            return TypeCodec.For(target).ParseText(text, modifier, LiteralContext(target, context.Catalog, context.Evaluation));
        }
        catch (DbException error)
            when (error.SqlState == SqlStates.NumericValueOutOfRange && how != CastContext.Explicit && NarrowIntegers.IsNarrow(target))
        {
            return TypeCodec.For(NarrowIntegers.Wide(target)).ParseText(text, context.Evaluation.Types);
        }
    }

    private static BoundExpression CoerceParameter(
        BindingContext context, BoundParameter parameter, SqlType target, int modifier, CastContext how, int position)
    {
        if (target == SqlType.Unknown || target == SqlType.Any || target == SqlType.AnyElement || target == SqlType.AnyCompatible)
        {
            target = SqlType.Text;
        }

        SqlType known = context.Parameters.Infer(parameter.Index, target, how);
        var typed = new BoundParameter(parameter.Index, known);
        if (known == target)
        {
            return modifier >= 0 ? Convert(context, typed, target, modifier, how, position, null) : typed;
        }

        if (!StoredCastBinder.CanCast(context.Catalog, known, target, how))
        {
            throw Error(
                SqlStates.AmbiguousParameter,
                $"inconsistent types {known.Name} and {target.Name} deduced for parameter ${parameter.Index + 1}",
                position,
                $"consider using transitive type casts through a common type, e.g. ${parameter.Index + 1}::{known.Name}::{target.Name}");
        }

        return Convert(context, typed, target, modifier, how, position, null);
    }

    private static BoundExpression Retype(BoundExpression e, SqlType type) =>
        e is BoundColumn ? new BoundRelabel(e, type) : e with { Type = type };
}
