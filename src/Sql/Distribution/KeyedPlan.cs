using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// A plan that reads and writes each of its tables by one value of the distribution key, and needs nothing else that only the home has.
/// When these values are in one bucket it can run wherever that is (docs/internals/direct.md). Immutable.
/// </summary>
internal sealed class KeyedPlan
{
    private readonly KeyedUse[] uses;

    private KeyedPlan(KeyedUse[] uses, bool writes) => (this.uses, Writes, Tables) = (uses, writes, [.. uses.Select(use => use.Table.Spread!).Distinct()]);

    /// <summary>Never empty.</summary>
    public IReadOnlyList<KeyedUse> Uses => uses;

    /// <summary>All are in one tier.</summary>
    public SpreadTable[] Tables { get; }

    /// <summary>It writes or locks rows.</summary>
    public bool Writes { get; }

    /// <summary>The sequence that an INSERT draws one value from; 0 for none.</summary>
    public uint SequenceOid { get; private init; }

    /// <summary>Of its tables, and of the parents that it looks for.</summary>
    public uint[] Spaces { get; private init; } = [];

    /// <summary>True when no subquery locks rows.</summary>
    private static bool LocksAtTopLevel(BoundStatement bound, PlanNode root) =>
        root is LockRowsNode rows && bound.Accesses.Count(access => access is { Locks: true, Relation: TableDef }) == rows.Targets.Count;

    /// <summary>Null for any other plan.</summary>
    /// <param name="root">As the planner has made it, without fragments.</param>
    public static KeyedPlan? Of(BoundStatement bound, PlanNode root, CatalogSnapshot catalog)
    {
        Relation[] tables = [.. bound.Accesses.Select(access => access.Relation).Where(relation => relation is not ViewDef).Distinct()];
        if (tables is not [TableDef { Spread.Tier: var tier }, ..] || !Array.TrueForAll(tables, table => MayBeKeyed(table, tier))
            || (bound.Accesses.Any(access => access.Locks) && !LocksAtTopLevel(bound, root))
            || (root is WriteNode write && !StaysInBucket(write, catalog)))
        {
            return null;
        }

        BoundExpression? drawn = root is InsertNode insert ? insert.Values.FirstOrDefault(value => SequenceOf(value) != 0) : null;
        return KeyedUses.Of(root, drawn) is { } uses && Array.TrueForAll(tables, table => uses.Exists(use => use.Table.Oid == table.Oid))
            ? new KeyedPlan([.. uses], root is WriteNode or LockRowsNode)
            {
                SequenceOid = SequenceOf(drawn),
                Spaces = [.. tables.Select(table => ((TableDef)table).SpaceId), .. (root as InsertNode)?.Table.ForeignKeys.Select(foreign => foreign.ParentSpace) ?? []],
            }
            : null;
    }

    /// <summary>The bucket of a run with these parameters; null when it has several, or a key is NULL, or may not be stored as it is given.</summary>
    /// <param name="drawn">The value of <see cref="SequenceOid"/>; null when it is not known yet.</param>
    public int? BucketOf(Datum[] parameters, EvaluationContext evaluation, long? drawn = null)
    {
        try
        {
            int? bucket = BucketOf(uses[0], parameters, evaluation, drawn);
            for (int i = 1; i < uses.Length && bucket is not null; i++)
            {
                bucket = BucketOf(uses[i], parameters, evaluation, drawn) == bucket ? bucket : null;
            }

            return bucket;
        }
        catch (DbException)
        {
            return null; // the statement itself tells what is wrong
        }
    }

    private static int? BucketOf(KeyedUse use, Datum[] parameters, EvaluationContext evaluation, long? drawn)
    {
        var values = new Datum[use.Key.Length];
        for (int i = 0; i < values.Length; i++)
        {
            ColumnDef column = use.Table.Columns[use.Table.Distribution.Columns[i]];
            values[i] = SequenceOf(use.Key[i]) == 0 ? KeyedUses.ValueOf(use.Key[i], parameters, evaluation) : drawn is { } number ? Datum.Int(number) : Datum.Null;

            // a varchar that is too long loses the blanks at its end
            if (values[i].Kind != column.Type.Kind || (values[i].Kind == DatumKind.Text && values[i].AsText.EndsWith(' ')))
            {
                return null;
            }
        }

        return BucketFunction.Of(use.Table, values);
    }

    private static bool MayBeKeyed(Relation relation, string tier) =>
        relation is TableDef { Spread: { } spread, IsInTree: false, Partition: null, View: null } table && spread.Tier == tier
        && table.Distribution.Columns.All(ordinal => KeepsValues(table.Columns[ordinal]));

    /// <summary>The sequence whose next value this is, as an integer of any width; 0 for other expressions.</summary>
    private static uint SequenceOf(BoundExpression? value)
    {
        StackGuard.Check();
        return value switch
        {
            BoundCall { Function: { Name: "nextval", Definition.Stored: null }, Arguments: [BoundConstant { Value.IsNull: false } sequence] } => (uint)sequence.Value.AsInt,
            BoundRelabel relabel => SequenceOf(relabel.Operand),
            BoundCast cast when cast.Type == SqlType.Int4 || cast.Type == SqlType.Int2 => SequenceOf(cast.Operand),
            _ => 0,
        };
    }

    /// <summary>No row gets another distribution key, no child has to be looked for, no parent in another bucket, and no trigger may wait for the commit.</summary>
    private static bool StaysInBucket(WriteNode write, CatalogSnapshot catalog)
    {
        TableDef table = write.Table;
        IEnumerable<int> keyColumns = table.Distribution.Columns
            .Concat(table.ForeignKeys.SelectMany(key => key.Columns))
            .Concat(table.ReferringKeys.SelectMany(key => key.ParentColumns));
        bool KeepsKeys(IReadOnlyList<BoundAssignment> assignments) =>
            keyColumns.All(ordinal => table.Columns[ordinal].GeneratedText is null && assignments.All(assignment => assignment.Ordinal != ordinal));

        return table.Triggers.All(trigger => trigger.Deferral is null) && write switch
        {
            InsertNode insert => insert.Source is OneRowNode && table.ForeignKeys.All(key => HasParentInBucket(table, key, catalog)) && KeepsKeys(insert.Conflict.Assignments),
            PointUpdateNode update => KeepsKeys(update.Assignments),
            UpdateNode update => KeepsKeys(update.Assignments),
            _ => table.ReferringKeys.Count == 0,
        };
    }

    /// <summary>The key says that the parent's distribution key is the child's.</summary>
    private static bool HasParentInBucket(TableDef child, ForeignKey key, CatalogSnapshot catalog) =>
        catalog.FindTableBySpace(key.ParentSpace) is { Spread: { } spread, IsInTree: false, Partition: null } parent && spread.Tier == child.Spread!.Tier
        && parent.Distribution.Columns.Select(ordinal => key.ParentColumns.ToList().IndexOf(ordinal) is >= 0 and var place ? key.Columns[place] : -1).SequenceEqual(child.Distribution.Columns);

    /// <summary>The column neither rounds nor pads.</summary>
    private static bool KeepsValues(ColumnDef column) => column.TypeModifier < 0 || column.Type == SqlType.Varchar;
}
