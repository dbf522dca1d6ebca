using Picodata.Core;
using Picodata.Sql.Parsing;
using static Picodata.Sql.Deparsing.ExpressionText;
using static Picodata.Sql.Parsing.Identifiers;

namespace Picodata.Sql.Deparsing;

// INSERT, UPDATE and DELETE of tables, in the bodies of functions.
internal sealed partial class QueryText
{
    /// <summary>A statement of a function's body. The result has the marks of <see cref="TextLayout"/>.</summary>
    public string OfBody(Statement statement, BoundStatement bound) => Print(statement, bound, new Outputs(AreNamed: false));

    private static FromItem Written(ObjectName name, string? alias, BoundTableSource target) =>
        RelationItem(new NamedSource(name), alias, new Read(target.Table, name.IsOnly), target.Range);

    private static SqlType TypeOf(FromItem target, Identifier column) =>
        column.Part is null && target.Relation!.FindColumn(column.Name) is >= 0 and var ordinal ? target.Relation.Columns[ordinal].Type : throw Unprintable();

    private string Print(Statement statement, BoundStatement? bound, Outputs outputs) => (statement, bound) switch
    {
        ({ OptionClause.Count: > 0 }, _) => throw Unprintable(),
        (QueryStatement query, _) => Print(query.Query, outputs),
        (InsertStatement insert, BoundInsert one) => Insert(insert, one, outputs),
        (UpdateStatement { IndexedBy: null, CurrentOf: null } update, BoundUpdate one) =>
            Change("UPDATE", Written(update.Table, update.Alias, one.Target), update.From, update.With, (target, others) =>
                $" SET {Assignments(update.Set, target)}{From(" FROM ", others)}{Where(update.Where)}{Returning(update.Returning, outputs)}"),
        (DeleteStatement { IndexedBy: null, CurrentOf: null } delete, BoundDelete one) =>
            Change("DELETE FROM", Written(delete.Table, delete.Alias, one.Target), delete.Using, delete.With, (_, others) =>
                From(" USING ", others) + Where(delete.Where) + Returning(delete.Returning, outputs)),
        _ => throw Unprintable(),
    };

    private string Change(string verb, FromItem target, IReadOnlyList<TableSource> sources, WithClause? with, Func<FromItem, IEnumerable<FromItem>, string> rest) =>
        Within([target, .. sources.Select(ItemOf)], with, level => Head(verb, target) + rest(target, level.Roots.Skip(1)));

    /// <summary>A target cannot have a list of names for its columns.</summary>
    private string Head(string verb, FromItem target)
    {
        layout.Indent += TextLayout.Step;
        return IsRenamed(target) ? throw Unprintable() : $"{layout.Lead}{verb} {RelationName(target)}{AliasOf(target, target.Relation!.Name, " AS ")}";
    }

    private string Insert(InsertStatement insert, BoundInsert bound, Outputs outputs)
    {
        FromItem target = Written(insert.Table, insert.Alias, bound.Target);
        FromItem[] excluded = bound.Conflict?.Excluded is { } range ? [RelationItem(target.Source, range.Alias, new Read(bound.Target.Table), range)] : [];
        return Within([target, .. excluded], insert.With, level =>
            $"{Head("INSERT INTO", target)} {NewRows(insert, target)}{(insert.OnConflict is { } conflict ? Conflict(conflict, level) : "")}{Returning(insert.Returning, outputs)}");
    }

    private string NewRows(InsertStatement insert, FromItem target)
    {
        if (insert.Source is not { } source)
        {
            return "DEFAULT VALUES";
        }

        ValuesBody? values = IsBare(source) ? source.Body as ValuesBody : null;
        int width = values?.Rows.Max(row => row.Count) ?? notes.Queries[source].ResultColumns.Count;
        IReadOnlyList<Identifier> columns = insert.Columns.Count > 0 ? insert.Columns : [.. target.Columns.Take(width).Select(column => new Identifier(column.OwnName, 0))];
        SqlType[] types = [.. columns.Select(column => TypeOf(target, column))];
        return $"({Names(columns)}) " + insert.OverridingSystem switch { true => "OVERRIDING SYSTEM VALUE ", false => "OVERRIDING USER VALUE ", null => "" } + values switch
        {
            null => Print(source, new Outputs(AreNamed: false, Types: [.. types.Select(_ => SqlType.Unknown)])),
            { Rows: [var row] } => $"{layout.Clause("VALUES (", 2)}{string.Join(", ", row.Select((value, i) => Expressions.Assigned(value, types[i]).Text))})",
            _ => Rows(values, types),
        };
    }

    private string Conflict(ConflictClause conflict, Level level)
    {
        level.HasBareColumns = true;
        string arbiter = conflict.Constraint is { } constraint ? $" ON CONSTRAINT {Quote(constraint)}"
            : conflict.Target.Count == 0 ? ""
            : $"({string.Join(", ", conflict.Target.Select(Key))}){Where(conflict.TargetWhere)}";
        level.HasBareColumns = false;
        return " ON CONFLICT" + arbiter + conflict.Action switch
        {
            Parsing.ConflictAction.Nothing => " DO NOTHING",
            Parsing.ConflictAction.Update => $" DO UPDATE SET {Assignments(conflict.Set, level.Roots[0])}{Where(conflict.Where)}",
            _ => throw Unprintable(),
        };

        string Key(Expr key) => key is ColumnExpr { Parts: [var name] } ? Quote(name)
            : Expressions.Output(key, SqlType.Text) is var part && key is FunctionCallExpr ? part.Text : $"({part.Text})";
    }

    private string Assignments(IReadOnlyList<Assignment> set, FromItem target) => string.Join(", ", set.SelectMany(assignment => assignment switch
    {
        { IsMultiple: true, Value: SubqueryExpr row } when assignment.Columns.All(column => column.Part is null) => [$"({Names(assignment.Columns)}) = ({OfSubquery(row.Query)})"],
        _ => assignment.Columns.Zip(
            assignment is { IsMultiple: true, Value: RowExpr list } ? list.Items : [assignment.Value],
            (column, value) => $"{Quote(column.Name)} = {Expressions.Assigned(value, TypeOf(target, column)).Text}"),
    }));

    private string Returning(IReadOnlyList<SelectItem> items, Outputs outputs) => items.Count == 0 ? "" : layout.Clause(" RETURNING", 1) + List(Targets(items, outputs), outputs);
}
