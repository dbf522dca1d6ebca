using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.SystemViews;

/// <summary>
/// Prints a stored expression as PostgreSQL's catalogs show it: literals with their types, implicit casts written out, IN as ANY.
/// ORMs parse that form, and compare it with their models.
///
/// The syntax tree is printed, since the bound tree has its constants folded. The binder is asked for types only.
/// An expression with a part that has no printed form here is shown as it was written.
/// </summary>
internal sealed partial class ExpressionText
{
    private readonly CatalogSnapshot catalog;
    private readonly Binder binder;
    private BoundRange? range;
    private readonly EvaluationContext context;
    private readonly bool isPretty;
    private bool isWhole = true;

    private ExpressionText(CatalogSnapshot catalog, TableDef? table, EvaluationContext context, bool isPretty)
    {
        this.catalog = catalog;
        binder = new Binder(catalog, FunctionTable.BuiltIn, context);
        range = table is null ? null : Binder.TableSource(table).Range;
        this.context = context;
        this.isPretty = isPretty;
    }

    /// <summary>How tightly a printed part holds together. Pretty printing decides on parentheses by it.</summary>
    private enum Precedence
    {
        Quantified,
        Or,
        And,
        Operator,
        Sum,
        Product,
        Atom,
    }

    /// <summary>Prints one expression, or several that are separated by commas.</summary>
    /// <param name="text">With names as the session's search path needs them.</param>
    /// <param name="table">Whose columns the text names; null for none.</param>
    /// <param name="isPretty">Leaves out the parentheses that PostgreSQL's pretty printing leaves out.</param>
    /// <returns>Null when the text cannot be printed so.</returns>
    public static string? TryPrint(string text, TableDef? table, EvaluationContext context, bool isPretty = false) =>
        TryPrint(new ExpressionText(context.System().Catalog, table, context, isPretty), text);

    /// <summary>The same for the check of a domain over a type.</summary>
    public static string? TryPrintOfDomain(string text, SqlType values, EvaluationContext context, bool isPretty) =>
        TryPrint(new ExpressionText(context.System().Catalog, null, context, isPretty) { range = new BoundRange("", [new RangeColumn("value", values)]) }, text);

    private static string? TryPrint(ExpressionText printer, string text)
    {
        try
        {
            string? printed = SqlParser.ParseExpression($"ROW({text}\n)") is RowExpr list ? string.Join(", ", list.Items.Select(item => printer.Print(item).Text)) : null;
            return printer.isWhole ? printed : null;
        }
        catch (DbException error) when (error.SqlState[..2] is "42" or "22" or "0A" or "3F" or "54")
        {
            // The catalogs stay readable when an expression no longer binds.
            return null;
        }
    }

    /// <summary>The same, or the text as it is.</summary>
    public static string Print(string text, TableDef? table, EvaluationContext context, bool isPretty = false) => TryPrint(text, table, context, isPretty) ?? text;

    /// <summary>The condition in brackets. One that is in brackets as a whole stays, so that dump after dump adds none.</summary>
    public static string Bracketed(string condition)
    {
        try
        {
            return condition is ['(', .. var inner, ')'] && Parsing.SqlParser.ParseExpression(inner) is not null ? condition : $"({condition})";
        }
        catch (DbException)
        {
            // (a) AND (b)
            return $"({condition})";
        }
    }

    private Part Print(Expr e)
    {
        Execution.StackGuardEvaluator.Ensure();
        return e switch
        {
            LiteralExpr x => Literal(x),
            ColumnExpr when range is { Alias: "" } => new Part("VALUE"),
            ColumnExpr x => new Part(Deparser.Identifier(x.Parts[^1])),
            CastExpr x => Cast(x),
            FunctionCallExpr { IsStar: false, IsVariadic: false, ArgumentNames: null } x => Call(x),
            ArrayExpr { Items.Count: > 0 } x when !x.Items.Any(item => item is ArrayExpr) => ArrayOf(x.Items, TypeOf(x).Element!),
            UnaryExpr x => Group($"{x.Operator} {Operand(Print(x.Operand))}", Precedence.Operator),
            BinaryExpr x => Binary(x.Operator, x.Left, x.Right),
            LikeExpr { Kind: not LikeKind.SimilarTo, Escape: null } x => Binary((x.IsNegated ? "!~~" : "~~") + (x.Kind == LikeKind.ILike ? "*" : ""), x.Operand, x.Pattern),
            AndExpr x => Junction("AND", Precedence.And, x.Terms),
            OrExpr x => Junction("OR", Precedence.Or, x.Terms),
            NotExpr x => Group($"NOT {Operand(As(x.Operand, SqlType.Bool), Precedence.And)}", Precedence.And),
            IsExpr x => Group($"{Operand(Print(x.Operand))} IS {(x.IsNegated ? "NOT " : "")}{x.Test.ToString().ToUpperInvariant()}", Precedence.Operator),
            IsDistinctExpr { IsNegated: true } x => Print(new NotExpr(x with { IsNegated = false })),
            IsDistinctExpr x => Binary("=", x.Left, x.Right, "IS DISTINCT FROM"),
            BetweenExpr { IsSymmetric: false } x => Print(Bounds(x)),
            InListExpr { Items: [var only] } x => Binary(x.IsNegated ? "<>" : "=", x.Operand, only),
            InListExpr x => In(x),
            QuantifiedExpr { Array: { } array } x => Quantified(x, array),
            CaseExpr { Operand: null } x => Case(x),
            _ => Unprintable(),
        };
    }

    private Part Unprintable()
    {
        isWhole = false;
        return new Part("");
    }

    private SqlType TypeOf(Expr e) => binder.BindPart(e, range).Type;

    /// <summary>Without pretty printing, every operation stands in parentheses of its own.</summary>
    private Part Group(string text, Precedence precedence) => isPretty ? new Part(text, precedence) : new Part($"({text})");

    private static string Operand(Part part, Precedence least = Precedence.Atom) => part.Precedence < least ? $"({part.Text})" : part.Text;

    private Part Binary(string name, Expr left, Expr right, string? words = null)
    {
        (SqlType leftType, SqlType rightType) = OperandTypes(name, TypeOf(left), TypeOf(right));
        (Precedence own, Precedence leftLeast, Precedence rightLeast) = name switch
        {
            "+" or "-" => (Precedence.Sum, Precedence.Sum, Precedence.Product),
            "*" or "/" or "%" => (Precedence.Product, Precedence.Product, Precedence.Atom),
            _ => (Precedence.Operator, Precedence.Atom, Precedence.Atom),
        };
        return Group($"{Operand(As(left, leftType), leftLeast)} {words ?? name} {Operand(As(right, rightType), rightLeast)}", own);
    }

    /// <summary>The types that PostgreSQL's operator takes.</summary>
    private static (SqlType Left, SqlType Right) OperandTypes(string name, SqlType left, SqlType right)
    {
        // varchar has no operators of its own
        (left, right) = (left == SqlType.Varchar ? SqlType.Text : left, right == SqlType.Varchar ? SqlType.Text : right);
        SqlType known = left == SqlType.Unknown ? right : left;
        if ((left == SqlType.Unknown) != (right == SqlType.Unknown) && OperatorTable.TryResolve(name, known, known) is { } same && same.ArgumentTypes.All(type => type == known))
        {
            return (known, known);
        }

        if (OperatorTable.TryResolve(name, left, right) is not { } found)
        {
            return (left, right);
        }

        // PostgreSQL has operators for each pair of dates and timestamps, and for each pair of floats.
        bool isPair = (left.Category == 'D' && right.Category == 'D' && name != "-") || (left.Kind == DatumKind.Double && right.Kind == DatumKind.Double);
        return isPair ? (left, right) : (left == SqlType.Float4 ? left : found.ArgumentTypes[0], right == SqlType.Float4 ? right : found.ArgumentTypes[1]);
    }

    private Part Junction(string word, Precedence own, IReadOnlyList<Expr> terms)
    {
        // PostgreSQL's parser continues a chain that its first term has begun.
        IReadOnlyList<Expr>? begun = own == Precedence.And ? (terms[0] as AndExpr)?.Terms : (terms[0] as OrExpr)?.Terms;
        return begun is null
            ? Group(string.Join($" {word} ", terms.Select(term => Operand(As(term, SqlType.Bool), own))), own)
            : Junction(word, own, [.. begun, .. terms.Skip(1)]);
    }

    private static Expr Bounds(BetweenExpr x) => x.IsNegated
        ? new OrExpr([new BinaryExpr("<", x.Operand, x.Low), new BinaryExpr(">", x.Operand, x.High)])
        : new AndExpr([new BinaryExpr(">=", x.Operand, x.Low), new BinaryExpr("<=", x.Operand, x.High)]);

    private Part In(InListExpr x)
    {
        if (x.Items.Any(item => binder.BindPart(item, range) is not BoundConstant))
        {
            return Unprintable();
        }

        SqlType own = TypeOf(x.Operand), element = CastTable.CommonType([own, .. x.Items.Select(TypeOf)], "IN");
        (SqlType left, SqlType right) = OperandTypes("=", own, element);
        Part array = ArrayOf(x.Items, element);
        return Quantified(As(x.Operand, left), x.IsNegated ? "<> ALL" : "= ANY", ShowsCast(element, right) ? Converted(array, NameOf(right) + "[]") : array);
    }

    private Part Quantified(QuantifiedExpr x, Expr array)
    {
        (SqlType left, SqlType right) = OperandTypes(x.Operator, TypeOf(x.Left), TypeOf(array).Element ?? SqlType.Unknown);
        return Quantified(As(x.Left, left), $"{x.Operator} {(x.IsAll ? "ALL" : "ANY")}", As(array, SqlType.ArrayOf(right)));
    }

    private Part Quantified(Part left, string words, Part array) => Group($"{Operand(left)} {words} ({array.Text})", Precedence.Quantified);

    private Part Case(CaseExpr x)
    {
        SqlType type = TypeOf(x);
        IEnumerable<string> whens = x.Whens.Select(when => $"\n    WHEN {As(when.When, SqlType.Bool).Text} THEN {As(when.Then, type).Text}");
        return new Part($"\nCASE{string.Concat(whens)}\n    ELSE {(x.Else is null ? $"NULL::{NameOf(type)}" : As(x.Else, type).Text)}\nEND");
    }

    private readonly record struct Part(string Text, Precedence Precedence = Precedence.Atom);
}
