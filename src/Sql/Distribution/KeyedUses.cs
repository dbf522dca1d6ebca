using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>One place where a plan reads or writes a spread table.</summary>
/// <param name="Key">One value for each column of <see cref="TableDef.RoutingKey"/>.</param>
/// <param name="IsNewRow">The key of an inserted row. It is only a guess, because a trigger may change it.</param>
internal sealed record KeyedUse(TableDef Table, BoundExpression[] Key, bool IsNewRow)
{
    /// <inheritdoc cref="ShardAccess.NeedsView"/>
    public bool NeedsView { get; init; } = !IsNewRow;
}

/// <summary>Finds the distribution keys by which a plan uses its spread tables, through joins and subqueries.</summary>
/// <param name="drawn">The call of nextval whose value is known before the run; null for none.</param>
internal sealed class KeyedUses(BoundExpression? drawn)
{
    /// <summary>What is known of the values that outer rows give to inner plans.</summary>
    private readonly Dictionary<int, BoundExpression?> cells = [];

    /// <summary>The oids of the tables and partitions that the plan's nodes account for, perhaps without a use.</summary>
    private readonly HashSet<uint> explained = [];

    public List<KeyedUse> Uses { get; } = [];

    /// <summary>The scans that have a list of keys instead of one.</summary>
    public List<TableScanNode> Listed { get; } = [];

    public List<WriteNode> Writes { get; } = [];

    /// <summary>The plan's further calls of nextval.</summary>
    public List<BoundExpression> Draws { get; } = [];

    /// <summary>True when the plan calls currval, lastval or set_config. These can tell in which order its rows were computed.</summary>
    public bool ShowsOrder { get; private set; }

    /// <summary>True when a scan of a spread table may rely on the order of a language, which each machine has from its own ICU.</summary>
    public bool UsesLocaleOrder { get; private set; }

    /// <summary>The uses whose key is not known before the run. Their <see cref="KeyedUse.Key"/> is empty.</summary>
    public List<KeyedUse> Unkeyed { get; } = [];

    /// <summary>True when a run may need its client's own session (<see cref="SessionUse"/>).</summary>
    public bool MayUseSession { get; private set; }

    /// <summary>Of a value of a key.</summary>
    /// <param name="evaluation">May be null for a value without casts.</param>
    public static Datum ValueOf(BoundExpression value, Datum[] parameters, EvaluationContext? evaluation)
    {
        StackGuard.Check();
        return value switch
        {
            BoundParameter parameter => parameters[parameter.Index],
            BoundField field => ValueOf(field.Record, parameters, evaluation) is { IsNull: false } row ? row.AsRecord[field.Field] : Datum.Null,
            BoundRelabel relabel => ValueOf(relabel.Operand, parameters, evaluation),
            BoundCast cast => ValueOf(cast.Operand, parameters, evaluation) is { IsNull: false } operand ? cast.Cast.Convert(operand, evaluation!) : Datum.Null,
            _ => ((BoundConstant)value).Value,
        };
    }

    /// <summary>Finds the uses of a whole plan. A table that its nodes do not account for is read without a key.</summary>
    /// <param name="accesses">Those that the binder has seen, without views.</param>
    public void AddPlan(PlanNode root, RelationAccess[] accesses)
    {
        bool isKnown = Add(root);
        MayUseSession |= !isKnown;
        Uses.AddRange(UsesOf(accesses).Where(use => use.Table.Replicaset is not null));
        HashSet<uint> seen = !isKnown
            ? []
            : [.. explained, .. Uses.Concat(Unkeyed).Select(use => use.Table.Oid), .. Listed.Select(scan => scan.Table.Oid)];
        Unkeyed.AddRange(UsesOf(accesses.Where(access => access.Reads)).Where(use => seen.Add(use.Table.Oid)));

        static IEnumerable<KeyedUse> UsesOf(IEnumerable<RelationAccess> some) => some.Select(access => (TableDef)access.Relation)
            .Where(table => table.Spread is not null).Select(table => new KeyedUse(table, [], IsNewRow: false));
    }

    /// <summary>True when a statement's values tell the bucket. The key's columns must neither round nor pad.</summary>
    private static bool HasKeys(TableDef table) =>
        table.RoutingKey.Select(ordinal => table.Columns[ordinal]).All(column => column.TypeModifier < 0 || column.Type == SqlType.Varchar);

    private static bool IsKnownBeforeRun(BoundExpression value)
    {
        StackGuard.Check();
        return value switch
        {
            BoundConstant or BoundParameter or BoundField { Record: BoundParameter } => true,
            BoundRelabel relabel => IsKnownBeforeRun(relabel.Operand),
            BoundCast { Cast.Volatility: Volatility.Immutable } cast =>
                (cast.TypeModifier < 0 || (cast.Type == SqlType.Varchar && !cast.IsExplicit)) && IsKnownBeforeRun(cast.Operand),
            _ => false,
        };
    }

    /// <summary>Finds the uses of a node and all below it. Returns false for a kind of node that it does not know.</summary>
    private bool Add(PlanNode node)
    {
        StackGuard.Check();
        (node as NestedLoopJoinNode)?.Bindings.ToList().ForEach(binding => cells[binding.Cell] = Known(binding.Value, node.Children[0]));
        PlanNode? row = node is ProjectNode or FilterNode ? node.Children[0] : node as TableScanNode;
        if (node is WriteNode write)
        {
            Writes.Add(write);
        }

        if (NodeExpressions.Of(node)?.All(expression => Add(expression, row)) != true)
        {
            return false;
        }

        explained.UnionWith((node as PartitionScanNode)?.Pruning.Named.Holders.Select(holder => holder.Oid) ?? []);
        MayUseSession |= SessionUse.MayComeFrom(node);
        AddTable(node);
        return node.Children.All(Add);
    }

    /// <param name="row">Gives the row that the expression is computed over; null when that is not known.</param>
    private bool Add(BoundExpression? expression, PlanNode? row) =>
        expression is null || ReferenceEquals(expression, drawn) || !ExpressionRewriter.Any(expression, step =>
        {
            if (step is BoundCall { Function.Name: "nextval" })
            {
                Draws.Add(step);
            }

            ShowsOrder |= step is BoundCall { Function.Name: "currval" or "lastval" or "set_config" };
            MayUseSession |= step is BoundCall call && SessionUse.MayComeFrom(call);
            return step is SubPlanExpression inner && !Add(inner, row);
        });

    private bool Add(SubPlanExpression inner, PlanNode? row)
    {
        StackGuard.Check();
        inner.Bindings.ToList().ForEach(binding => cells[binding.Cell] = Known(binding.Value, row));
        return Add(inner.Plan);
    }

    private void AddTable(PlanNode node)
    {
        // A view with an INSTEAD OF trigger has a table without rows.
        if (node is InsertNode { Table.Spread: not null } insert)
        {
            AddNewRows(insert);
            return;
        }

        TableDef? table = node switch
        {
            TableScanNode scan => scan.Table,
            IndexLookupJoinNode join => join.Table,
            PointUpdateNode or PointDeleteNode => ((WriteNode)node).Table,
            _ => null,
        };
        UsesLocaleOrder |= table?.Spread is not null && node is IndexScanNode ranged
            && ranged.Index.Parts.Skip(ranged.Range.Equal.Count).Any(part => part.Locale is not null);
        if (table?.Spread is null || TryAdd(table, ordinal => ColumnOf(node, ordinal), node))
        {
            return;
        }

        if (node is TableScanNode listed && SpreadAccesses.IsByKey(listed))
        {
            Listed.Add(listed);
            return;
        }

        Unkeyed.Add(new KeyedUse(table, [], IsNewRow: false) { NeedsView = node is not WriteNode });
    }

    private void AddNewRows(InsertNode insert)
    {
        // ON CONFLICT reads only where the new row goes, and needs no view for that.
        explained.UnionWith(insert.Table.Holders.Append(insert.Table).Select(holder => holder.Oid));
        IReadOnlyList<IReadOnlyList<BoundExpression>?>? rows = (insert.Source as ValuesNode)?.Rows;
        foreach (IReadOnlyList<BoundExpression>? row in rows ?? [null])
        {
            TryAdd(insert.Table, ordinal => ValueIn(row, insert.Values[ordinal]), insert);
        }

        BoundExpression? ValueIn(IReadOnlyList<BoundExpression>? row, BoundExpression value) => ReferenceEquals(value, drawn) ? drawn
            : row is not null && Conditions.Bare(value) is BoundSlot slot ? Known(row[slot.Slot], null)
            : Known(value, insert.Source);
    }

    private bool TryAdd(TableDef table, Func<int, BoundExpression?> valueOf, PlanNode node)
    {
        BoundExpression[] key = [.. table.RoutingKey.Select(valueOf).OfType<BoundExpression>()];
        if (key.Length < table.RoutingKey.Count || !HasKeys(table))
        {
            return false;
        }

        Uses.Add(new KeyedUse(table, key, IsNewRow: node is InsertNode) { NeedsView = node is not WriteNode });
        return true;
    }

    /// <summary>The one value that a node allows for a column of its table; null when there is none that is known before the run.</summary>
    private BoundExpression? ColumnOf(PlanNode node, int ordinal) => node switch
    {
        PointUpdateNode update => Known(OfPrimaryKey(update.Table, update.Key, ordinal), null),
        PointDeleteNode delete => Known(OfPrimaryKey(delete.Table, delete.Key, ordinal), null),
        PointGetNode get => Known(OfIndex(get.Index, get.Key, ordinal), null) ?? OfTerms(get.Filter, get.Ordinals, ordinal),
        IndexScanNode scan => Known(OfIndex(scan.Index, scan.Range.In is [var only] ? [.. scan.Range.Equal, only] : scan.Range.Equal, ordinal), null) ?? OfTerms(scan.Filter, scan.Ordinals, ordinal),
        TableScanNode scan => OfTerms(scan.Filter, scan.Ordinals, ordinal),
        IndexLookupJoinNode join => Known(OfIndex(join.Index, join.Key, ordinal), join.Left) ?? OfTerms(join.Condition, join.Ordinals, ordinal, join.Left.Columns.Count),
        _ => null,
    };

    private static BoundExpression OfPrimaryKey(TableDef table, IReadOnlyList<BoundExpression> primaryKey, int ordinal) =>
        primaryKey[table.Spread!.KeyInPrimary[table.Distribution.Columns.ToList().IndexOf(ordinal)]];

    private static BoundExpression? OfIndex(TableIndex index, IReadOnlyList<BoundExpression> equal, int ordinal) => equal.Where((_, part) => index.Parts[part].Ordinal == ordinal).FirstOrDefault();

    /// <param name="first">The slot of the table's first column.</param>
    private BoundExpression? OfTerms(BoundExpression? condition, IReadOnlyList<int> ordinals, int ordinal, int first = 0)
    {
        bool IsColumn(BoundExpression side) => Conditions.Bare(side) is BoundSlot { Slot: var slot } && slot >= first && ordinals[slot - first] == ordinal;

        List<BoundExpression> terms = Conditions.Terms(condition);
        return terms.OfType<BoundComparison>().Where(term => term.Operator == ComparisonOperator.Equal)
            .Select(term => Known(IsColumn(term.Left) ? term.Right : IsColumn(term.Right) ? term.Left : null, null)).FirstOrDefault(value => value is not null);
    }

    /// <summary>The value that an expression has wherever it is not NULL; null when that is not known before the run.</summary>
    private BoundExpression? Known(BoundExpression? value, PlanNode? row) => value is null || IsKnownBeforeRun(value) ? value : Conditions.Bare(value) switch
    {
        BoundExecParameter cell => cells.GetValueOrDefault(cell.Index),
        BoundSlot slot when row is not null => SlotOf(row, slot.Slot),
        _ => null,
    };

    private BoundExpression? SlotOf(PlanNode node, int slot)
    {
        StackGuard.Check();
        return node switch
        {
            TableScanNode scan => KeyColumnOf(scan, scan.Table, scan.Ordinals[slot]),
            ValuesNode { Rows: [var only] } => Known(only[slot], null),
            ProjectNode project => Known(project.Outputs[slot].Expression, project.Input),
            FilterNode or SortNode or TopNNode or LimitNode or MaterialiseNode => SlotOf(node.Children[0], slot),
            PartitionScanNode scan => scan.Inputs.Select(input => SlotOf(input, slot)).Distinct().ToList() is [var common] ? common : null,
            JoinNode or IndexLookupJoinNode when slot < node.Children[0].Columns.Count => SlotOf(node.Children[0], slot),
            JoinNode join => SlotOf(join.Right, slot - join.Left.Columns.Count),
            IndexLookupJoinNode join => KeyColumnOf(join, join.Table, join.Ordinals[slot - join.Left.Columns.Count]),
            _ => null,
        };
    }

    /// <summary>Other columns may be equal to a value without being the same.</summary>
    private BoundExpression? KeyColumnOf(PlanNode node, TableDef table, int ordinal) =>
        table.RoutingKey.Contains(ordinal) ? ColumnOf(node, ordinal) : null;
}
