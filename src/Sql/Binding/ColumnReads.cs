using Picodata.Core;

namespace Picodata.Sql;

/// <summary>Finds the columns of a relation that a bound statement reads. Policies and constraints do not count.</summary>
internal sealed class ColumnReads
{
    private readonly RelationAccess access;
    private readonly HashSet<BoundExpression> inPolicy = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<int> numbers = [];
    private BoundRange? excluded;

    private ColumnReads(RelationAccess access) => this.access = access;

    /// <summary>Returns attribute numbers. 0 stands for the whole relation, where the columns are not known.</summary>
    public static IReadOnlyCollection<int> Of(BoundStatement statement, RelationAccess access)
    {
        if (access.Source is null)
        {
            return access.NotedColumns ?? [0];
        }

        var reads = new ColumnReads(access);
        if (access.Source is BoundTableSource { Policy: { } policy })
        {
            QueryWalker.VisitExpression(policy, node => reads.inPolicy.Add(node));
        }

        reads.Visit(statement);
        return reads.numbers;
    }

    /// <summary>Returns the attribute numbers of a range that an expression reads.</summary>
    public static HashSet<int> In(BoundExpression expression, BoundRange range)
    {
        HashSet<int> found = [];
        QueryWalker.VisitExpression(expression, node =>
        {
            if (node is BoundColumn column && column.Range == range)
            {
                found.Add(NumberOf(range, column.Column));
            }
        });
        return found;
    }

    private void Visit(BoundStatement statement)
    {
        StackGuard.Check();
        foreach (BoundStatement inner in statement.Ctes.Select(cte => cte.Query).OfType<BoundStatement>())
        {
            Visit(inner);
        }

        switch (statement)
        {
            case BoundQuery query:
                QueryWalker.Visit(query, Note);
                break;
            case BoundInsert insert:
                Visit(insert);
                break;
            case BoundUpdate update:
                Visit(update.Target, update.From, update.Checks, update.Returning);
                Visit([update.Where, .. update.Assignments.Select(assignment => assignment.Value)]);
                break;
            case BoundDelete delete:
                Visit(delete.Target, delete.Using, [], delete.Returning);
                Visit([delete.Where]);
                break;
            case BoundMerge merge:
                Visit(merge.Target, merge.From, merge.Clauses.SelectMany(clause => clause.Checks), null);
                Visit(merge.Clauses.SelectMany(clause => clause.Assignments.Select(one => one.Value).Append(clause.Condition)));
                break;
            default:
                numbers.Add(0);
                break;
        }
    }

    private void Visit(BoundInsert insert)
    {
        if (insert.Source is { } source)
        {
            Visit(source);
        }

        Visit(insert.Target, null, insert.Checks, insert.Returning);
        Visit([.. insert.Values ?? [], .. insert.Rows?.SelectMany(row => row) ?? []]);
        if (insert.Conflict is not { Action: ConflictAction.Update } conflict)
        {
            return;
        }

        if (insert.Target == access.Source)
        {
            excluded = conflict.Excluded;
            numbers.UnionWith(conflict.Arbiter!.Parts.Select(part => NumberOf(insert.Target.Range, part.Ordinal)));
        }

        Visit([conflict.Where, .. conflict.Assignments.Select(assignment => assignment.Value)]);
    }

    /// <summary>The checks of a table may read other relations, with the rights of the user.</summary>
    private void Visit(BoundTableSource target, BoundSource? joined, IEnumerable<BoundCheck> checks, IEnumerable<BoundTarget>? returning)
    {
        foreach (BoundSource source in new[] { target, target.ViewRows, joined }.OfType<BoundSource>())
        {
            QueryWalker.VisitSource(source, Note);
        }

        Visit(returning?.Select(output => output.Expression) ?? []);
        Visit(target == access.Source ? [] : checks.Select(check => check.Condition));
    }

    private void Visit(IEnumerable<BoundExpression?> expressions)
    {
        foreach (BoundExpression expression in expressions.OfType<BoundExpression>())
        {
            QueryWalker.VisitExpression(expression, Note);
        }
    }

    private void Note(BoundExpression node)
    {
        if (node is BoundColumn column && (column.Range == access.Source!.Range || column.Range == excluded) && !inPolicy.Contains(node))
        {
            numbers.Add(NumberOf(column.Range, column.Column));
        }
    }

    private static int NumberOf(BoundRange range, int ordinal) => range.Columns[ordinal].ColumnNumber;
}
