using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

// Domains. A value that enters one is wrapped in a CASE over it, whose branches raise the errors of the constraints.
public sealed partial class Binder
{
    /// <summary>Computes its arguments, for the errors that they may raise, and is false.</summary>
    private static readonly ResolvedFunction Checked = DomainFunction("domain_checked", SqlType.Bool, (_, _) => Datum.False);

    /// <summary>True for NULL alone: IS NULL is true for a row of NULLs too.</summary>
    private static readonly ResolvedFunction IsAbsent = DomainFunction("domain_null", SqlType.Bool, (a, _) => Datum.Bool(a[0].IsNull));

    /// <summary>Takes schema, name and display name of the domain, and the name of the constraint, NULL for NOT NULL.</summary>
    private static readonly ResolvedFunction Violation = DomainFunction("domain_violation", SqlType.Bool, (a, _) => throw ViolationOf(a[0].AsText, a[1].AsText, a[2].AsText, a[3]));

    /// <summary>The checked values, with their domains, for pg_typeof.</summary>
    private Dictionary<BoundExpression, SqlType>? domainValues;

    /// <summary>Of the parameters that were declared with a domain; null when none was.</summary>
    private SqlType?[]? declaredParameters;

    private int openDomains;

    /// <summary>A condition over VALUE; 0A000 when it has a subquery.</summary>
    internal BoundExpression BindDomainCheck(Expr condition, BoundExpression value)
    {
        var scope = new Scope(null);
        scope.Add(new BoundRange("", [new RangeColumn("value", value.Type)]) { StandsFor = [value] }, 0);
        BoundExpression bound = CoerceBool(BindExpression(condition, new ExpressionFrame(scope, "check constraints")), "CHECK", condition.Position);
        return Conditions.HasSubquery(bound) ? throw Error(SqlStates.FeatureNotSupported, "cannot use subquery in check constraint", condition.Position) : bound;
    }

    /// <summary>A value of a declared type's base, checked by all domains in that type.</summary>
    internal BoundExpression Constrain(BoundExpression value, SqlType declared)
    {
        if (!DomainType.IsIn(declared))
        {
            return value;
        }

        using KeptText kept = InKeptText();
        Enter(0);
        openDomains++;
        var local = new BoundLocal(value.Type);
        BoundExpression none = BoundConstant.NullOf(value.Type);
        BoundWhen[] whens = [.. Violations(local, declared).Select(violation => new BoundWhen(violation, none))];
        openDomains--;
        Leave();
        BoundExpression result = whens.Length == 0 ? value with { } : new BoundCase(value, local, whens, local, value.Type);
        (domainValues ??= new(ReferenceEqualityComparer.Instance))[result] = declared;
        return result;
    }

    /// <summary>Conditions that raise an error where a constraint is broken, and are never true.</summary>
    private IEnumerable<BoundExpression> Violations(BoundExpression value, SqlType declared)
    {
        StackGuard.Check();
        if (declared.IsArray)
        {
            BoundLocal element = new(value.Type.Element!), left = new(SqlType.Bool);
            return [new BoundQuantified(BoundConstant.True, left, value, element, Call(Checked, Constrain(element, declared.Element!)), false, null)];
        }

        if (declared.Definition is CompositeType composite)
        {
            IEnumerable<BoundExpression> fields = composite.Fields.Select((field, i) => Constrain(new BoundField(value, i, field.Type), field.DeclaredType));
            return [new BoundCase(null, null, [new BoundWhen(Call(IsAbsent, value), BoundConstant.False)], Call(Checked, [.. fields]), SqlType.Bool)];
        }

        var domain = (DomainType)declared.Definition!;
        List<BoundExpression> violations = DomainType.IsIn(domain.Over) ? [.. Violations(value, domain.Over)] : [];
        if (domain.Row.IsNotNull)
        {
            violations.Add(Raise(Call(IsAbsent, value), domain, Datum.Null));
        }

        foreach (CheckDef check in domain.Row.Checks.Select(one => one.Check).OrderBy(check => check.Name, StringComparer.Ordinal))
        {
            violations.Add(Raise(new BoundNot(BindDomainCheck(SqlParser.ParseExpression(check.Text), value)), domain, Datum.Text(check.Name)));
        }

        return violations;
    }

    private static BoundCase Raise(BoundExpression condition, DomainType domain, Datum constraint)
    {
        Datum[] names = [Datum.Text(domain.Schema), Datum.Text(domain.Name), Datum.Text(domain.DisplayName), constraint];
        return new BoundCase(null, null, [new BoundWhen(condition, Call(Violation, [.. names.Select(name => new BoundConstant(name, SqlType.Text))]))], null, SqlType.Bool);
    }

    private static DbException ViolationOf(string schema, string name, string shown, Datum constraint) => new(
        constraint.IsNull ? SqlStates.NotNullViolation : SqlStates.CheckViolation,
        constraint.IsNull ? $"domain {shown} does not allow null values" : $"value for domain {shown} violates check constraint \"{constraint.AsText}\"")
    {
        SchemaName = schema,
        DataTypeName = name,
        ConstraintName = constraint.IsNull ? null : constraint.AsText,
    };

    private static BoundCall Call(ResolvedFunction function, params BoundExpression[] arguments) => new(function, arguments, function.ResultType);

    private static ResolvedFunction DomainFunction(string name, SqlType result, ScalarBody body) => new()
    {
        Definition = new FunctionDef { Name = name, Parameters = [], Variadic = SqlType.Any, Result = result, IsStrict = false, Body = body },
        ArgumentTypes = [],
        ResultType = result,
        Body = body,
    };

    /// <summary>A domain over a narrow integer keeps to its range: its columns are not widened.</summary>
    private BoundExpression ForDomain(BoundExpression stored, ColumnDef column, int position) => column.Domain is not null && NarrowIntegers.IsNarrow(column.Type)
        ? CoerceTo(stored is BoundConstant ? stored with { Type = NarrowIntegers.Wide(column.Type) } : new BoundRelabel(stored, NarrowIntegers.Wide(column.Type)), column.Type, -1, CastContext.Assignment, position)
        : stored;

    /// <summary>A value of a column's type, checked by the column's domains.</summary>
    private BoundExpression ConstrainStored(BoundExpression stored, ColumnDef column, int position) =>
        column.DeclaredType.IsUserDefined ? Constrain(ForDomain(stored, column, position), column.DeclaredType) : stored;

    /// <summary>The column's own default, else its domain's, else NULL. A generated column gets its value later.</summary>
    private BoundExpression BindDefault(ColumnDef column)
    {
        using KeptText kept = InKeptText();
        string? text = column.DefaultText ?? (column.Domain?.Definition as DomainType)?.Row.DefaultText;
        return column.GeneratedText is not null ? BoundConstant.NullOf(column.Type) : ConstrainStored(
            text is null ? BoundConstant.NullOf(column.Type) : BindConstantExpression(SqlParser.ParseExpression(text), column.Type, column.TypeModifier, column.Name), column, 0);
    }

    /// <summary>The types of the values of declared parameters, as this catalog has them; 42704 for one that was dropped.</summary>
    private SqlType?[] ValueTypesOf(IReadOnlyList<SqlType?> declared)
    {
        SqlType?[] types = [.. declared.Select(type => type == SqlType.Unknown ? null : type)];
        for (int i = 0; i < types.Length; i++)
        {
            if (types[i] is { IsUserDefined: true } earlier)
            {
                SqlType type = catalog.FindType(earlier.Oid) ?? throw Error(SqlStates.UndefinedObject, $"type \"{earlier.DisplayName}\" does not exist", 0);
                (declaredParameters ??= new SqlType?[types.Length])[i] = type;
                types[i] = DomainType.BaseOf(type);
            }
        }

        return types;
    }

    private BoundExpression BindDeclaredParameter(ParameterExpr x)
    {
        BoundParameter parameter = BindParameter(x);
        return declaredParameters?.ElementAtOrDefault(parameter.Index) is { } declared ? Constrain(parameter, declared) : parameter;
    }

    /// <summary>pg_typeof of a value of a domain, or of an untyped literal; null for other calls.</summary>
    private BoundCall? TypeOfDomain(string function, BoundExpression[] arguments) =>
        function == "pg_typeof" && arguments is [var value] && (value.Type == SqlType.Unknown ? value.Type : DomainOf(value)) is { } declared
            ? CallFunctions.Scalar(function, [ResolveUnknown(value)], SqlType.RegType, (_, _) => Datum.Int(declared.Oid))
            : null;

    /// <summary>The domain of a cast, a column or a field, or of a choice among values of one domain; null for other values.</summary>
    private SqlType? DomainOf(BoundExpression? value) => value switch
    {
        null => null,
        _ when domainValues?.GetValueOrDefault(value) is { } declared => declared,
        BoundColumn column when column.Range.Columns[column.Column] is var origin => catalog.FindRelation(origin.TableOid)?.Columns.ElementAtOrDefault(origin.ColumnNumber - 1)?.Domain,
        BoundField { Record.Type.Definition: CompositeType composite } field => composite.Fields[field.Field].Domain,
        BoundCoalesce first => CommonDomain(first.Operands),
        BoundGreatest greatest => CommonDomain(greatest.Operands),
        BoundCase choice => CommonDomain([choice.Else, .. choice.Whens.Select(when => when.Result)]),
        _ => null,
    };

    private SqlType? CommonDomain(IEnumerable<BoundExpression?> values)
    {
        StackGuard.Check();
        return values.Select(DomainOf).Distinct().ToArray() is [var only] ? only : null;
    }
}
