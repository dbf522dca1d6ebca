using Picodata.Core;
using Picodata.Sql.Functions;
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
        return NumbersRows(column) ? AsRowId(value) : DomainChecks.ConstrainStored(stored, value, column, 0);
    }

    /// <summary>True for the hidden row id of a table that was created without a primary key.</summary>
    public static bool NumbersRows(ColumnDef column) => column is { IsHidden: true, IsKeyField: false, DefaultText: not null };

    /// <summary>Whoever may write the row may number it, so this <c>nextval</c> asks for no privilege.</summary>
    private static BoundExpression AsRowId(BoundExpression nextValue) => ExpressionRewriter.Rewrite(
        nextValue, node => node is not BoundCall { Function: { Name: "nextval", Definition.StoredCall: null } next } call
            ? null
            : call with { Function = WithoutPrivilege(next) });

    private static ResolvedFunction WithoutPrivilege(ResolvedFunction next) => new()
    {
        Definition = next.Definition,
        ArgumentTypes = next.ArgumentTypes,
        ResultType = next.ResultType,
        Body = (sequence, context) => SessionFunctions.Sequences(context).NextRowId((uint)sequence[0].AsInt) is { } id
            ? Datum.Int(id)
            : next.Body!(sequence, context),
    };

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
