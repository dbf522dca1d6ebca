using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Derives PostgreSQL's names for output columns that have no alias.</summary>
internal static class OutputNames
{
    /// <summary>Returns the column name of an item of a select list.</summary>
    public static string OfItem(SelectItem item) => item.Alias ?? Of(item.Expr);

    /// <summary>Returns PostgreSQL's name for a column without an alias.</summary>
    public static string Of(Expr e) => Named(e) ?? "?column?";

    /// <summary>Returns PostgreSQL's name for the index column that holds an expression.</summary>
    public static string OfIndexKey(Expr expression) => Named(expression) ?? "expr";

    private static string? Named(Expr e)
    {
        StackGuard.Check();
        return e switch
        {
            ColumnExpr column => column.Parts[^1],
            FunctionCallExpr call => call.Name.Name,
            CastExpr cast =>
                OwnName(cast.Operand)
                    ?? (TypeNames.IsBuiltIn(cast.Type) ? TypeNames.Resolve(cast.Type).Type.Name.TrimStart('_') : cast.Type.Name.Name),
            CaseExpr choice => OwnName(choice.Else) ?? "case",
            ExistsExpr => "exists",
            ArrayExpr or ArrayQueryExpr => "array",
            RowExpr => "row",
            FieldExpr field => field.Name,
            SubscriptExpr subscript => Named(subscript.Operand),
            CollateExpr collate => Named(collate.Operand),
            SubqueryExpr { Query.Body: SelectBody { Items: [var item, ..] } } => item.Alias ?? Named(item.Expr),
            LiteralExpr literal when literal.Type == SqlType.Bool => "bool",
            _ => null,
        };
    }

    /// <summary>Returns the name that passes through casts and ELSE: that of a column or a function, but not of a type.</summary>
    private static string? OwnName(Expr? e)
    {
        StackGuard.Check();
        return e switch
        {
            null or LiteralExpr => null,
            CastExpr cast => OwnName(cast.Operand),
            CaseExpr choice => OwnName(choice.Else),
            _ => Named(e),
        };
    }
}
