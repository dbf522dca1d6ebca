using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

// Types of users: their names, casts of rows to composite types, assignment to fields.
public sealed partial class Binder
{
    /// <summary>Values of columns behind the assignment of a part, before their domains are checked: only the last part's is.</summary>
    private Dictionary<BoundExpression, BoundExpression>? uncheckedParts;

    /// <summary>Gets, when it is there, what the statement's own text says of types: not what is within views and domains.</summary>
    internal TypeUses? TypeUses { get; set; }

    private TypeUses? OwnTypeUses => openViews.Count == 0 && openDomains == 0 ? TypeUses : null;

    private BoundConstant BindNotedLiteral(LiteralExpr x)
    {
        BoundConstant literal = BindLiteral(x);
        OwnTypeUses?.Met(literal, x.Position);
        return literal;
    }

    /// <summary>The type that a name stands for, which may be a domain, and the modifier of its values.</summary>
    private (SqlType Type, int Modifier) DeclaredType(TypeName name, string place)
    {
        (SqlType type, int modifier) = TypeNames.Declared(name, catalog);
        if (UserType.Of(type) is not { } defined)
        {
            return (type, modifier);
        }

        // definitions are kept as text, which would not follow when the table is renamed or dropped
        if (defined is CompositeType { Relation: { } relation } && (Stars is not null || place is "check constraints" or "DEFAULT expressions" or "policy expressions"))
        {
            throw Error(SqlStates.FeatureNotSupported, $"the row type of \"{relation.Name}\" is not supported in views and definitions of tables", name.Position);
        }

        OwnTypeUses?.Names.Add(type);
        return (type, modifier);
    }

    /// <summary>A written cast.</summary>
    /// <param name="bind">Binds the operand, given the type and the modifier of the values.</param>
    private BoundExpression CastTo(TypeName name, string place, int position, Func<SqlType, int, BoundExpression> bind)
    {
        (SqlType declared, int modifier) = DeclaredType(name, place);
        SqlType type = DomainType.BaseOf(declared);
        return Constrain(CoerceTo(ForRangeCheck(bind(type, modifier), type), type, modifier, CastContext.Explicit, position), declared);
    }

    /// <summary><c>mood('sad')</c> where no function has the name; null when no type of a user has it either.</summary>
    private BoundExpression? CastByUserTypeName(FunctionCallExpr x, BoundExpression argument, ExpressionFrame frame) =>
        TypeNames.FindUserType(x.Name, catalog) is { Definition: EnumType or DomainType }
            ? CastTo(new TypeName(x.Name, []) { Position = x.Position }, frame.Place, x.Position, (_, _) => argument)
            : null;

    /// <summary>The untyped fields of a row that is written for a composite type stay so, to take the types of its attributes.</summary>
    private BoundExpression BindFor(SqlType? wanted, Expr value, ExpressionFrame frame)
    {
        StackGuard.Check();
        if (wanted?.Definition is not CompositeType composite || value is not RowExpr row)
        {
            return BindExpression(value, frame);
        }

        return row.Items.Any(item => item is StarExpr or FieldStarExpr)
            ? BindOperand(value, frame)
            : new BoundRow([.. row.Items.Select((item, i) => BindFor(composite.Fields.ElementAtOrDefault(i)?.Type, item, frame))]);
    }

    /// <summary>Each field is converted to its attribute's type.</summary>
    private BoundCall ConvertRow(BoundRow row, CompositeType target, CastContext how, int position)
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
            fields[i] = CastTable.Find(given.Type, field.Type, how) is null
                ? throw target.CannotCast(given.Type, i, position)
                : CoerceTo(ForRangeCheck(given, field.Type), field.Type, field.TypeModifier, how, position);
        }

        return new BoundCall(target.Naming, [row with { Fields = fields }], target.Type);
    }

    /// <summary>Picodata takes <c>SET t.a = 1</c> for the column a. It is a field of t only where t is a column, and not merely the table's name.</summary>
    private static IReadOnlyList<Assignment> WithoutQualifiers(IReadOnlyList<Assignment> set, BoundRange table)
    {
        return set.Any(IsQualified) ? [.. set.Select(one => IsQualified(one) ? one with { Columns = [Unqualified(one.Columns[0])] } : one)] : set;

        bool IsQualified(Assignment assignment) => assignment is { IsMultiple: false, Columns: [{ Part: { } part } name] } && StepsOf(part)[0] is FieldExpr
            && !table.Columns.Any(column => column.Name == name.Name && (column.Name != table.Alias || column.Type.Kind == DatumKind.Record));

        static Identifier Unqualified(Identifier name) => StepsOf(name.Part!) is [FieldExpr first, .. var rest]
            ? new Identifier(first.Name, name.Position) { Part = rest.Length == 0 ? null : Behind(name.Part!, first) }
            : name;

        static Expr Behind(Expr part, FieldExpr first)
        {
            StackGuard.Check();
            return part switch
            {
                FieldExpr field => ReferenceEquals(field, first) ? new ColumnExpr([first.Name]) : field with { Operand = Behind(field.Operand, first) },
                _ => (SubscriptExpr)part with { Operand = Behind(((SubscriptExpr)part).Operand, first) },
            };
        }
    }

    /// <summary>The value of a column after a field, an element or a part of those was assigned to.</summary>
    /// <param name="whole">Its value before; null in a new row.</param>
    private BoundCall AssignPath(ColumnDef column, BoundExpression? whole, Expr part, BoundExpression value, ExpressionFrame frame)
    {
        whole = whole is null ? BoundConstant.NullOf(column.Type) : uncheckedParts?.GetValueOrDefault(whole) ?? whole;
        BoundCall changed = AssignSteps(column, whole, StepsOf(part), value, frame);
        if (!DomainType.IsIn(column.DeclaredType))
        {
            return changed;
        }

        BoundExpression constrained = Constrain(ForDomain(changed, column, part.Position), column.DeclaredType);
        BoundCall result = CallFunctions.Scalar(PartAssignment, [constrained], column.Type, (a, _) => a[0]);
        (uncheckedParts ??= new(ReferenceEqualityComparer.Instance))[result] = changed;
        return result;
    }

    /// <summary>From left to right: fields, and the last of subscripts that follow each other.</summary>
    private static Expr[] StepsOf(Expr part)
    {
        StackGuard.Check();
        return part switch
        {
            FieldExpr field => [.. StepsOf(field.Operand), field],
            SubscriptExpr subscript => [.. StepsOf(SubscriptChain(subscript)[0].Operand), subscript],
            _ => [],
        };
    }

    private BoundCall AssignSteps(ColumnDef column, BoundExpression whole, Expr[] steps, BoundExpression value, ExpressionFrame frame)
    {
        StackGuard.Check();
        column = column with { Domain = null };
        if (steps[0] is SubscriptExpr subscript)
        {
            if (steps.Length > 1)
            {
                BoundIndex[] indexes = ArraySubscripts(column.Type, SubscriptChain(subscript), frame);
                SqlType type = indexes.Any(index => index.IsSlice) ? column.Type : column.Type.Element!;
                value = AssignSteps(column with { Type = type }, new BoundSubscript(whole, indexes, type), steps[1..], value, frame);
            }

            return AssignPart(column, whole, subscript, value, frame);
        }

        (CompositeType composite, int at) = FieldToAssign(column, (FieldExpr)steps[0]);
        ColumnDef field = composite.Fields[at];
        string failure = $"subfield \"{field.Name}\" is of type {field.DeclaredType.DisplayName} but expression is of type {value.Type.DisplayName}";
        value = steps.Length > 1 ? AssignSteps(field, new BoundField(whole, at, field.Type), steps[1..], value, frame) : value;
        value = CoerceTo(ForRangeCheck(value, field.Type), field.Type, field.TypeModifier, CastContext.Assignment, steps[0].Position, failure);
        return CallFunctions.Scalar(PartAssignment, [whole, value], column.Type, (a, _) =>
        {
            Datum[] fields = a[0].IsNull ? new Datum[composite.Fields.Count] : [.. a[0].AsRecord];
            fields[at] = a[1];
            return composite.Make(fields);
        });
    }

    private static (CompositeType Type, int Field) FieldToAssign(ColumnDef column, FieldExpr step)
    {
        string what = $"cannot assign to field \"{step.Name}\" of column \"{column.Name}\" because";
        if (column.Type.Definition is not CompositeType composite)
        {
            throw Error(SqlStates.DatatypeMismatch, $"{what} its type {column.Type.DisplayName} is not a composite type", step.Position);
        }

        return composite.Fields.Index().FirstOrDefault(field => field.Item.Name == step.Name) is { Item: not null } found
            ? (composite, found.Index)
            : throw Error(SqlStates.UndefinedColumn, $"{what} there is no such column in data type {composite.DisplayName}", step.Position);
    }

    /// <summary>The type that a literal takes when it is assigned to a part of a column, or to all of it.</summary>
    private static SqlType TypeOfPath(ColumnDef column, Expr? part) => (part is null ? [] : StepsOf(part)).Aggregate(column.Type, (type, step) =>
        step is FieldExpr field && FieldToAssign(column with { Type = type }, field) is var (composite, at) ? composite.Fields[at].Type : TypeOfPart(type, (SubscriptExpr)step));
}
