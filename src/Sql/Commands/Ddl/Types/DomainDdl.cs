using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>The default and the constraints of domains.</summary>
internal static class DomainDdl
{
    public static TypeRow Make(DdlContext context, TypeRow row, ColumnDefinition definition)
    {
        (SqlType over, int modifier) = CompositeDdl.PartType(context, definition.Type!, null);
        if (DomainType.BaseOf(over).Category is 'P' or 'X')
        {
            throw new DbException(SqlStates.DatatypeMismatch, $"\"{definition.Type!.Name}\" is not a valid base type for a domain");
        }

        CheckClauses(definition.Constraints);
        row = row with
        {
            Kind = TypeKind.Domain,
            Base = over.StoredName,
            Modifier = UserType.Of(over) is null ? modifier : -1,
            DefaultText = (over.Definition as DomainType)?.Row.DefaultText,
            Collation = CollationDdl.OfColumn(context, definition.Collation, over, definition.Position),
            IsNotNull = definition.Constraints.Any(constraint => constraint is NotNullConstraint { IsNotNull: true }),
        };
        SqlType values = DomainType.BaseOf(over);
        foreach (ColumnConstraint constraint in definition.Constraints)
        {
            row = constraint switch
            {
                DefaultConstraint value => WithDefault(context, row, values, value.Value, value.Text),
                CheckConstraint check => row with { Checks = [.. row.Checks, NewCheck(context, row, values, new TableCheck(check.Condition, check.Text) { Name = check.Name })] },
                _ => row,
            };
        }

        return row;
    }

    public static void Alter(DdlContext context, DomainType domain, AlterAction action)
    {
        (TypeRow row, SqlType values) = (domain.Row, DomainType.BaseOf(domain.Type));
        switch (action)
        {
            case AlterDefaultAction change:
                row = WithDefault(context, row, values, change.Value, change.Text);
                break;
            case AlterNotNullAction change:
                CheckRows(context, domain, change.IsNotNull && !row.IsNotNull ? row with { IsNotNull = true, Checks = [] } : null);
                row = row with { IsNotNull = change.IsNotNull };
                break;
            case AddConstraintAction add:
                DomainCheck made = NewCheck(context, row, values, add.Constraint as TableCheck ?? throw NotForDomains(add.Constraint));
                CheckRows(context, domain, made.Check.IsNotValid ? null : row with { Checks = [made] });
                row = row with { Checks = [.. row.Checks, made] };
                break;
            case ValidateConstraintAction validate:
                row = WithCheck(domain, validate.Constraint, check => check with { IsNotValid = false });
                CheckRows(context, domain, row with { Checks = [.. row.Checks.Where(one => one.Check.Name == validate.Constraint)] });
                break;
            case RenameConstraintAction rename:
                row = WithCheck(domain, rename.Constraint, check => check with { Name = FreeName(domain.Row, rename.NewName) });
                break;
            case DropConstraintAction { IfExists: true } drop when row.Checks.All(one => one.Check.Name != drop.Constraint):
                context.Notice(SqlStates.SuccessfulCompletion, $"{Missing(domain, drop.Constraint).Message}, skipping");
                break;
            default:
                row = WithCheck(domain, ((DropConstraintAction)action).Constraint, _ => null);
                break;
        }

        TypeDdl.Put(context, row);
    }

    /// <summary>The domain with one check changed, or without it when null is given for it; 42704.</summary>
    public static TypeRow WithCheck(DomainType domain, string name, Func<CheckDef, CheckDef?> change)
    {
        DomainCheck old = domain.Row.Checks.FirstOrDefault(one => one.Check.Name == name) ?? throw Missing(domain, name);
        DomainCheck? changed = change(old.Check) is { } check ? old with { Check = check } : null;
        return domain.Row with { Checks = [.. domain.Row.Checks.Select(one => one == old ? changed : one).OfType<DomainCheck>()] };
    }

    /// <summary>Casts all values of a column to a type, for the errors of its domains.</summary>
    public static void CheckValues(DdlContext context, TableDef table, string column, SqlType declared, CodeOwner owner)
    {
        var isNull = new IsExpr(new CastExpr(new ColumnExpr([column]), ColumnTypes.Written(declared, -1)), IsTest.Null, false);
        TableRewrite.CheckRows(context, table, declared.Name, new IsExpr(isNull, IsTest.Null, true), owner);
    }

    private static void CheckClauses(IReadOnlyList<ColumnConstraint> all)
    {
        if (all.FirstOrDefault(constraint => constraint is not (DefaultConstraint or NotNullConstraint or CheckConstraint)) is { } other)
        {
            throw NotForDomains(other);
        }

        if (all.OfType<DefaultConstraint>().Count() > 1)
        {
            throw new DbException(SqlStates.SyntaxError, "multiple default expressions");
        }

        if (all.OfType<NotNullConstraint>().DistinctBy(constraint => constraint.IsNotNull).Count() > 1)
        {
            throw new DbException(SqlStates.SyntaxError, "conflicting NULL/NOT NULL constraints");
        }
    }

    private static DbException NotForDomains(SyntaxNode constraint)
    {
        string kind = constraint switch
        {
            UniqueConstraint or TableUnique => "unique",
            TableExclusion => "exclusion",
            PrimaryKeyConstraint or TablePrimaryKey or TableUsingIndex => "primary key",
            IdentityConstraint or GeneratedConstraint => "generation",
            _ => "foreign key",
        };
        return new DbException(SqlStates.SyntaxError, $"{kind} constraints not possible for domains", position: constraint.Position);
    }

    private static TypeRow WithDefault(DdlContext context, TypeRow row, SqlType values, Expr? value, string? text)
    {
        if (value is null or LiteralExpr { Value.IsNull: true })
        {
            return row with { DefaultText = null };
        }

        ColumnRules.CheckDefault(context, new ColumnDef(row.Name, values), value);
        return row with { DefaultText = context.Keep(text!) };
    }

    private static DomainCheck NewCheck(DdlContext context, TypeRow row, SqlType values, TableCheck check)
    {
        context.Binder().BindDomainCheck(check.Condition, new BoundLocal(values));
        string name = check.Name ?? $"{row.Name}_check";
        for (int i = 1; check.Name is null && row.Checks.Any(other => other.Check.Name == name); i++)
        {
            name = $"{row.Name}_check{i}";
        }

        return new DomainCheck(TypeDdl.NewIds(context, 1), new CheckDef(FreeName(row, name), context.Keep(check.Text), check.IsNotValid));
    }

    private static string FreeName(TypeRow row, string name) => row.Checks.Any(other => other.Check.Name == name)
        ? throw new DbException(SqlStates.DuplicateObject, $"constraint \"{name}\" for domain \"{row.Name}\" already exists")
        : name;

    private static DbException Missing(DomainType domain, string name) => new(SqlStates.UndefinedObject, $"constraint \"{name}\" of domain \"{domain.Name}\" does not exist");

    /// <summary>Casts every stored value to its column's type, while the domain is <paramref name="trial"/>; 23502, 23514. The caller writes the domain afterwards.</summary>
    /// <param name="trial">Has only the constraint in question; null when nothing is to be checked.</param>
    private static void CheckRows(DdlContext context, DomainType domain, TypeRow? trial)
    {
        if (trial is null)
        {
            return;
        }

        TypeDdl.LockTables(context, domain);
        TypeDdl.Put(context, trial);
        foreach ((TableDef table, ColumnDef column) in TypeDependents.Columns(context.Catalog, TypeDdl.Current(context, domain)))
        {
            try
            {
                CheckValues(context, table, column.Name, column.DeclaredType, CodeOwner.Of(domain));
            }
            catch (DbException broken) when (broken.DataTypeName is not null)
            {
                string what = broken.ConstraintName is null ? "null values" : "values that violate the new constraint";
                throw new DbException(broken.SqlState, $"column \"{column.Name}\" of table \"{table.Name}\" contains {what}", cause: broken)
                {
                    SchemaName = table.Schema,
                    TableName = table.Name,
                    ColumnName = column.Name,
                };
            }
        }
    }
}
