using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds the variables of function bodies and DO blocks. A variable becomes the parameter with the number of its slot.</summary>
internal static class VariableBinder
{
    public static bool IsRoutineNode(Expr e, ExpressionFrame frame) => e is PartAssignmentExpr or ProcedureArgumentsExpr or ConversionExpr
        || (frame.Context.Options.Variables is not null
            && (e is ColumnExpr { MayBeVariable: true } or ParameterExpr || (e is StarExpr star && IsOfVariable(star, frame.Scope))));

    public static BoundExpression BindRoutineNode(Expr e, ExpressionFrame frame) => e switch
    {
        ColumnExpr name => BindNameInBody(name, frame),
        ParameterExpr x => x.Number <= frame.Context.Options.Variables!.ParameterCount
            ? VariableValue(frame.Context, x.Number - 1)
            : throw Error(SqlStates.UndefinedParameter, $"there is no parameter ${x.Number}", x.Position),
        StarExpr star => VariableValue(frame.Context, FindVariable(frame.Context, star.Qualifier)!.Value.Slot),
        PartAssignmentExpr x => BindPartAssignment(x, frame),
        ProcedureArgumentsExpr x => StoredCallBinder.BindProcedureArguments(x.Call, frame),
        _ => BindConversion(frame.Context, (ConversionExpr)e),
    };

    public static BoundParameter BindBlockVariable(ColumnExpr name, ExpressionFrame frame)
    {
        for (Scope? scope = frame.Scope; scope is not null; scope = scope.Parent)
        {
            if (scope.FindColumn(name.Parts[0], name.Position) is not null
                || scope.Ranges.Exists(range => ColumnBinder.SystemColumn(frame.Context, range, name.Parts[0]) is not null))
            {
                throw new DbException(
                    SqlStates.AmbiguousColumn,
                    $"column reference \"{name.Parts[0]}\" is ambiguous",
                    "It could refer to either a variable of the block or a table column.",
                    "Write the column with its table's name, or give the variable another one.",
                    name.Position);
            }
        }

        return frame.Context.Parameters.BlockVariable(name.Variable);
    }

    public static bool IsOfVariable(StarExpr star, Scope scope) =>
        scope.Context.Options.Variables is not null && star.Qualifier.Count > 0 && ColumnBinder.FindRange(scope, star.Qualifier[^1]) is null
            && FindVariable(scope.Context, star.Qualifier)?.Parts == star.Qualifier.Count;

    public static IEnumerable<Expr> FieldsOfVariable(BindingContext context, StarExpr star)
    {
        VariableType type = UseVariable(context, FindVariable(context, star.Qualifier)!.Value.Slot);
        return (type.Shape?.Names ?? throw type.NoFields(star.Qualifier[^1]))
            .Select(field => new ColumnExpr([.. star.Qualifier, field]) { MayBeVariable = true });
    }

    public static VirtualTableDef? TransitionTable(BindingContext context, ObjectName name) =>
        name.Schema is null && !context.Catalog.Path.IsOfTexts
            ? context.Options.Variables?.Tables.FirstOrDefault(table => table.Name == name.Name)
            : null;

    private static (int Slot, int Parts)? FindVariable(BindingContext context, IReadOnlyList<string> parts) =>
        VisibleName.Find(context.Options.Variables!.Names, parts, slot => context.Options.Variables.Types[slot]?.IsRow == true);

    private static BoundExpression BindNameInBody(ColumnExpr x, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        if (FindVariable(context, x.Parts) is not var (slot, parts))
        {
            return ColumnBinder.Bind(x, frame);
        }

        if (context.Options.Variables!.Conflict != NameConflict.UseVariable && IsColumn(x, frame.Scope))
        {
            return context.Options.Variables.Conflict == NameConflict.UseColumn ? ColumnBinder.Bind(x, frame) : throw new DbException(
                SqlStates.AmbiguousColumn, $"column reference \"{string.Join('.', x.Parts)}\" is ambiguous",
                "It could refer to either a PL/pgSQL variable or a table column.", position: x.Position);
        }

        if (parts == x.Parts.Count)
        {
            return VariableValue(context, slot);
        }

        VariableType type = UseVariable(context, slot);
        int field = type.FindField(x.Parts[parts - 1], x.Parts[^1]);
        return Collations.With(
            new BoundField(new BoundParameter(slot, SqlType.Record), field, InThisCatalog(context, type.Shape!.Types[field])),
            Collations.OfField(type.Shape, field));
    }

    private static bool IsColumn(ColumnExpr x, Scope start)
    {
        if (x.Parts.Count > 1)
        {
            return ColumnBinder.FindRange(start, x.Parts[^2])?.Columns.Any(column => column.Name == x.Parts[^1]) == true;
        }

        for (Scope? scope = start; scope is not null; scope = scope.Parent)
        {
            if (scope.FindColumn(x.Parts[0], x.Position) is not null)
            {
                return true;
            }
        }

        return ColumnBinder.FindRange(start, x.Parts[0]) is not null;
    }

    private static VariableType UseVariable(BindingContext context, int slot)
    {
        if (!context.Options.Variables!.Used.Contains(slot))
        {
            context.Options.Variables.Used.Add(slot);
        }

        return context.Options.Variables.Types[slot]!;
    }

    /// <summary>
    /// Builds the value of a variable. The type record has no fields, so a record is wrapped in an identity call that declares them.
    /// </summary>
    private static BoundExpression VariableValue(BindingContext context, int slot)
    {
        VariableType type = UseVariable(context, slot);
        var value = new BoundParameter(slot, InThisCatalog(context, type.Type));
        return type.Type == SqlType.Record && type.Shape is not null
            ? CallFunctions.Scalar("record", [value], SqlType.Record, (a, _) => a[0], type.Columns)
            : Collations.With(value, type.Collation);
    }

    /// <summary>Finds a variable's type in the current catalog, which may be newer than the variable.</summary>
    private static SqlType InThisCatalog(BindingContext context, SqlType type) =>
        type.IsUserDefined ? context.Catalog.FindType(type.Oid) ?? type : type;

    private static BoundCall BindPartAssignment(PartAssignmentExpr x, ExpressionFrame frame)
    {
        BoundExpression whole = ExpressionBinder.Bind(SubscriptBinder.ChainOf(x.Target)[0].Operand, frame);
        BoundExpression value = ExpressionBinder.Bind(x.Value, frame);
        SqlType part = PartAssignments.TypeOfPart(whole.Type, x.Target);
        value = value.Type == SqlType.Unknown || whole.Type == SqlType.Jsonb
            ? value
            : ForVariable(frame.Context, value, new VariableType(part));
        return PartAssignments.AssignPart(new ColumnDef("variable", whole.Type), whole, x.Target, value, frame);
    }

    private static BoundExpression BindConversion(BindingContext context, ConversionExpr x) =>
        ForVariable(context, new BoundParameter(0, InThisCatalog(context, x.From)), x.To);

    /// <summary>
    /// Converts a value for a variable. An integer must fit its width, because a client may get the type before the value is known.
    /// </summary>
    private static BoundExpression ForVariable(BindingContext context, BoundExpression value, VariableType to)
    {
        SqlType type = InThisCatalog(context, to.Type);
        value = NarrowIntegers.IsNarrow(value.Type) && NarrowIntegers.IsNarrow(type)
            ? new BoundRelabel(value, NarrowIntegers.Wide(value.Type))
            : value;
        if (value is not BoundRow && value.Type != SqlType.Unknown
            && !StoredCastBinder.CanCast(context.Catalog, value.Type, type, CastContext.Assignment))
        {
            TypeCodec codec = TypeCodec.For(value.Type);
            value = CallFunctions.Scalar(
                "text", [value], SqlType.Text, (a, session) => a[0].IsNull ? Datum.Null : Datum.Text(codec.ToText(a[0], session.Types)));
            value = Coercion.To(context, value, type, -1, CastContext.Explicit, 0);
        }

        return DomainChecks.Constrain(
            context, Coercion.To(context, value, type, to.Modifier, CastContext.Assignment, 0), InThisCatalog(context, to.Declared));
    }
}
