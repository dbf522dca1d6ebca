using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Deparsing;

/// <summary>
/// Prints a stored expression as PostgreSQL's catalogs show it: literals with their types, implicit casts written out, IN as ANY.
/// ORMs parse that form, and compare it with their models.
///
/// The syntax tree is printed, since the bound tree has its constants folded. The binder's notes tell types and columns.
/// An expression with a part that has no printed form here is shown as it was written.
/// </summary>
/// <param name="queries">Prints subqueries, and knows the names of columns.</param>
/// <param name="bound">The catalog that the text was bound by.</param>
/// <param name="context">Of the session that reads.</param>
internal sealed partial class ExpressionText(QueryText queries, CatalogSnapshot bound, BindingNotes notes, EvaluationContext context, TextLayout layout)
{
    /// <summary>BETWEEN and IN print their operand several times, so nested ones could fill the memory.</summary>
    private const int MostCharacters = 1 << 26;

    private readonly CatalogSnapshot catalog = context.Feature<ISessionCatalog>().Catalog;
    private long characters;

    /// <summary>How tightly a printed part holds together. Pretty printing decides on parentheses by it.</summary>
    internal enum Precedence
    {
        Loose,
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
        TryPrint(text, table is null ? null : Binder.TableSource(table).Range, context, new TextLayout(isPretty), SqlType.Unknown);

    /// <summary>The same for the check of a domain over a type.</summary>
    public static string? TryPrintOfDomain(string text, SqlType values, EvaluationContext context, bool isPretty) =>
        TryPrint(text, new BoundRange("", [new RangeColumn("value", values)]), context, new TextLayout(isPretty), SqlType.Unknown);

    /// <summary>The same, or the text as it is.</summary>
    public static string Print(string text, TableDef? table, EvaluationContext context, bool isPretty = false) => TryPrint(text, table, context, isPretty) ?? text;

    /// <summary>A key of an index, without the COLLATE that is shown behind it.</summary>
    public static string PrintKey(string text, TableDef table, EvaluationContext context, bool isPretty) =>
        TryPrint(text, Binder.TableSource(table).Range, context, new TextLayout(isPretty), SqlType.Unknown, isKey: true) ?? text;

    /// <summary>The default of a function's parameter, on one line.</summary>
    public static string PrintDefault(string text, SqlType type, EvaluationContext context) => TryPrint(text, null, context, new TextLayout(isPretty: false, hasLines: false), type) ?? text;

    /// <summary>Null when a text no longer binds, or has a part without a printed form: the catalogs stay readable.</summary>
    public static string? Try(Func<string?> print)
    {
        try
        {
            return print();
        }
        catch (DbException error) when (error.SqlState[..2] is "42" or "22" or "0A" or "3F" or "54" or "55")
        {
            return null;
        }
    }

    /// <summary>Ends the printing; <see cref="Try"/> catches it.</summary>
    public static DbException Unprintable() => new(SqlStates.FeatureNotSupported, "this has no form in PostgreSQL's definitions");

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

    private static string? TryPrint(string text, BoundRange? range, EvaluationContext context, TextLayout layout, SqlType type, bool isKey = false) => Try(() =>
    {
        if (SqlParser.ParseExpression($"ROW({text}\n)") is not RowExpr list)
        {
            return null;
        }

        var notes = new BindingNotes();
        CatalogSnapshot catalog = context.Feature<ISessionCatalog>().Catalog;
        new Binder(catalog, FunctionTable.BuiltIn, context, null, new BindOptions { Notes = notes }).BindPart(list, range);
        var printer = new QueryText(catalog, notes, context, layout);
        printer.OpenTable(range);
        return layout.Finish(string.Join(", ", list.Items.Select(item => printer.Expressions.Assigned(isKey && item is CollateExpr key ? key.Operand : item, type).Text)));
    });

    private static string Operand(Part part, Precedence least = Precedence.Atom) => part.Precedence < least ? $"({part.Text})" : part.Text;

    private static string Joined(IEnumerable<Part> parts) => string.Join(", ", parts.Select(part => part.Text));

    private Part Print(Expr e)
    {
        StackGuard.Check();
        RunningStatement.ThrowIfCancelled();
        Part part = PrintNode(e);
        return (characters += part.Text.Length) <= MostCharacters ? part : throw Unprintable();
    }

    private Part PrintNode(Expr e) => e switch
    {
        LiteralExpr x => Literal(x),
        ColumnExpr or ParameterExpr or StarExpr => Named(e),
        CastExpr x => Cast(x),
        CollateExpr x => Collated(Print(x.Operand), x),
        FunctionCallExpr x => Call(x),
        ArrayExpr x => ArrayOf(x.Items, TypeOf(x)),
        RowExpr x => Row(x, null),
        SubscriptExpr x => Subscript(x),
        FieldExpr x => Field(x.Operand, x.Name),
        UnaryExpr or BinaryExpr when notes.Operators.ContainsKey(e) => UsersOperator((OperatorExpr)e),
        UnaryExpr x => Group($"{x.Operator} {Operand(AsArgument(x.Operand, OperatorTable.ResolvePrefix(x.Operator, TypeOf(x.Operand)).ArgumentTypes[0]))}", Precedence.Operator),
        BinaryExpr x => Binary(x.Operator, x.Left, x.Right),
        LikeExpr x => Like(x),
        AndExpr x => Junction(Precedence.And, x.Terms),
        OrExpr x => Junction(Precedence.Or, x.Terms),
        NotExpr x => Not(Assigned(x.Operand, SqlType.Bool)),
        IsExpr x => Is(x),
        IsDistinctExpr x => x.IsNegated ? Not(Distinct(x.Left, x.Right)) : Distinct(x.Left, x.Right),
        BetweenExpr x => Between(x),
        InListExpr x => In(x),
        QuantifiedExpr { Array: { } array } x => Quantified(x, array),
        QuantifiedExpr x => Compared(x.Left, SymbolOf(x), x.IsAll, x.Query!),
        InQueryExpr x => x.IsNegated ? Not(Compared(x.Operand, "=", false, x.Query)) : Compared(x.Operand, "=", false, x.Query),
        ExistsExpr x => new Part($"(EXISTS ({queries.OfSubquery(x.Query)}))", Enclosed),
        SubqueryExpr x => new Part($"({queries.OfSubquery(x.Query)})", Enclosed),
        ArrayQueryExpr x => new Part($"ARRAY({queries.OfSubquery(x.Query)})", Enclosed),
        CaseExpr x => Case(x),
        DefaultExpr => new Part("DEFAULT"),
        _ => throw Unprintable(),
    };

    /// <summary>Of a subquery, which has its own parentheses. Pretty printing gives it another pair where it gives one to a comparison.</summary>
    private Precedence Enclosed => layout.IsPretty ? Precedence.Operator : Precedence.Atom;

    /// <summary>Without pretty printing, every operation stands in parentheses of its own.</summary>
    private Part Group(string text, Precedence precedence) => layout.IsPretty ? new Part(text, precedence) : new Part($"({text})");

    private Part Case(CaseExpr x)
    {
        SqlType type = CommonType(x.Whens.Select(when => when.Then).Concat(x.Else is null ? [] : [x.Else]), hasOthers: x.Else is null);
        string head = layout.Line("CASE");
        layout.Indent += TextLayout.HalfStep;
        string operand = x.Operand is null ? "" : " " + Output(x.Operand, SqlType.Text).Text;
        string whens = string.Concat(x.Whens.Select(when => $"{layout.LineOrBlank("WHEN ")}{Assigned(when.When, TestedAs(when.When)).Text} THEN {As(when.Then, type).Text}"));
        string otherwise = layout.LineOrBlank("ELSE ") + (x.Else is null ? $"NULL::{NameOf(type)}" : As(x.Else, type).Text);
        layout.Indent -= TextLayout.HalfStep;
        return new Part(head + operand + whens + otherwise + layout.LineOrBlank("END"));

        SqlType TestedAs(Expr when) => x.Operand is null ? SqlType.Bool : OperandTypes("=", DomainType.BaseOf(CommonType([x.Operand])), TypeOf(when)).Right;
    }

    /// <summary>A printed expression, with the marks of <see cref="TextLayout"/>.</summary>
    internal readonly record struct Part(string Text, Precedence Precedence = Precedence.Atom)
    {
        /// <summary>The name of the column that it is; else null.</summary>
        public string? Column { get; init; }

        /// <summary>For a constant the same with its type, also where that is left out; else null.</summary>
        public string? Typed { get; init; }

        /// <summary>PostgreSQL has it as a call of a function, as most casts between numbers.</summary>
        public bool IsCall { get; init; }
    }
}
