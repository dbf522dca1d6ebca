using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Deparsing;

// Columns and parameters, rows, their fields, and subscripts.
internal sealed partial class ExpressionText
{
    /// <summary>What a star in a list stands for.</summary>
    public IEnumerable<(Part Part, string Name)> Spread(Expr star) => (notes.Stars.GetValueOrDefault(star) ?? throw Unprintable())
        .Select(target => (star is FieldStarExpr fields ? Field(fields.Operand, target.Column.Name) : queries.Column(target.Expression), target.Column.Name));

    private Part Named(Expr e) => (e, notes.Values.GetValueOrDefault(e)) switch
    {
        (_, null) => throw Unprintable(),
        (_, BoundParameter parameter) when queries.Function is not null => new Part(queries.Parameter(parameter.Index)),
        (ColumnExpr name, BoundField { Record: BoundParameter parameter }) => new Part($"({queries.Parameter(parameter.Index)}).{Identifiers.Quote(name.Parts[^1])}"),
        (ColumnExpr name, BoundRow { Names: not null } row) => new Part(queries.WholeRow(name.Parts[^1], row).Text),
        (StarExpr star, BoundRow { Names: not null } row) => new Part(queries.WholeRow(star.Qualifier[^1], row).Text),
        (_, BoundColumn { Range.Alias: "" }) when queries.IsInTable => new Part("VALUE"),
        (ColumnExpr { Parts: [.., "tableoid" or "ctid" or "xmin" or "xmax"] } name, not BoundColumn) => queries.SystemColumn(name),
        (_, var value) => queries.Column(value),
    };

    /// <param name="type">Gives the fields their types; null for a record.</param>
    private Part Row(RowExpr row, CompositeType? type)
    {
        var fields = new List<Part>();
        foreach (Expr item in row.Items)
        {
            fields.AddRange(item is StarExpr or FieldStarExpr ? Spread(item).Select(field => field.Part)
                : type?.Fields[fields.Count] is { } wanted ? [Item(item, wanted.DeclaredType, wanted.Domain is null ? wanted.TypeModifier : -1)]
                : [Output(item, SqlType.Unknown)]);
        }

        return new Part($"ROW({Joined(fields)})");
    }

    private Part Field(Expr record, string name)
    {
        if (record is ColumnExpr or StarExpr && notes.Values.GetValueOrDefault(record) is BoundRow { Names: { } names } row)
        {
            return queries.Column(row.Fields[names.Index().First(field => field.Item == name).Index]);
        }

        string text = Print(record).Text;
        return new Part($"{(record is FieldExpr or SubscriptExpr && !IsColumn(record) ? text : $"({text})")}.{Identifiers.Quote(name)}");
    }

    private bool IsColumn(Expr e) => e is ColumnExpr or FieldExpr && notes.Values.GetValueOrDefault(e) is BoundColumn;

    private Part Subscript(SubscriptExpr last)
    {
        List<SubscriptExpr> chain = SubscriptBinder.ChainOf(last);
        Expr operand = chain[0].Operand;
        SqlType type = TypeOf(operand), index = type == SqlType.Jsonb ? SqlType.Text : SqlType.Int4;
        if (type == SqlType.Json)
        {
            throw Unprintable();
        }

        // beside a slice, [2] means [1:2]
        bool hasSlice = chain.Exists(step => step.IsSlice);
        string text = Print(operand).Text;
        return new Part((IsColumn(operand) || operand is FieldExpr ? text : $"({text})")
            + string.Concat(chain.Select(step => step.IsSlice ? $"[{End(step.Index)}:{End(step.Upper)}]" : $"[{(hasSlice ? "1:" : "")}{End(step.Index)}]")));

        string End(Expr? end) => end is null ? "" : Assigned(end, index).Text;
    }
}
