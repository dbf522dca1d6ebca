using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Storage;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds FOR UPDATE and FOR SHARE.</summary>
internal static class LockingBinder
{
    public static IReadOnlyList<BoundTableSource> Bind(
        BindingContext context, IReadOnlyList<LockingClause> clauses, BoundSource? from, bool isGrouped)
    {
        if (clauses.Count == 0)
        {
            return [];
        }

        if (isGrouped)
        {
            throw Error(
                SqlStates.FeatureNotSupported, "FOR UPDATE is not allowed with DISTINCT, GROUP BY or aggregate functions",
                clauses[0].Position);
        }

        var leaves = new List<(BoundLeaf Leaf, bool MayBeNull)>();
        CollectLockable(from, false, leaves);
        var locked = new List<BoundTableSource>();
        foreach (LockingClause clause in clauses)
        {
            foreach (Identifier name in clause.Tables)
            {
                int found = leaves.FindIndex(leaf => leaf.Leaf.Range.Alias == name.Name);
                if (found < 0)
                {
                    throw Error(
                        SqlStates.UndefinedTable, $"relation \"{name}\" in FOR UPDATE clause not found in FROM clause", name.Position);
                }

                if (leaves[found].Leaf is not (BoundTableSource or BoundSubquerySource))
                {
                    throw Error(SqlStates.FeatureNotSupported, $"FOR UPDATE cannot be applied to \"{name}\"", name.Position);
                }

                Lock(context, leaves[found], name.Position, locked);
            }

            if (clause.Tables.Count == 0)
            {
                foreach ((BoundLeaf Leaf, bool MayBeNull) leaf in leaves)
                {
                    Lock(context, leaf, clause.Position, locked);
                }
            }
        }

        return locked;
    }

    public static RowLockMode LockModeOf(IReadOnlyList<LockingClause> clauses) => clauses.Max(c => (LockStrength?)c.Strength) switch
    {
        LockStrength.KeyShare => RowLockMode.KeyShare,
        LockStrength.Share => RowLockMode.Share,
        LockStrength.NoKeyUpdate => RowLockMode.NoKeyUpdate,
        LockStrength.Update => RowLockMode.Update,
        _ => RowLockMode.None,
    };

    /// <summary>Marks a table for row locks. For a view or a subquery, marks the tables that it reads.</summary>
    private static void Lock(
        BindingContext context, (BoundLeaf Leaf, bool MayBeNull) source, int position, List<BoundTableSource> locked)
    {
        StackGuard.Check();
        switch (source.Leaf)
        {
            case BoundTableSource table when !locked.Contains(table):
                context.NoteLock(table.Table);
                locked.Add(PolicyBinder.Guard(context, table, PolicyCommand.Update));
                break;
            case BoundSubquerySource { Query: { Body: BoundSelect select } query } subquery when !source.MayBeNull
                && Conditions.CanMerge(query, select):
                if (subquery.View is { } view)
                {
                    context.NoteLock(view);
                }

                var leaves = new List<(BoundLeaf Leaf, bool MayBeNull)>();
                CollectLockable(select.From, false, leaves);
                BindingContext inner = subquery.View is null ? context : context.InView(subquery.View);
                leaves.ForEach(leaf => Lock(inner, leaf, position, locked));
                break;
            case BoundSubquerySource or BoundCteSource { Cte.View: not null }:
                throw Error(
                    SqlStates.FeatureNotSupported, "FOR UPDATE cannot lock the rows of this view or subquery", position,
                    "name the tables whose rows are to be locked: FOR UPDATE OF t");
        }
    }

    private static void CollectLockable(BoundSource? source, bool mayBeNull, List<(BoundLeaf Leaf, bool MayBeNull)> leaves)
    {
        StackGuard.Check();
        if (source is BoundLeaf leaf)
        {
            leaves.Add((leaf, mayBeNull));
        }
        else if (source is BoundJoin join)
        {
            CollectLockable(join.Left, mayBeNull || join.Kind is JoinKind.Right or JoinKind.Full, leaves);
            CollectLockable(join.Right, mayBeNull || join.Kind is JoinKind.Left or JoinKind.Full, leaves);
        }
    }
}
