using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;
using Picodata.Sql.Types;

namespace Picodata.Sql;

// Statements in the bodies of functions: variables are parameters, by their slots.
public sealed partial class Binder
{
    /// <summary>Null for a statement that is in no body.</summary>
    internal VariableBindings? Variables { get; init; }

    /// <summary>Binds the condition of a trigger over two rows of its table, to check it and to see what it names.</summary>
    internal BoundExpression BindTriggerCondition(string when, TableDef table)
    {
        var scope = new Scope(null);
        scope.Add(TableSource(table, "old").Range, 0);
        scope.Add(TableSource(table, "new").Range, 0);
        return CoerceBool(BindExpression(SqlParser.ParseExpression(when), new ExpressionFrame(scope, "trigger WHEN conditions")), "WHEN", 0);
    }

    private BoundExpression BindRoutineNode(Expr e, ExpressionFrame frame) => e switch
    {
        ColumnExpr name => BindNameInBody(name, frame),
        ParameterExpr x => x.Number <= Variables!.ParameterCount
            ? VariableValue(x.Number - 1)
            : throw Error(SqlStates.UndefinedParameter, $"there is no parameter ${x.Number}", x.Position),
        StarExpr star => VariableValue(FindVariable(star.Qualifier)!.Value.Slot),
        PartAssignmentExpr x => BindPartAssignment(x, frame),
        ProcedureArgumentsExpr x => BindProcedureArguments(x.Call, frame),
        _ => BindConversion((ConversionExpr)e),
    };

    private bool IsRoutineNode(Expr e, ExpressionFrame frame) => e is PartAssignmentExpr or ProcedureArgumentsExpr or ConversionExpr
        || (Variables is not null && (e is ColumnExpr { MayBeVariable: true } or ParameterExpr || (e is StarExpr star && IsOfVariable(star, frame.Scope))));

    private (int Slot, int Parts)? FindVariable(IReadOnlyList<string> parts) => VisibleName.Find(Variables!.Names, parts, slot => Variables.Types[slot]?.IsRow == true);

    private bool IsOfVariable(StarExpr star, Scope scope) =>
        Variables is not null && star.Qualifier.Count > 0 && FindRange(scope, star.Qualifier[^1]) is null && FindVariable(star.Qualifier)?.Parts == star.Qualifier.Count;

    private BoundExpression BindNameInBody(ColumnExpr x, ExpressionFrame frame)
    {
        if (FindVariable(x.Parts) is not var (slot, parts))
        {
            return BindColumn(x, frame);
        }

        if (Variables!.Conflict != NameConflict.UseVariable && IsColumn(x, frame.Scope))
        {
            return Variables.Conflict == NameConflict.UseColumn ? BindColumn(x, frame) : throw new DbException(
                SqlStates.AmbiguousColumn, $"column reference \"{string.Join('.', x.Parts)}\" is ambiguous",
                "It could refer to either a PL/pgSQL variable or a table column.", position: x.Position);
        }

        if (parts == x.Parts.Count)
        {
            return VariableValue(slot);
        }

        VariableType type = UseVariable(slot);
        int field = type.FindField(x.Parts[parts - 1], x.Parts[^1]);
        return new BoundField(new BoundParameter(slot, SqlType.Record), field, InThisCatalog(type.Shape!.Types[field]));
    }

    private static bool IsColumn(ColumnExpr x, Scope start)
    {
        if (x.Parts.Count > 1)
        {
            return FindRange(start, x.Parts[^2])?.Columns.Any(column => column.Name == x.Parts[^1]) == true;
        }

        for (Scope? scope = start; scope is not null; scope = scope.Parent)
        {
            if (scope.FindColumn(x.Parts[0], x.Position) is not null)
            {
                return true;
            }
        }

        return FindRange(start, x.Parts[0]) is not null;
    }

    private VirtualTableDef? TransitionTable(ObjectName name) => name.Schema is null && !catalog.Path.IsOfTexts ? Variables?.Tables.FirstOrDefault(table => table.Name == name.Name) : null;

    private VariableType UseVariable(int slot)
    {
        if (!Variables!.Used.Contains(slot))
        {
            Variables.Used.Add(slot);
        }

        return Variables.Types[slot]!;
    }

    /// <summary>A record has no type that would tell its fields: a call that gives it as it is does.</summary>
    private BoundExpression VariableValue(int slot)
    {
        VariableType type = UseVariable(slot);
        var value = new BoundParameter(slot, InThisCatalog(type.Type));
        return type.Type == SqlType.Record && type.Shape is not null ? CallFunctions.Scalar("record", [value], SqlType.Record, (a, _) => a[0], type.Columns) : value;
    }

    /// <summary>A variable may be older than the catalog, which has types of its own.</summary>
    private SqlType InThisCatalog(SqlType type) => type.IsUserDefined ? catalog.FindType(type.Oid) ?? type : type;

    /// <summary>The list with <c>t.*</c>, <c>new.*</c> and <c>($1).*</c> written out.</summary>
    private IReadOnlyList<Expr> WithVariablesSpread(IReadOnlyList<Expr> items, Scope scope) => !HasStars(items) ? items :
    [
        .. items.SelectMany(item => item switch
        {
            StarExpr star when IsOfVariable(star, scope) => FieldsOfVariable(star),
            StarExpr { Qualifier.Count: > 0 } star when FindRange(scope, star.Qualifier, star.Qualifier.Count) is { } range =>
                range.Columns.Select((_, place) => range.Columns[range.Table.OrdinalAt(place)]).Where(column => !column.IsHidden).Select(column => (Expr)new ColumnExpr([.. star.Qualifier, column.Name]) { Position = star.Position }),
            FieldStarExpr { Operand: ColumnExpr or ParameterExpr } row when FieldsOf(BindExpression(row.Operand, new ExpressionFrame(scope, "VALUES"))) is { } fields =>
                fields.Select(field => (Expr)new FieldExpr(row.Operand, field.Name)),
            _ => [item],
        }),
    ];

    private static bool HasStars(IReadOnlyList<Expr> items) => items.Any(item => item is StarExpr or FieldStarExpr);

    private ValuesBody WithVariablesSpread(ValuesBody values, Scope scope) =>
        !values.Rows.Any(HasStars) ? values : values with { Rows = [.. values.Rows.Select(row => WithVariablesSpread(row, scope))] };

    private IEnumerable<Expr> FieldsOfVariable(StarExpr star)
    {
        VariableType type = UseVariable(FindVariable(star.Qualifier)!.Value.Slot);
        return (type.Shape?.Names ?? throw type.NoFields(star.Qualifier[^1])).Select(field => new ColumnExpr([.. star.Qualifier, field]) { MayBeVariable = true });
    }

    private BoundCall BindPartAssignment(PartAssignmentExpr x, ExpressionFrame frame)
    {
        BoundExpression whole = BindExpression(SubscriptChain(x.Target)[0].Operand, frame), value = BindExpression(x.Value, frame);
        SqlType part = TypeOfPart(whole.Type, x.Target);
        value = value.Type == SqlType.Unknown || whole.Type == SqlType.Jsonb ? value : ForVariable(value, new VariableType(part));
        return AssignPart(new ColumnDef("variable", whole.Type), whole, x.Target, value, frame);
    }

    private BoundExpression BindConversion(ConversionExpr x) => ForVariable(new BoundParameter(0, InThisCatalog(x.From)), x.To);

    /// <summary>Integers must fit their width here: a client may be told the type before the value is known.</summary>
    private BoundExpression ForVariable(BoundExpression value, VariableType to)
    {
        SqlType type = InThisCatalog(to.Type);
        value = NarrowIntegers.IsNarrow(value.Type) && NarrowIntegers.IsNarrow(type) ? new BoundRelabel(value, NarrowIntegers.Wide(value.Type)) : value;
        if (value is not BoundRow && value.Type != SqlType.Unknown && CastTable.Find(value.Type, type, CastContext.Assignment) is null)
        {
            TypeCodec codec = TypeCodec.For(value.Type);
            value = CallFunctions.Scalar("text", [value], SqlType.Text, (a, session) => a[0].IsNull ? Datum.Null : Datum.Text(codec.ToText(a[0], session.Types)));
            value = CoerceTo(value, type, -1, CastContext.Explicit, 0);
        }

        return Constrain(CoerceTo(value, type, to.Modifier, CastContext.Assignment, 0), InThisCatalog(to.Declared));
    }
}
