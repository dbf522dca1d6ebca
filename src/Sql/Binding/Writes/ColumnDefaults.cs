using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Binds the default values of columns.</summary>
internal static class ColumnDefaults
{
    public static BoundExpression[] OfTable(BindingContext context, TableDef table)
    {
        // Defaults that call stored functions are not cached. Each statement must record the calls, and inlining depends on the user.
        int called = context.Uses.StoredCalls;
        if (table.DefaultsIn(context.Catalog) is not { } defaults)
        {
            defaults = MakeDefaults(context, table);
            if (context.Uses.StoredCalls == called)
            {
                table.KeepDefaults(context.Catalog, defaults);
            }
        }

        return [.. defaults];
    }

    /// <summary>Binds the column's default, or else its domain's default, or else NULL. A generated column gets its value later.</summary>
    public static BoundExpression Bind(BindingContext context, ColumnDef column)
    {
        BindingContext stored = context.InStoredText();
        string? text = column.DefaultText ?? (column.Domain?.Definition as DomainType)?.Row.DefaultText;
        if (column.GeneratedText is not null)
        {
            return BoundConstant.NullOf(column.Type);
        }

        BoundExpression value = text is null
            ? BoundConstant.NullOf(column.Type)
            : StoredExpressionBinder.BindConstantExpression(
                stored, SqlParser.ParseExpression(text), column.Type, column.TypeModifier, column.Name);
        return DomainChecks.ConstrainStored(stored, value, column, 0);
    }

    private static BoundExpression[] MakeDefaults(BindingContext context, TableDef table)
    {
        var defaults = new BoundExpression[table.Columns.Count];
        for (int i = 0; i < defaults.Length; i++)
        {
            defaults[i] = Bind(context, table.Columns[i]);
        }

        return defaults;
    }
}
