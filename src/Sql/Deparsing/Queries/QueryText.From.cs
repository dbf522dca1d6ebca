using Picodata.Core;
using Picodata.Sql.Parsing;
using static Picodata.Sql.Parsing.Identifiers;

namespace Picodata.Sql.Deparsing;

// The text of FROM.
internal sealed partial class QueryText
{
    private static bool IsRenamed(FromItem item) => item.Columns.Any(column => column.Name != column.OwnName);

    private static string ColumnList(FromItem item) =>
        item.Columns.Count == 0 ? "" : $"({string.Join(", ", item.Columns.Where(column => !column.IsHidden).Select(column => Quote(column.Name!)))})";

    private string From(string word, IEnumerable<FromItem> roots) => layout.Sources(roots.Select(Source)) is { Length: > 0 } list ? layout.Clause(word, 2) + list : "";

    private string Source(FromItem item)
    {
        StackGuard.Check();
        string columns = IsRenamed(item) || (item is { Relation: null, Sides: null } && item.Source.ColumnAliases.Count > 0) ? ColumnList(item) : "";
        return item switch
        {
            { Relation: { } relation } => RelationName(item) + AliasOf(item, relation.Name, " ", columns),
            { Source: NamedSource common } => Quote(common.Name.Name) + AliasOf(item, common.Name.Name, " ", columns),
            { Source: QuerySource inner } => $"{(inner.IsLateral ? "LATERAL " : "")}({Print(inner.Query, new Outputs(AreNamed: true))}) {Quote(item.Name!)}{columns}",
            { Source: JoinSource join } => item.Alias is not null ? $"({Join(item, join)}) {Quote(item.Name!)}{columns}" : layout.IsPretty ? Join(item, join) : $"({Join(item, join)})",
            { Source: RowsFromSource rows } => Functions(item, rows.Calls, rows.WithOrdinality),
            _ => Functions(item, [(FunctionSource)item.Source], ((FunctionSource)item.Source).WithOrdinality),
        };
    }

    private static string AliasOf(FromItem item, string ownName, string before, string columns = "") =>
        item.Alias is null && item.Name == ownName && columns.Length == 0 ? "" : before + Quote(item.Name!) + columns;

    /// <summary>With its schema where the path does not lead to it, or a common table has its name.</summary>
    private string RelationName(FromItem item)
    {
        Relation relation = item.Relation!;
        bool isHidden = levels.Exists(level => level.With?.Tables.Any(table => table.Name == relation.Name) == true);
        return (item.IsOnly ? "ONLY " : "") + (isHidden ? Qualify(relation.Schema, relation.Name) : catalog.Written(relation));
    }

    private string Join(FromItem item, JoinSource join)
    {
        (FromItem left, FromItem right) = item.Sides!.Value;
        item.IsOpen = true;
        string condition = item.Using.Count > 0
            ? $" USING ({string.Join(", ", item.Columns.Take(item.Using.Count).Select(column => Quote(column.Name!)))}){(join.UsingAlias is { } alias ? $" AS {Quote(alias)}" : "")}"
            : join.On is not null ? $" ON {(layout.IsPretty ? "" : "(")}{Expressions.Assigned(join.On, Core.SqlType.Bool).Text}{(layout.IsPretty ? "" : ")")}"
            : join.Kind is Parsing.JoinKind.Inner or Parsing.JoinKind.Cross ? "" : " ON TRUE";
        string words = condition.Length == 0 ? " CROSS JOIN " : join.Kind is Parsing.JoinKind.Inner or Parsing.JoinKind.Cross ? " JOIN " : $" {join.Kind.ToString().ToUpperInvariant()} JOIN ";
        string text = Source(left) + layout.Clause(words, TextLayout.HalfStep) + (layout.IsPretty && right is { Sides: not null, Alias: null } ? $"({Source(right)})" : Source(right));
        item.IsOpen = false;
        return text + condition;
    }

    private string Functions(FromItem item, IReadOnlyList<FunctionSource> calls, bool withOrdinality)
    {
        string lateral = calls.Any(call => ReadsOwnColumns(call.Call)) ? "LATERAL " : "";
        string name = $"{(withOrdinality ? " WITH ORDINALITY" : "")} {Quote(item.Name!)}";
        if (calls is [{ Definitions.Count: > 0 } defined] && !withOrdinality)
        {
            return lateral + Expressions.FromCall(defined.Call) + name + Definitions(defined, item.Columns.Select(column => column.Name!));
        }

        IReadOnlyList<Expr>?[] arrays = [.. calls.Select(call =>
            call is { Definitions.Count: 0, Call: FunctionCallExpr { Name: { Schema: null or "pg_catalog", Name: "unnest" } } unnest } ? unnest.Arguments : null)];
        string text = !arrays.Contains(null) && arrays.Sum(list => list!.Count) > 1 ? $"UNNEST({string.Join(", ", arrays.SelectMany(list => list!).Select(Array))})"
            : calls is [{ Definitions.Count: 0 } only] ? Expressions.FromCall(only.Call)
            : $"ROWS FROM({string.Join(", ", calls.SelectMany((call, i) => arrays[i]?.Select(array => $"unnest({Array(array)})") ?? [InRowsFrom(call)]))})";
        return lateral + text + name + ColumnList(item);

        string Array(Expr array) => Expressions.Output(array, Core.SqlType.Unknown).Text;

        string InRowsFrom(FunctionSource call) =>
            Expressions.FromCall(call.Call) + (call.Definitions.Count == 0 ? "" : " AS " + Definitions(call, call.Definitions.Select(column => column.Name.Name)));
    }

    private string Definitions(FunctionSource call, IEnumerable<string> names) =>
        $"({string.Join(", ", names.Zip(call.Definitions, (name, column) => $"{Quote(name)} {Expressions.NameOf(column.Type)}"))})";
}
