using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>A FROM item as expressions see it. Compared by identity.</summary>
/// <param name="Alias">Alias or name.</param>
public sealed class BoundRange(string alias, IReadOnlyList<RangeColumn> columns)
{
    /// <summary>Alias or name.</summary>
    public string Alias { get; } = alias;

    public IReadOnlyList<RangeColumn> Columns { get; } = columns;

    /// <summary>For columns of type record: the expression that a subquery computes there, which knows the fields; else null.</summary>
    public Func<int, BoundExpression?>? RecordSource { get; init; }

    /// <summary>A function that gives plain values: its alias means the value, not a row of one field.</summary>
    public bool IsScalar { get; set; }

    /// <summary>The table, where it is one itself and no query.</summary>
    public TableDef? Table { get; internal set; }

    /// <summary>Schema of a relation that has no alias; else 0.</summary>
    public uint SchemaOid { get; internal set; }

    /// <summary>It stands on a side of an outer join that may find no partner: its columns are NULL then, and so is its whole row.</summary>
    public bool CanBeMissing { get; internal set; }

    /// <summary>It is the target of ON CONFLICT DO UPDATE.</summary>
    internal bool IsUpserted { get; set; }

    /// <summary>
    /// A column that is true in each of its rows, and so NULL just where an outer join found none. It has a range of its own.
    /// Null unless an expression needs it; tables have their key for that.
    /// </summary>
    public BoundColumn? Presence { get; internal set; }

    /// <summary>For the alias of a join: what its columns stand for, and the ranges that are joined. Else null.</summary>
    internal (IReadOnlyList<BoundExpression> Values, IReadOnlyList<BoundRange> Ranges)? Join { get; set; }

    internal List<BoundRange> WithPresence() => Presence is null ? [this] : [this, Presence.Range];

    internal BoundExpression ValueOf(int column)
    {
        ReadColumns?.Add(column + 1);
        return UnreadValueOf(column);
    }

    /// <summary>As <see cref="ValueOf"/>, for a value that does not become part of the statement, and so needs no privilege.</summary>
    internal BoundExpression UnreadValueOf(int column) =>
        Join?.Values[column] ?? StandsFor?[column] ?? new BoundColumn(this, column, Columns[column].Type);

    /// <summary>For a view that is written, <see cref="RelationAccess.NotedColumns"/>. The bound statement has only its table's.</summary>
    internal HashSet<int>? ReadColumns { get; set; }

    /// <summary>For a view that is written: what its columns stand for, over the range of its table. Else null.</summary>
    internal IReadOnlyList<BoundExpression>? StandsFor { get; init; }

    public override string ToString() => Alias;
}

/// <summary>What a statement does to a table; the session checks privileges with it.</summary>
/// <param name="Writes">INSERT, UPDATE, DELETE or TRUNCATE; else only read.</param>
/// <param name="Reads">Rows of it are looked at.</param>
public sealed record RelationAccess(Relation Relation, bool Reads, bool Writes)
{
    /// <summary>FOR UPDATE or FOR SHARE: rows of it are locked.</summary>
    public bool Locks { get; init; }

    /// <summary>Inside of a view, which is read with its owner's rights: the owner's id. Null for what the statement itself names.</summary>
    public uint? ViewOwner { get; init; }

    /// <summary>The FROM item or target whose columns are the relation's; null where there is none.</summary>
    internal BoundLeaf? Source { get; set; }

    /// <summary>In place of <see cref="Source"/> for a write through views: the attribute numbers that the binder has read.</summary>
    internal HashSet<int>? NotedColumns { get; set; }

    /// <summary>The writes, each with its attribute numbers. 0 stands for the whole relation.</summary>
    internal List<(AccessCommand Command, int[] Columns)> Changes { get; } = [];

    /// <summary>Set by the first check that needs them (<see cref="ColumnReads"/>).</summary>
    internal IReadOnlyCollection<int>? ReadColumns { get; set; }
}

/// <summary>A bound statement.</summary>
public abstract class BoundStatement
{
    /// <summary>Output columns, or null when the statement gives no rows.</summary>
    public abstract IReadOnlyList<ResultColumn>? ResultColumns { get; }

    /// <summary>Relations that it touches, those inside of views included.</summary>
    public IReadOnlyList<RelationAccess> Accesses { get; set; } = [];

    /// <summary>The same, and for a table in a tree of partitions also the accesses to its root and to the holders of its rows.</summary>
    internal IReadOnlyList<RelationAccess> AllAccesses => field ??= PartitionAccesses.Expand(Accesses);

    /// <summary>Those of <see cref="AllAccesses"/> whose tables are locked before the statement runs.</summary>
    internal IReadOnlyList<RelationAccess> LockedAccesses => field ??= PartitionAccesses.Locked(AllAccesses);

    /// <inheritdoc cref="StatementUses.HasTextOfUsers"/>
    internal bool HasTextOfUsers { get; set; }

    /// <summary>The LSN of the newest catalog that is known to have the rules which the statement was bound with.</summary>
    internal long RulesHoldAt { get; set; }

    /// <summary>Types of $1..$n.</summary>
    public IReadOnlyList<SqlType> ParameterTypes { get; set; } = [];

    /// <summary>The same with bigint for parameters that their place made smallint or integer; null when there are none.</summary>
    public IReadOnlyList<SqlType>? WideParameterTypes { get; set; }

    /// <summary>CTEs of the statement's outermost WITH, in order.</summary>
    public IReadOnlyList<BoundCte> Ctes { get; set; } = [];

    /// <summary>One of them is an INSERT, UPDATE or DELETE.</summary>
    public bool HasWritingCtes => Ctes.Count > 0 && Ctes.Any(cte => cte.Query is not BoundQuery);
}

/// <summary>One WITH item.</summary>
public sealed class BoundCte
{
    public required string Name { get; init; }

    /// <summary>Its columns, under the names of the column list.</summary>
    public required IReadOnlyList<RangeColumn> Columns { get; set; }

    /// <summary>The query; for a recursive CTE set after the binding of its first part. INSERT/UPDATE/DELETE RETURNING are allowed at the top.</summary>
    public BoundStatement? Query { get; set; }

    /// <summary>The term before the UNION of a recursive CTE. The step is bound against it.</summary>
    internal BoundQuery? FirstTerm { get; init; }

    /// <summary>True when it names itself: the query is a UNION of a first part and a part that reads the CTE.</summary>
    public bool IsRecursive { get; set; }

    /// <summary>MATERIALIZED true, NOT MATERIALIZED false, neither null.</summary>
    public bool? Materialized { get; init; }

    /// <summary>The view that it stands for; null when the statement wrote it.</summary>
    public ViewDef? View { get; init; }

    /// <summary>True when its query calls a volatile function.</summary>
    internal bool IsVolatile => isVolatile ??= Query is BoundQuery query && Conditions.IsVolatile(query);

    private bool? isVolatile;

    /// <summary>How many times it is read.</summary>
    public int References { get; set; }
}

/// <summary>A query: body, order, limit.</summary>
public sealed class BoundQuery : BoundStatement
{
    public required BoundBody Body { get; init; }

    /// <summary>Keys by place in the body's <see cref="BoundBody.Targets"/>, hidden targets included.</summary>
    public IReadOnlyList<BoundTargetSort> OrderBy { get; init; } = [];

    /// <summary>int8; NULL means no limit.</summary>
    public BoundExpression? Limit { get; set; }

    /// <summary>int8; NULL means 0.</summary>
    public BoundExpression? Offset { get; init; }

    /// <summary>FETCH FIRST ... WITH TIES.</summary>
    public bool WithTies { get; init; }

    /// <summary>FOR UPDATE or FOR SHARE: rows of these ranges are locked. Empty when not asked for.</summary>
    public IReadOnlyList<BoundTableSource> LockedTables { get; init; } = [];

    /// <summary>FOR UPDATE ... NOWAIT (55P03) or SKIP LOCKED.</summary>
    public RowLockWait LockWait { get; init; }

    /// <summary>The strongest that its locking clauses ask for.</summary>
    public Storage.RowLockMode LockMode { get; init; }

    /// <summary>Of a cursor: tables whose primary keys are its last columns, for WHERE CURRENT OF.</summary>
    public IReadOnlyList<TableDef> CursorTables { get; set; } = [];

    /// <summary>The columns that FETCH computes, with a stored row as their parameters. Null when DECLARE computes all.</summary>
    public IReadOnlyList<BoundExpression>? CursorOutputs { get; set; }

    public override IReadOnlyList<ResultColumn> ResultColumns => Body.Targets.Where(t => !t.IsHidden).Select(t => t.Column).ToArray();
}

/// <summary>What FOR UPDATE does about rows that others hold.</summary>
public enum RowLockWait : byte { Wait, NoWait, SkipLocked }

/// <summary>A sort key that is one of the targets.</summary>
public sealed record BoundTargetSort(int Target, bool Descending, bool NullsFirst)
{
    /// <summary>From a COLLATE clause of the key. <see cref="CollatedOrder"/> applies it; the planner ignores it.</summary>
    internal Types.Collation? Collation { get; init; }
}

/// <summary>One output expression.</summary>
/// <param name="Column">Name, type and origin.</param>
/// <param name="IsHidden">Only there for ORDER BY or DISTINCT ON; not shown.</param>
public sealed record BoundTarget(BoundExpression Expression, ResultColumn Column, bool IsHidden = false);

/// <summary>SELECT, VALUES or a set operation.</summary>
public abstract class BoundBody
{
    /// <summary>Output expressions. For set operations and VALUES: only <see cref="BoundTarget.Column"/> says something.</summary>
    public required IReadOnlyList<BoundTarget> Targets { get; init; }
}

/// <summary>An aggregate or GROUPING call of a query that stands in one of its subqueries, which reads it as <paramref name="Column"/>.</summary>
public sealed record OuterAggregate(BoundColumn Column, BoundExpression Call);

/// <summary>One SELECT.</summary>
public sealed class BoundSelect : BoundBody
{
    /// <summary>The FROM tree; null without FROM (one row of no columns).</summary>
    public BoundSource? From { get; init; }

    public BoundExpression? Where { get; init; }

    /// <summary>Grouping expressions; empty with <see cref="IsGrouped"/> means one group of all rows, even of none.</summary>
    public IReadOnlyList<BoundExpression> GroupBy { get; init; } = [];

    /// <summary>GROUPING SETS, ROLLUP, CUBE: places in <see cref="GroupBy"/> for each set; empty for plain GROUP BY.</summary>
    public IReadOnlyList<IReadOnlyList<int>> GroupingSets { get; init; } = [];

    /// <summary>There is a GROUP BY, a HAVING or an aggregate.</summary>
    public bool IsGrouped { get; init; }

    public BoundExpression? Having { get; init; }

    /// <summary>Its aggregates that subqueries in the targets or in HAVING read.</summary>
    public IReadOnlyList<OuterAggregate> OuterAggregates { get; init; } = [];

    /// <summary>SELECT DISTINCT: over all targets that are not hidden.</summary>
    public bool IsDistinct { get; init; }

    /// <summary>DISTINCT ON: places of targets; empty when not used.</summary>
    public IReadOnlyList<int> DistinctOn { get; init; } = [];

    /// <summary>True when targets hold window calls.</summary>
    public bool HasWindows { get; init; }

    /// <summary>True when targets hold set-returning calls.</summary>
    public bool HasSetReturning { get; init; }
}

/// <summary>VALUES.</summary>
public sealed class BoundValues : BoundBody
{
    /// <summary>Rows of expressions, already of the columns' types.</summary>
    public required IReadOnlyList<IReadOnlyList<BoundExpression>> Rows { get; init; }
}

public enum SetOperator : byte { Union, Intersect, Except }

/// <summary>UNION, INTERSECT, EXCEPT. Both sides give columns of the targets' types (casts are in the sides).</summary>
public sealed class BoundSetOperation : BoundBody
{
    public required SetOperator Operator { get; init; }

    public required bool IsAll { get; init; }

    public required BoundQuery Left { get; init; }

    public required BoundQuery Right { get; init; }
}

/// <summary>A FROM item or a join of them.</summary>
public abstract class BoundSource;

/// <summary>A leaf of the FROM tree.</summary>
public abstract class BoundLeaf(BoundRange range) : BoundSource
{
    public BoundRange Range { get; } = range;
}

/// <summary>A table. The range's columns are the table's, hidden ones included, at the same places.</summary>
public sealed class BoundTableSource(BoundRange range, TableDef table) : BoundLeaf(range)
{
    public TableDef Table { get; } = table;

    /// <inheritdoc cref="TableDef.RowKey"/>
    public IEnumerable<BoundColumn> KeyColumns => Table.RowKey.Select(ordinal => new BoundColumn(Range, ordinal, Range.Columns[ordinal].Type));

    /// <summary>For UPDATE and DELETE of a view with INSTEAD OF triggers: its rows, under the same range. Else null.</summary>
    internal BoundSubquerySource? ViewRows { get; init; }

    /// <summary>INDEXED BY, or null.</summary>
    public TableIndex? IndexedBy { get; init; }

    /// <summary>What policies let the statement see of it: true before any other condition is looked at, or the row is not there. Null for all.</summary>
    public BoundExpression? Policy { get; internal set; }
}

/// <summary>A relation of pg_catalog or information_schema, or a sequence.</summary>
public sealed class BoundVirtualSource(BoundRange range, VirtualTableDef table) : BoundLeaf(range)
{
    public VirtualTableDef Table { get; } = table;
}

/// <summary>(query) AS alias; also a view. Lateral when it names ranges to its left.</summary>
public sealed class BoundSubquerySource(BoundRange range, BoundQuery query) : BoundLeaf(range)
{
    public BoundQuery Query { get; } = query;

    /// <summary>The view it came from, or null.</summary>
    public ViewDef? View { get; init; }
}

/// <summary>A WITH item that is read here.</summary>
public sealed class BoundCteSource(BoundRange range, BoundCte cte) : BoundLeaf(range)
{
    public BoundCte Cte { get; } = cte;
}

/// <summary>
/// A function in FROM. A set-returning one gives its rows, a scalar one its one value. Lateral when arguments name ranges to its left.
/// </summary>
public sealed class BoundFunctionSource(BoundRange range) : BoundLeaf(range)
{
    /// <summary>The set-returning function, or null for a scalar call.</summary>
    public ResolvedFunction? Function { get; init; }

    /// <summary>Arguments of <see cref="Function"/>.</summary>
    public IReadOnlyList<BoundExpression> Arguments { get; init; } = [];

    /// <summary>A scalar call: one row of one column.</summary>
    public BoundExpression? Scalar { get; init; }

    /// <summary>WITH ORDINALITY: a last column counts the rows from 1.</summary>
    public bool WithOrdinality { get; init; }
}

public enum JoinKind : byte { Inner, Left, Right, Full, Cross, Semi, Anti }

/// <summary>A join. Semi and Anti are made by the planner only.</summary>
public sealed class BoundJoin(JoinKind kind, BoundSource left, BoundSource right, BoundExpression? condition) : BoundSource
{
    public JoinKind Kind { get; } = kind;

    public BoundSource Left { get; } = left;

    public BoundSource Right { get; } = right;

    public BoundExpression? Condition { get; } = condition;
}

/// <summary>A value for a column of the target table.</summary>
/// <param name="Ordinal">Column of the table.</param>
/// <param name="Value">Of the column's type.</param>
public sealed record BoundAssignment(int Ordinal, BoundExpression Value);

/// <summary>Which rows a check is for.</summary>
public enum CheckKind : byte
{
    /// <summary>A CHECK of the table, for all that is written: it refuses what is false.</summary>
    Constraint,

    /// <summary>A policy, for what INSERT or UPDATE writes: it refuses what is not true, as those below.</summary>
    NewRow,

    /// <summary>A policy, for the row in the way that ON CONFLICT DO UPDATE is about to change.</summary>
    TakenRow,

    /// <summary>A policy, for what ON CONFLICT DO UPDATE makes of that.</summary>
    ChangedRow,

    /// <summary>WITH CHECK OPTION of the view of that name: it refuses what is not true.</summary>
    View,

    /// <summary>The condition of the view of that name, for the row that ON CONFLICT DO UPDATE is about to change.</summary>
    TakenThroughView,

    /// <summary>No condition, but the value of the generated column of that name. It is computed before all checks.</summary>
    Generated,

    /// <summary>No condition, but the row id that a leaf gives to a new row.</summary>
    RowId,
}

/// <summary>A check, bound over the statement's target range.</summary>
/// <param name="Name">Of the constraint or the restrictive policy; empty for permissive ones together.</param>
public sealed record BoundCheck(string Name, BoundExpression Condition)
{
    public CheckKind Kind { get; init; }

    /// <summary>For a check of one leaf of a routed table: the range of the leaf's store, over which it is bound. Else null.</summary>
    internal BoundRange? Store { get; init; }
}

/// <summary>What INSERT does when a unique key is taken.</summary>
public enum ConflictAction : byte
{
    /// <summary>23505.</summary>
    Fail,

    Nothing,

    /// <summary>Picodata's DO REPLACE: the row with the same primary key is replaced.</summary>
    Replace,

    Update,
}

/// <summary>ON CONFLICT.</summary>
public sealed class BoundConflict
{
    public required ConflictAction Action { get; init; }

    /// <summary>The unique index whose conflicts are handled; null: of all (DO NOTHING without a target).</summary>
    public TableIndex? Arbiter { get; init; }

    /// <summary>DO UPDATE SET: over the target range (old row) and <see cref="Excluded"/>.</summary>
    public IReadOnlyList<BoundAssignment> Assignments { get; init; } = [];

    public BoundExpression? Where { get; init; }

    /// <summary>The row that was to be inserted; columns as the table's.</summary>
    public BoundRange? Excluded { get; init; }
}

/// <summary>INSERT.</summary>
public sealed class BoundInsert : BoundStatement
{
    /// <summary>The target; RETURNING, checks and DO UPDATE see the new (old) row under this range.</summary>
    public required BoundTableSource Target { get; init; }

    /// <summary>Rows to insert: VALUES or a query. Null for DEFAULT VALUES.</summary>
    public BoundQuery? Source { get; init; }

    /// <summary>The source's output as a range; null when <see cref="Rows"/> is used.</summary>
    public BoundRange? SourceRange { get; init; }

    /// <summary>
    /// One expression per column of the table (hidden ones included) over <see cref="SourceRange"/>: the given value cast to
    /// the column's type, or the default. Null when <see cref="Rows"/> is used.
    /// </summary>
    public IReadOnlyList<BoundExpression>? Values { get; init; }

    /// <summary>INSERT ... VALUES and DEFAULT VALUES: for every row one finished expression per column of the table.</summary>
    public IReadOnlyList<IReadOnlyList<BoundExpression>>? Rows { get; init; }

    public BoundConflict? Conflict { get; init; }

    public IReadOnlyList<BoundCheck> Checks { get; init; } = [];

    /// <summary>RETURNING, or null.</summary>
    public IReadOnlyList<BoundTarget>? Returning { get; init; }

    public override IReadOnlyList<ResultColumn>? ResultColumns => Returning?.Select(t => t.Column).ToArray();
}

/// <summary>UPDATE.</summary>
public sealed class BoundUpdate : BoundStatement
{
    public required BoundTableSource Target { get; init; }

    /// <summary>FROM, or null; its ranges are visible in assignments, WHERE and RETURNING.</summary>
    public BoundSource? From { get; init; }

    public required IReadOnlyList<BoundAssignment> Assignments { get; init; }

    public BoundExpression? Where { get; init; }

    public IReadOnlyList<BoundCheck> Checks { get; init; } = [];

    /// <summary>RETURNING over the new row.</summary>
    public IReadOnlyList<BoundTarget>? Returning { get; init; }

    public override IReadOnlyList<ResultColumn>? ResultColumns => Returning?.Select(t => t.Column).ToArray();
}

/// <summary>DELETE.</summary>
public sealed class BoundDelete : BoundStatement
{
    public required BoundTableSource Target { get; init; }

    /// <summary>USING, or null.</summary>
    public BoundSource? Using { get; init; }

    public BoundExpression? Where { get; init; }

    /// <summary>RETURNING over the old row.</summary>
    public IReadOnlyList<BoundTarget>? Returning { get; init; }

    public override IReadOnlyList<ResultColumn>? ResultColumns => Returning?.Select(t => t.Column).ToArray();
}
