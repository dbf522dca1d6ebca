using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// Adds the constraints of domains to values. The value is wrapped in a CASE whose branches raise the errors of the constraints.
/// </summary>
internal static class DomainChecks
{
    /// <summary>Evaluates its arguments for the errors that they may raise, and returns false.</summary>
    private static readonly ResolvedFunction Checked = DomainFunction("domain_checked", SqlType.Bool, (_, _) => Datum.False);

    /// <summary>True only for NULL. IS NULL is also true for a row of NULLs.</summary>
    private static readonly ResolvedFunction IsAbsent = DomainFunction("domain_null", SqlType.Bool, (a, _) => Datum.Bool(a[0].IsNull));

    /// <summary>
    /// Raises the error of a constraint. Its arguments are the domain's schema, name and display name, and the constraint's name (NULL for
    /// NOT NULL).
    /// </summary>
    private static readonly ResolvedFunction Violation =
        DomainFunction("domain_violation", SqlType.Bool, (a, _) => throw ViolationOf(a[0].AsText, a[1].AsText, a[2].AsText, a[3]));

    /// <summary>Wraps a value of the base type in the checks of all domains in the declared type.</summary>
    /// <param name="collation">Of the result; null to leave it as it is.</param>
    public static BoundExpression Constrain(BindingContext context, BoundExpression value, SqlType declared, Collation? collation = null)
    {
        if (!DomainType.IsIn(declared))
        {
            return value;
        }

        context.Statement.Enter(0);
        var local = new BoundLocal(value.Type);
        BoundExpression none = BoundConstant.NullOf(value.Type);
        BoundWhen[] whens = [.. Violations(context.InDomain(), local, declared).Select(violation => new BoundWhen(violation, none))];
        context.Statement.Leave();
        BoundExpression result =
            Collations.With(whens.Length == 0 ? value with { } : new BoundCase(value, local, whens, local, value.Type), collation);
        (context.Statement.DomainValues ??= new(ReferenceEqualityComparer.Instance))[result] = declared;
        return result;
    }

    /// <summary>Wraps a value of a column's type in the checks of the column's domains.</summary>
    public static BoundExpression ConstrainStored(BindingContext context, BoundExpression stored, ColumnDef column, int position) =>
        column.DeclaredType.IsUserDefined ? Constrain(context, ForDomain(context, stored, column, position), column.DeclaredType) : stored;

    /// <summary>Adds a range check for a domain over a narrow integer, because its columns are not widened.</summary>
    public static BoundExpression ForDomain(BindingContext context, BoundExpression stored, ColumnDef column, int position)
    {
        if (column.Domain is null || !NarrowIntegers.IsNarrow(column.Type))
        {
            return stored;
        }

        SqlType type = NarrowIntegers.Wide(column.Type);
        BoundExpression wide = stored is BoundConstant ? stored with { Type = type } : new BoundRelabel(stored, type);
        return Coercion.To(context, wide, column.Type, -1, CastContext.Assignment, position);
    }

    /// <summary>Binds pg_typeof for a value of a domain or an untyped literal. Returns null for other calls.</summary>
    public static BoundCall? TypeOfDomain(BindingContext context, string function, BoundExpression[] arguments) =>
        function == "pg_typeof" && arguments is [var value]
            && (value.Type == SqlType.Unknown ? value.Type : DomainOf(context, value)) is { } declared
            ? CallFunctions.Scalar(function, [Coercion.ResolveUnknown(context, value)], SqlType.RegType, (_, _) => Datum.Int(declared.Oid))
            : null;

    /// <summary>
    /// Returns the domain of a cast, a column, a field, or a choice among values of one domain. Returns null for other values.
    /// </summary>
    public static SqlType? DomainOf(BindingContext context, BoundExpression? value) => value switch
    {
        null => null,
        _ when context.Statement.DomainValues?.GetValueOrDefault(value) is { } declared => declared,
        BoundColumn column when column.Range.Columns[column.Column] is var origin =>
            context.Catalog.FindRelation(origin.TableOid)?.Columns.ElementAtOrDefault(origin.ColumnNumber - 1)?.Domain,
        BoundField { Record.Type.Definition: CompositeType composite } field => composite.Fields[field.Field].Domain,
        BoundCoalesce first => CommonDomain(context, first.Operands),
        BoundGreatest greatest => CommonDomain(context, greatest.Operands),
        BoundCase choice => CommonDomain(context, [choice.Else, .. choice.Whens.Select(when => when.Result)]),
        _ => null,
    };

    private static SqlType? CommonDomain(BindingContext context, IEnumerable<BoundExpression?> values)
    {
        StackGuard.Check();
        return values.Select(value => DomainOf(context, value)).Distinct().ToArray() is [var only] ? only : null;
    }

    /// <summary>Returns conditions that raise an error when a constraint is violated. They are never true.</summary>
    private static IEnumerable<BoundExpression> Violations(BindingContext context, BoundExpression value, SqlType declared)
    {
        StackGuard.Check();
        if (declared.IsArray)
        {
            BoundLocal element = new(value.Type.Element!), left = new(SqlType.Bool);
            return
            [
                new BoundQuantified(
                    BoundConstant.True, left, value, element, Call(Checked, Constrain(context, element, declared.Element!)), false, null),
            ];
        }

        if (declared.Definition is CompositeType composite)
        {
            IEnumerable<BoundExpression> fields =
                composite.Fields.Select((field, i) => Constrain(context, new BoundField(value, i, field.Type), field.DeclaredType));
            return
            [
                new BoundCase(
                    null, null, [new BoundWhen(Call(IsAbsent, value), BoundConstant.False)], Call(Checked, [.. fields]), SqlType.Bool),
            ];
        }

        var domain = (DomainType)declared.Definition!;
        List<BoundExpression> violations = DomainType.IsIn(domain.Over) ? [.. Violations(context, value, domain.Over)] : [];
        if (domain.Row.IsNotNull)
        {
            violations.Add(Raise(Call(IsAbsent, value), domain, Datum.Null));
        }

        foreach (CheckDef check in domain.Row.Checks.Select(one => one.Check).OrderBy(check => check.Name, StringComparer.Ordinal))
        {
            context.Uses.NoteTextOf(domain.Row.Owner);
            violations.Add(
                Raise(
                    new BoundNot(StoredExpressionBinder.BindDomainCheck(context, SqlParser.ParseExpression(check.Text), value)), domain,
                    Datum.Text(check.Name)));
        }

        return violations;
    }

    private static BoundCase Raise(BoundExpression condition, DomainType domain, Datum constraint)
    {
        Datum[] names = [Datum.Text(domain.Schema), Datum.Text(domain.Name), Datum.Text(domain.DisplayName), constraint];
        return new BoundCase(
            null, null, [new BoundWhen(condition, Call(Violation, [.. names.Select(name => new BoundConstant(name, SqlType.Text))]))], null,
            SqlType.Bool);
    }

    private static DbException ViolationOf(string schema, string name, string shown, Datum constraint) => new(
        constraint.IsNull ? SqlStates.NotNullViolation : SqlStates.CheckViolation,
        constraint.IsNull
            ? $"domain {shown} does not allow null values"
            : $"value for domain {shown} violates check constraint \"{constraint.AsText}\"")
    {
        SchemaName = schema,
        DataTypeName = name,
        ConstraintName = constraint.IsNull ? null : constraint.AsText,
    };

    private static BoundCall Call(ResolvedFunction function, params BoundExpression[] arguments) =>
        new(function, arguments, function.ResultType);

    private static ResolvedFunction DomainFunction(string name, SqlType result, ScalarBody body) => new()
    {
        Definition = new FunctionDef
        {
            Name = name,
            Parameters = [],
            Variadic = SqlType.Any,
            Result = result,
            IsStrict = false,
            Body = body,
        },
        ArgumentTypes = [],
        ResultType = result,
        Body = body,
    };
}
