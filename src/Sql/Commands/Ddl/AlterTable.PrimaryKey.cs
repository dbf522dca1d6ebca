using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

// The primary key. Index 0 holds the rows, so a table without one has a hidden row id there. That column stays, and is filled on, when a key takes its place.
internal sealed partial class AlterTable
{
    /// <summary>The constraint is dropped, and its index holds the rows still: the statement may have another key to come, which needs no row id in between.</summary>
    private bool hasLostKey;

    private void AddPrimaryKey(TablePrimaryKey key)
    {
        if (table.PrimaryKeyName is not null)
        {
            throw new DbException(SqlStates.InvalidTableDefinition, $"multiple primary keys for table \"{table.Name}\" are not allowed", position: key.Position);
        }

        IReadOnlyList<IndexPart> parts = CreateTable.Parts(key.Columns, table.Columns);
        foreach (IndexPart part in parts)
        {
            if (table.Columns[part.Ordinal].Missing is not null)
            {
                // Tarantool and the hash of a bucket need a primary key's fields in every row.
                MissingValues.Store(context, table, table.Columns[part.Ordinal]);
                Reload();
            }

            SetNotNull(part.Ordinal, true);
            Reload();
        }

        string index = key.Name ?? context.FreeName($"{table.Name}_pkey", [], table.Name);
        context.CheckFree(index);
        KeepRowsBy(index, parts);
        IndexDdl.PutOptions(context, table, 0, IndexDdl.OptionsOf(context, table.Columns, key.Clauses, canDefer: false));
        context.PutExtras(table.SpaceId, context.State.ExtrasOf(table.SpaceId) with { PrimaryKeyName = index });
    }

    /// <summary>2BP01 without CASCADE when foreign keys rest on it, or views that group by it.</summary>
    private void DropPrimaryKey(bool isCascade)
    {
        string what = $"constraint {table.PrimaryKeyName} on table {table.Name}";
        KeyDependents.DropOfIndex(context, table, table.PrimaryIndex!, isCascade);
        Reload();
        ViewDef[] grouping = [.. ViewDdl.Using(context, table, null).Where(view => view.Text.Contains("group", StringComparison.OrdinalIgnoreCase))];
        GiveUpKey();
        if (grouping.Length == 0)
        {
            return;
        }

        // views that cannot be bound without the key need it; those above them are named with them
        ReplaceLostKey();
        foreach (ViewDef view in grouping.ExceptBy(ViewDdl.Using(context, table, null).Select(view => view.Oid), view => view.Oid))
        {
            DropDdl.AskForDependent(context, view, what, isCascade);
            DropDdl.Cascade(context, view);
        }
    }

    /// <summary>Converts a column of the primary key, which is away meanwhile.</summary>
    private void ConvertKeyColumn(Action convert)
    {
        TableIndex old = table.PrimaryIndex!;
        var key = new TablePrimaryKey(IndexDdl.ItemsOf(table, old)) { Name = table.PrimaryKeyName };
        GiveUpKey();
        ReplaceLostKey();
        convert();
        AddPrimaryKey(key);
        Reload();
        IndexDdl.PutOptions(context, table, 0, old.Options);
        Reload();
    }

    /// <summary>True when rows are distributed by the primary key, and so by whatever takes its place.</summary>
    private bool IsDistributedByKey => table.Distribution.Columns.SequenceEqual(table.PrimaryIndex!.Parts.Select(part => part.Ordinal));

    private void GiveUpKey()
    {
        if (table.Columns.Any(column => column.IsForeign))
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"the primary key of table \"{table.Name}\", which was created by Tarantool, cannot be dropped", hint: "Make a new table with CREATE TABLE, and fill it with INSERT ... SELECT.");
        }

        context.ReadRows(table);
        TableExtras extras = context.State.ExtrasOf(table.SpaceId);
        context.PutIndex(
            table.PrimaryIndex!, context.FreeName($"{table.Name}_{ColumnDef.RowIdName}_idx", [], table.Name), table.Columns);
        context.PutExtras(table.SpaceId, extras with { PrimaryKeyName = null, Indexes = extras.Indexes.Remove(0) });
        hasLostKey = true;
        Reload();
    }

    /// <summary>True for an action that would take the index of a dropped key for a living one.</summary>
    private static bool NeedsNoLostKey(AlterAction action) =>
        action is DropColumnAction or AlterTypeAction or AlterNotNullAction { IsNotNull: false } or AddConstraintAction { Constraint: TableForeignKey }
        || (action is AddColumnAction add && add.Column.Constraints.Any(constraint => constraint is ReferencesConstraint));

    /// <summary>The row id takes the place of a key that was dropped; nothing when there is none.</summary>
    private void ReplaceLostKey()
    {
        if (!hasLostKey)
        {
            return;
        }

        int ordinal = table.FindColumn(ColumnDef.RowIdName) is >= 0 and var found && table.Columns[found].IsHidden ? found : AddRowId();
        KeepRowsByRowId(ordinal, IsDistributedByKey || table.IsUnlogged ? [] : table.Distribution.Columns);
    }

    /// <summary>SET NOT NULL and DROP NOT NULL, which decide whether the distribution key can follow the row id.</summary>
    private void ChangeNotNull(int ordinal, bool isNotNull)
    {
        int rowId = table.Distribution.Columns.Contains(ordinal) ? RowKeys.IdOrdinal(table) : -1;
        if (rowId >= 0 && !isNotNull)
        {
            KeepRowsByRowId(rowId, []);
        }

        SetNotNull(ordinal, isNotNull);

        // A placed table needs no other key, and would have to come to the home for one.
        if (rowId >= 0 && isNotNull && table is { IsUnlogged: false, Replicaset: null })
        {
            Reload();
            KeepRowsByRowId(rowId, table.Distribution.Columns);
        }
    }

    /// <summary>Distributes the table by its key when a column outside that key is dropped from the distribution key.</summary>
    private void StopDistributingBy(int ordinal)
    {
        int rowId = RowKeys.IdOrdinal(table);
        int[] key = rowId >= 0 ? [rowId] : [.. table.PrimaryIndex!.Parts.Select(part => part.Ordinal)];
        if (!table.Distribution.Columns.Contains(ordinal) || key.Contains(ordinal))
        {
            return;
        }

        context.NeedRows(table);
        Distribution byKey = table.Distribution with { Columns = key };
        context.PutPicoTable(table.SpaceId, table.Name, byKey, table.Columns, table.Owner, table.IsUnlogged);
        Reload();
        if (rowId >= 0)
        {
            KeepRowsByRowId(rowId, []);
        }
    }

    private void KeepRowsByRowId(int rowId, IReadOnlyList<int> distribution)
    {
        IndexPart[] parts = RowIdKey.Parts(context, table.Columns, rowId, distribution);
        if (hasLostKey || !parts.Select(part => part.Ordinal).SequenceEqual(table.PrimaryIndex!.Ordinals))
        {
            if (parts.Length > 1)
            {
                RowIdSequences.StopRepeating(context, table);
                Reload();
            }

            KeepRowsBy(table.PrimaryIndex!.Name, parts);
        }
    }

    /// <summary>Numbers the rows in their present order; gives the new column's ordinal.</summary>
    private int AddRowId()
    {
        if (table.FindColumn(ColumnDef.RowIdName) >= 0)
        {
            throw Refusal(SqlStates.DuplicateColumn, ColumnDef.RowIdName, "has the name that a table without a primary key needs for its row id", "rename the column first");
        }

        ColumnDef column = CreateTable.RowId(KeyFields.PlaceOfNewColumn(context, table)) with { IsNullable = true };
        KeyFields.PutColumn(context, table, WithSequence(column, SequenceOptions.None));
        Reload();
        ColumnCodec codec = ColumnCodec.For(column.Type);
        long count = 0;
        WriteRowsAnew(tuple => FieldRewrite.WithField(table, tuple, column.Ordinal, codec, Datum.Int(++count)));
        SetNotNull(column.Ordinal, true);
        Reload();
        context.Transaction.SetSequenceValue(DropDdl.OwnedBy(context, table).First(own => own.OwnerColumnNumber == column.Ordinal + 1).SequenceId, count + 1, isCalled: false);
        return column.Ordinal;
    }

    /// <summary>Gives index 0 other parts; 23505 when two rows have the same.</summary>
    private void KeepRowsBy(string index, IReadOnlyList<IndexPart> parts)
    {
        context.Evaluation.PendingChecks?.RequireNone(context.Transaction, table);
        Distribution old = table.Distribution;
        int[] ordinals = [.. parts.Select(part => part.Ordinal)];
        bool follows = IsDistributedByKey && !old.Columns.All(ordinals.Contains);
        context.CheckKey(table, parts, distributes: follows);
        if (follows && context.MustLeaveHome(table)
            && table.Indexes.Any(other => other is { IsUnique: true, IsPrimary: false } && ordinals.Except(other.Parts.Select(part => part.Ordinal)).Any()))
        {
            throw DdlContext.CannotBeIn(table, ordinals);
        }

        context.NeedRows(table);
        if (context.Transaction.HasChangedCommitted(table.SpaceId))
        {
            WriteRowsAnew(tuple => tuple.ToArray());
        }

        DuplicateKey.NameIn(context, table, parts, null, () => context.PutIndex(table.SpaceId, 0, index, true, parts, table.Columns));
        if (follows)
        {
            context.PutPicoTable(table.SpaceId, table.Name, old with { Columns = ordinals }, table.Columns, table.Owner, table.IsUnlogged);
        }

        hasLostKey = false;
        Reload();
    }

    /// <summary>Storage knows a changed row by its primary key, so that cannot change under it. In a table that was emptied, all rows are the transaction's own.</summary>
    private void WriteRowsAnew(Func<ReadOnlySpan<byte>, byte[]> change)
    {
        context.ReadRows(table);
        var rows = new List<byte[]>();
        using (IndexCursor cursor = context.Transaction.OpenCursor(table.SpaceId, 0, KeyRange.All, false))
        {
            while (cursor.MoveNext())
            {
                context.Evaluation.ThrowIfCancelled();
                rows.Add(change(cursor.Current));
            }
        }

        context.Writer.Truncate(table.SpaceId);
        foreach (byte[] row in rows)
        {
            context.Evaluation.ThrowIfCancelled();
            SystemWriter.Check(context.Transaction.Insert(table.SpaceId, row));
        }

        Reload();
    }
}
