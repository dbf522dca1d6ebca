using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.SystemViews;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>What a table has to be like to become a partition.</summary>
internal static class PartitionFit
{
    /// <summary>Refuses a table that ATTACH PARTITION names unless it fits.</summary>
    public static void Check(DdlContext context, Partition parent, TableDef table)
    {
        if (table.PartitionLink is not null)
        {
            throw new DbException(SqlStates.WrongObjectType, $"\"{table.Name}\" is already a partition");
        }

        if (parent.Root.Table.Oid == table.Oid)
        {
            throw new DbException(SqlStates.DuplicateTable, "circular inheritance not allowed", $"\"{parent.Table.Name}\" is already a child of \"{table.Name}\".");
        }

        CheckPersistence(context, parent.Table, table, "attach");
        CheckColumns(parent.Table, table);
        foreach (CheckDef check in parent.Table.Checks)
        {
            CheckDef own = table.Checks.FirstOrDefault(other => other.Name == check.Name)
                ?? throw new DbException(SqlStates.DatatypeMismatch, $"child table is missing constraint \"{check.Name}\"");
            if (!MeanTheSame(context, table, own.Text, check.Text))
            {
                throw new DbException(SqlStates.DatatypeMismatch, $"child table \"{table.Name}\" has different definition for check constraint \"{check.Name}\"");
            }

            RequireAsValid(table, check);
        }

        if (table.ReferringKeys is [var key, ..])
        {
            throw Referenced(table, $"drop constraint {key.Name}, and make it refer to table {parent.Root.Table.Name}");
        }
    }

    /// <summary>42P17 if a partition's own version of its parent's valid check has never been validated.</summary>
    public static void RequireAsValid(TableDef table, CheckDef check)
    {
        if (!check.IsNotValid && table.Checks.Any(own => own.Name == check.Name && own.IsNotValid))
        {
            throw new DbException(
                SqlStates.InvalidObjectDefinition, $"constraint \"{check.Name}\" conflicts with NOT VALID constraint on \"{table.Name}\"",
                hint: $"Run ALTER TABLE ... VALIDATE CONSTRAINT on \"{table.Name}\" first.");
        }
    }

    /// <summary>Behind CREATE TRIGGER and ATTACH PARTITION: 0A000 for a trigger, on the named table or below it, that would see other rows than it asks for.</summary>
    public static void CheckTriggers(DdlContext context, ObjectName name)
    {
        if (context.Find(name) is not TableDef { IsInTree: true } table)
        {
            return;
        }

        PartitionDdl.Lock(context, table);
        context.Reload();
        foreach ((Partition partition, StoredTrigger trigger) in PartitionDdl.Now(context, table).Tree.SelectMany(below => below.Table.Triggers.Select(trigger => (below, trigger))))
        {
            (bool isOfRows, bool hasTables) = (trigger.Kind.HasFlag(TriggerKind.Row), (trigger.OldRows ?? trigger.NewRows) is not null);
            if (isOfRows && hasTables)
            {
                throw new DbException(SqlStates.FeatureNotSupported, $"ROW triggers with transition tables are not supported on {(partition.IsLeaf ? "partitions" : "partitioned tables")}");
            }

            if (isOfRows && !partition.HasRootOrder && partition.Leaves.Any(leaf => leaf.IsInRoot))
            {
                throw new DbException(
                    SqlStates.FeatureNotSupported, $"trigger \"{trigger.Name}\" is not supported: partition \"{partition.Table.Name}\" orders its columns differently from \"{partition.Root.Table.Name}\"",
                    hint: "put the trigger on the partitioned table");
            }
        }
    }

    /// <summary>0A000.</summary>
    public static DbException Referenced(TableDef partition, string hint) =>
        new(SqlStates.FeatureNotSupported, $"a foreign key that refers to partition \"{partition.Name}\" is not supported", hint: hint);

    /// <summary>A tree is temporary as a whole or not at all; 42809.</summary>
    /// <param name="verb"><c>create</c> or <c>attach</c>.</param>
    public static void CheckPersistence(DdlContext context, TableDef parent, TableDef table, string verb)
    {
        bool isTemporary = context.Catalog.SchemaOf(table).IsTemporary;
        if (isTemporary != context.Catalog.SchemaOf(parent).IsTemporary)
        {
            (string own, string other) = isTemporary ? ("temporary", "permanent") : ("permanent", "temporary");
            throw new DbException(SqlStates.WrongObjectType, $"cannot {verb} a {own} relation as partition of {other} relation \"{parent.Name}\"");
        }

        if (table.IsEmptiedAtCommit)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "ON COMMIT DELETE ROWS is not supported for partitions");
        }
    }

    /// <summary>True when two kept texts are the same expression over a table.</summary>
    public static bool MeanTheSame(DdlContext context, TableDef table, string text, string other)
    {
        BoundRange range = Binder.TableSource(table).Range;
        return text == other || Bound(text).Equals(Bound(other));

        BoundExpression Bound(string one) => NormalForm.Of(context.BinderOfTexts().BindTableExpression(SqlParser.ParseExpression(one), range));
    }

    private static void CheckColumns(TableDef parent, TableDef table)
    {
        if (SystemScan.ColumnsOf(table).FirstOrDefault(column => parent.FindColumn(column.Name) < 0) is { } extra)
        {
            throw new DbException(
                SqlStates.DatatypeMismatch, $"table \"{table.Name}\" contains column \"{extra.Name}\" not found in parent \"{parent.Name}\"",
                "The new partition may contain only the columns present in parent.");
        }

        foreach (ColumnDef column in SystemScan.ColumnsOf(parent))
        {
            string? fault = table.Columns.ElementAtOrDefault(table.FindColumn(column.Name)) switch
            {
                null => $"child table is missing column \"{column.Name}\"",
                var own when NarrowIntegers.Wide(own.DeclaredType) != NarrowIntegers.Wide(column.DeclaredType) || own.TypeModifier != column.TypeModifier || own.IsForeign =>
                    $"child table \"{table.Name}\" has different type for column \"{column.Name}\"",
                { IsNullable: true } when !column.IsNullable => $"column \"{column.Name}\" in child table must be marked NOT NULL",
                var own when (own.GeneratedText is null) != (column.GeneratedText is null) => $"column \"{column.Name}\" in child table must {(own.GeneratedText is null ? "" : "not ")}be a generated column",
                _ => null,
            };
            if (fault is not null)
            {
                throw new DbException(SqlStates.DatatypeMismatch, fault);
            }
        }
    }

    /// <summary>42804 when a generated column is computed otherwise than in the parent.</summary>
    public static void CheckGenerated(DdlContext context, TableDef parent, TableDef table)
    {
        foreach (ColumnDef column in parent.Columns.Where(column => column.GeneratedText is not null))
        {
            if (!MeanTheSame(context, table, column.GeneratedText!, table.Columns[table.FindColumn(column.Name)].GeneratedText!))
            {
                throw new DbException(SqlStates.DatatypeMismatch, $"column \"{column.Name}\" in child table has a conflicting generation expression");
            }
        }
    }
}
