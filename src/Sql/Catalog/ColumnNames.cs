using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Finds the columns that an expression names (last parts of names), for constraints.</summary>
internal static class ColumnNames
{
    public static HashSet<string> In(Expr expression) => All(expression).Select(column => column.Parts[^1]).ToHashSet(StringComparer.Ordinal);

    /// <summary>The text of an expression after a column has got another name.</summary>
    public static string Renamed(string text, string column, string newName) => WrittenNames.Exchange(
        text, All(SqlParser.ParseExpression(text)).Where(found => found.Parts[^1] == column), found => (found.Position, found.Parts.Count),
        (_, before, _) => before + Identifiers.Quote(newName));

    /// <summary>The text of an expression over one table, without that table's name before its columns.</summary>
    public static string Unqualified(string text) => WrittenNames.Exchange(
        text, All(SqlParser.ParseExpression(text)).Where(found => found.Parts.Count > 1), found => (found.Position, found.Parts.Count),
        (_, _, column) => column);

    private static IEnumerable<ColumnExpr> All(Expr? expression)
    {
        StackGuard.Check();
        return (expression is ColumnExpr column ? [column] : Enumerable.Empty<ColumnExpr>()).Concat(Children(expression).SelectMany(All));
    }

    private static IEnumerable<Expr> Children(Expr? expression) => expression switch
    {
        UnaryExpr unary => [unary.Operand],
        BinaryExpr binary => [binary.Left, binary.Right],
        AndExpr and => and.Terms,
        OrExpr or => or.Terms,
        NotExpr not => [not.Operand],
        CastExpr cast => [cast.Operand],
        CollateExpr collate => [collate.Operand],
        FunctionCallExpr call => call.Arguments,
        InListExpr list => [list.Operand, .. list.Items],
        BetweenExpr between => [between.Operand, between.Low, between.High],
        LikeExpr like => like.Escape is null ? [like.Operand, like.Pattern] : [like.Operand, like.Pattern, like.Escape],
        IsExpr test => [test.Operand],
        IsDistinctExpr distinct => [distinct.Left, distinct.Right],
        CaseExpr choice => [.. Present(choice.Operand), .. choice.Whens.SelectMany(when => new[] { when.When, when.Then }), .. Present(choice.Else)],
        RowExpr row => row.Items,
        ArrayExpr array => array.Items,
        SubscriptExpr subscript => [subscript.Operand, .. Present(subscript.Index), .. Present(subscript.Upper)],
        QuantifiedExpr quantified => [quantified.Left, .. Present(quantified.Array)],
        FieldExpr field => [field.Operand],
        _ => [],
    };

    private static IEnumerable<Expr> Present(Expr? expression) => expression is null ? [] : [expression];
}
