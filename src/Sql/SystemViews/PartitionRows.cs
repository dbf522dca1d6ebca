using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>pg_inherits, pg_partitioned_table, the functions about trees of partitions, and what other catalogs say of them.</summary>
internal static class PartitionRows
{
    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["pg_inherits"] = Inherits;
        rows["pg_partitioned_table"] = PartitionedTables;
        UserTypeRows.Append(rows, "pg_depend", Dependencies);
    }

    public static void Register()
    {
        SqlType relation = SqlType.RegClass;
        Add("pg_get_partkeydef", SqlType.Text, [SqlType.Oid_], (arguments, context) =>
            TextOrNull(Find(context, arguments.Oid(0)) is { IsLeaf: false } parent
                ? PartitionText.KeyOf(parent, context.Catalog(), context)
                : null));
        Add("pg_get_partition_constraintdef", SqlType.Text, [SqlType.Oid_], (arguments, context) =>
            TextOrNull(Find(context, arguments.Oid(0)) is { } partition ? PartitionText.ConstraintOf(partition, context) : null));
        Add("pg_partition_root", relation, [relation], (arguments, context) =>
            MemberOf(context, arguments.Oid(0)) is { } member ? Datum.Int(member.Upwards.Last().Oid) : Datum.Null);
        Add(new FunctionDef
        {
            Name = "pg_partition_ancestors",
            Kind = FunctionKind.Set,
            Parameters = [relation],
            Result = relation,
            Columns = [("relid", relation)],
            Volatility = Volatility.Stable,
            Set = (arguments, context) => (MemberOf(context, arguments.Oid(0))?.Upwards ?? []).Select(member => new[] { Datum.Int(member.Oid) }),
        });
        AddSet("pg_partition_tree", [relation], [("relid", relation), ("parentrelid", relation), ("isleaf", SqlType.Bool), ("level", SqlType.Int4)], (arguments, context) =>
            Levels(MemberOf(context, arguments.Oid(0))));
    }

    /// <summary>Completes a row of pg_class.</summary>
    /// <param name="index">Null for the row of the table.</param>
    public static RowBuilder InTree(this RowBuilder row, SystemScan scan, TableDef table, TableIndex? index = null)
    {
        if (scan.Catalog.PartitionOf(table) is not { } partition)
        {
            return row;
        }

        var member = new Member(partition, index);
        row.Set("relispartition", member.Parent is not null).Set("relhassubclass", member.Children.Any());
        if (partition.Parent is not null && index is null)
        {
            row.Set("relpartbound", PartitionText.BoundOf(partition, scan.Session.Evaluation?.Types ?? TypeContext.Default))
                .Set("relhastriggers", partition.Reached.HasKeys || partition.Reached.Triggers.Count > 0);
        }

        if (index is null && partition.Reached.IsRouted)
        {
            bool isKnown = partition.Parent is null || !partition.Holders.Contains(partition.Root.Table);
            row.Set("reltuples", isKnown ? (double)partition.Holders.Sum(scan.RowsOf) : -1.0);
        }

        return partition.IsLeaf ? row : index is null ? row.Set("relkind", "p").Set("relam", 0).Set("relfilenode", 0) : row.Set("relkind", "I").Set("relfilenode", 0);
    }

    /// <summary>Completes the row of pg_constraint for a key.</summary>
    public static RowBuilder OfKey(this RowBuilder row, SystemScan scan, TableDef table, TableIndex index) =>
        scan.Catalog.PartitionOf(table) is { } partition && partition.ParentIndexes.GetValueOrDefault(index) is { } above && ClientView.IsConstraint(partition.Parent!.Table, above)
            ? Inherited(row).Set("conparentid", CatalogOids.IndexConstraint(above.Oid))
            : row;

    /// <summary>Completes the row of pg_constraint for a CHECK.</summary>
    public static RowBuilder OfCheck(this RowBuilder row, SystemScan scan, TableDef table, CheckDef check) =>
        scan.Catalog.PartitionOf(table)?.Parent?.Table.Checks.Any(above => above.Name == check.Name) == true ? Inherited(row) : row;

    /// <summary>The rows of pg_constraint for the foreign keys that a partition has from its root.</summary>
    /// <param name="begin">Fills the columns that all constraints have.</param>
    public static IEnumerable<Datum[]> InheritedKeys(SystemScan scan, TableDef table, Func<ForeignKey, RowBuilder> begin) =>
        scan.Catalog.PartitionOf(table) is not { Parent: { } parent } partition ? [] : ForeignKeyRows.Constraints(scan, partition.InheritedKeys, key =>
        {
            ForeignKey above = key with { Space = parent.Table.SpaceId, Id = parent.Parent is null ? ForeignKey.MostOfTable - 1 - key.Id : key.Id };
            return Inherited(begin(key)).Set("conparentid", above.Oid);
        });

    private static RowBuilder Inherited(RowBuilder row) => row.Set("conislocal", false).Set("coninhcount", 1).Set("connoinherit", false);

    private static IEnumerable<Member> WithParents(SystemScan scan) =>
        from partition in scan.Tables().Select(scan.Catalog.PartitionOf).OfType<Partition>()
        where partition.Parent is not null
        from member in partition.ParentIndexes.Keys.Select(index => new Member(partition, index)).Prepend(new Member(partition, null))
        select member;

    private static IEnumerable<Datum[]> Inherits(SystemScan scan) =>
        WithParents(scan).Select(member => scan.Row().Set("inhrelid", member.Oid).Set("inhparent", member.Parent!.Oid).Set("inhseqno", 1).Done());

    /// <summary>By these pg_dump puts the parent's index first, and those of the partitions then need no hidden one while the dump is loaded.</summary>
    private static IEnumerable<Datum[]> Dependencies(SystemScan scan)
    {
        const uint relations = 1259, constraints = 2606;
        foreach (Member member in WithParents(scan))
        {
            Member parent = member.Parent!;
            yield return Row(relations, member.Oid, parent.Oid, member.Index is null ? "a" : "P");
            if (parent.Index is { } above && ClientView.IsConstraint(parent.Partition.Table, above))
            {
                yield return Row(constraints, CatalogOids.IndexConstraint(member.Oid), CatalogOids.IndexConstraint(parent.Oid), "P");
            }
        }

        Datum[] Row(uint catalog, uint oid, uint needed, string type) =>
            scan.Row().Set("classid", catalog).Set("objid", oid).Set("refclassid", catalog).Set("refobjid", needed).Set("deptype", type).Done();
    }

    private static IEnumerable<Datum[]> PartitionedTables(SystemScan scan) =>
        from parent in scan.Tables().Select(scan.Catalog.PartitionOf).OfType<Partition>()
        where !parent.IsLeaf
        let key = parent.Table.PartitionKey!
        select scan.Row()
            .Set("partrelid", parent.Table.Oid)
            .Set("partstrat", key.Method[..1])
            .Set("partnatts", key.Keys.Count)
            .Set("partdefid", parent.Finder.Default?.Table.Oid ?? 0)
            .SetArray("partattrs", key.Keys.Select(part => (long)part.Ordinal + 1))
            .SetArray("partclass", parent.KeyTypes.Select(type => (long)OperatorClasses.Of(type)))
            .SetArray("partcollation", parent.KeyTypes.Select(type => (long)SystemScan.CollationOf(type)))
            .Set("partexprs", key.IsComputed ? string.Join(", ", key.Texts) : null)
            .Done();

    private static IEnumerable<Datum[]> Levels(Member? top)
    {
        Member[] members = top is null ? [] : [top];
        for (int level = 0; members.Length > 0; level++, members = [.. members.SelectMany(member => member.Children)])
        {
            foreach (Member member in members)
            {
                yield return [Datum.Int(member.Oid), member.Parent is { } parent ? Datum.Int(parent.Oid) : Datum.Null, Datum.Bool(member.Partition.IsLeaf), Datum.Int(level)];
            }
        }
    }

    private static Partition? Find(EvaluationContext context, uint oid) => context.Catalog().PartitionOf(context.Catalog().FindRelation(oid));

    private static Member? MemberOf(EvaluationContext context, uint oid)
    {
        Member? member = context.Catalog().FindIndex(oid) is var (table, index)
            ? Find(context, table.Oid) is { } owner ? new Member(owner, index) : null
            : Find(context, oid) is { } partition ? new Member(partition, null) : null;
        return member is { Partition.IsLeaf: true, Parent: null } ? null : member;
    }

    /// <summary>A table of a tree, or one of its indexes, which make trees too.</summary>
    private sealed record Member(Partition Partition, TableIndex? Index)
    {
        public uint Oid => Index?.Oid ?? Partition.Table.Oid;

        public Member? Parent => Partition.Parent is not { } parent ? null
            : Index is null ? new Member(parent, null)
            : Partition.ParentIndexes.GetValueOrDefault(Index) is { } above ? new Member(parent, above) : null;

        public IEnumerable<Member> Upwards => (StackGuard.Checked(Parent)?.Upwards ?? []).Prepend(this);

        public IEnumerable<Member> Children => Partition.Children.Select(child => new Member(child, Index is null ? null : IndexShapes.Below(child, Index)))
            .Where(child => Index is null || child.Index is not null);
    }
}
