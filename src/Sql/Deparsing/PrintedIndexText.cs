using Picodata.Sql.Functions;

namespace Picodata.Sql.Deparsing;

/// <summary>The text of an index, with its expressions printed for a session.</summary>
internal sealed class PrintedIndexText : IndexText
{
    private readonly TableDef table;
    private readonly EvaluationContext reader;
    private readonly bool isPretty;

    private PrintedIndexText(TableDef table, TableIndex index, EvaluationContext reader, bool isPretty)
        : base(table, index) => (this.table, this.reader, this.isPretty) = (table, reader, isPretty);

    /// <param name="reader">Null for the expressions as they are stored.</param>
    /// <param name="isPretty">With few parentheses, as psql asks for them.</param>
    public static IndexText For(TableDef table, TableIndex index, EvaluationContext? reader, bool isPretty = false) =>
        reader is null ? new IndexText(table, index) : new PrintedIndexText(table, index, reader, isPretty);

    protected override string PrintKey(string text) => ExpressionText.PrintKey(Shown(text), table, reader, isPretty);

    protected override string PrintPredicate(string text) => ExpressionText.Print(Shown(text), table, reader, isPretty);

    private string Shown(string text) => reader.Feature<ISessionCatalog>().Catalog.Shown(text);
}
