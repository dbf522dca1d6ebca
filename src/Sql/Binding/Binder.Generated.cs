using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// Generated columns: a write gives them NULL, and WriteTarget computes them from the finished row.
public sealed partial class Binder
{
    /// <summary>The statement is a part of ALTER TABLE: constraints that are NOT VALID are not asked of the rows.</summary>
    internal bool RewritesRows { get; set; }

    /// <summary>The values of a table's generated columns over its range; 42P17 or 0A000 for one that depends on more than the row.</summary>
    internal BoundCheck[] BindGenerated(TableDef table, BoundRange range) =>
    [
        .. table.Columns.Where(column => column.GeneratedText is not null)
            .Select(column => new BoundCheck(column.Name, BindGenerated(table, range, column)) { Kind = CheckKind.Generated }),
        .. BindKeyFields(table, range),
    ];

    internal BoundExpression BindGenerated(TableDef table, BoundRange range, ColumnDef column)
    {
        using KeptText kept = InKeptText();
        var scope = new Scope(null);
        scope.Add(OwnNames(table, range), 0);
        BoundExpression value = BindExpression(SqlParser.ParseExpression(column.GeneratedText!), new ExpressionFrame(scope, "column generation expressions"));
        value = CoerceAssignment(value, column, 0);
        ExpressionRewriter.Visit(value, node => node switch
        {
            BoundSubquery => throw Error(SqlStates.FeatureNotSupported, "cannot use subquery in column generation expression", 0),
            BoundColumn used when table.Columns[used.Column].GeneratedText is not null =>
                throw Error(SqlStates.InvalidObjectDefinition, $"cannot use generated column \"{used.Name}\" in column generation expression", 0),
            BoundCall { Function.IsImmutable: false } or BoundCast { Cast.Volatility: not Volatility.Immutable } =>
                throw Error(SqlStates.InvalidObjectDefinition, $"generation expression of column \"{column.Name}\" is not immutable", 0),
            _ => true,
        });
        return value;
    }

    /// <summary>A table's range as its own definitions name it, whatever aliases the statement or a view gave.</summary>
    private static BoundRange OwnNames(TableDef table, BoundRange range) =>
        range.Alias == table.Name && range.Columns.Select(column => column.Name).SequenceEqual(table.Columns.Select(column => column.Name))
            ? range
            : new BoundRange(table.Name, RangeColumns(table)) { StandsFor = [.. table.Columns.Select((_, i) => range.ValueOf(i))] };

    /// <summary>Checks that SET leaves alone what is GENERATED ALWAYS, and adds the generated columns to it.</summary>
    private List<BoundAssignment> BindSet(WrittenRelation written, IReadOnlyList<Assignment> set, Scope scope)
    {
        TableDef table = written.Source.Table;
        set = TableAssignments(written, WithoutQualifiers(set, written.Range));
        scope.Written = written.Source.Range;
        List<BoundAssignment> result = BindAssignments(set, table, scope);
        written.Needs(AccessCommand.Update, [.. result.Select(assignment => assignment.Ordinal)]);
        if (FilledColumn is not null)
        {
            return result;
        }

        foreach (Assignment assignment in set)
        {
            for (int i = 0; i < assignment.Columns.Count; i++)
            {
                Identifier name = assignment.Columns[i];
                Expr value = assignment is { IsMultiple: true, Value: RowExpr row } ? row.Items[i] : assignment.Value;
                if (value is not DefaultExpr && table.Columns[TargetColumn(table, name)] is { Identity: IdentityKind.Always } or { GeneratedText: not null })
                {
                    throw Error(SqlStates.GeneratedAlways, $"column \"{name}\" can only be updated to DEFAULT", name.Position);
                }
            }
        }

        foreach (ColumnDef column in table.Columns.Where(column => column.GeneratedText is not null && result.TrueForAll(one => one.Ordinal != column.Ordinal)))
        {
            result.Add(new BoundAssignment(column.Ordinal, BoundConstant.NullOf(column.Type)));
        }

        IEnumerable<ColumnDef> keyFields = table.ComputedIndexes.SelectMany(index => index.Parts).Select(part => table.Columns[part.Ordinal]).Where(column => column.IsKeyField);
        result.AddRange(keyFields.Select(field => new BoundAssignment(field.Ordinal, BoundConstant.NullOf(field.Type))));
        return result;
    }
}
