using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Types;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Execution;

/// <summary>A compiled check.</summary>
/// <param name="Leaf">The leaf of a routed table whose rows it is for; null for all rows.</param>
internal sealed record CheckShape(string Name, CheckKind Kind, Evaluator Condition, Partition? Leaf = null);

/// <summary>A compiled assignment.</summary>
internal sealed record AssignmentShape(int Ordinal, Evaluator Value);

/// <summary>
/// A table as writes see it: tuples from rows, constraints, and the errors that PostgreSQL's clients expect. Immutable.
/// Rows are arrays whose slots are the ordinals of the table's columns.
/// </summary>
internal sealed class WriteTarget
{
    private readonly ColumnCodec[] codecs;
    private readonly ColumnCodec[] keyCodecs;
    private readonly int[] keyOrdinals;
    private readonly bool[] notNull;

    /// <summary>By ordinal: the type of a column that a value may outgrow, else null.</summary>
    private readonly SqlType?[] narrow;
    private readonly CheckShape[] checks;
    private readonly CheckShape[] guards;
    private readonly CheckShape[] views;
    private readonly KeyWatch? keys;
    private readonly (int Ordinal, Evaluator Value)[] generated;

    /// <summary>Hidden fields of indexes. A constraint may protect their expressions from errors, so they are computed after it.</summary>
    private readonly (int Ordinal, Evaluator Value)[] indexKeys;

    /// <summary>Its rows are looked at again when the statement or the transaction ends (<see cref="PendingChecks"/>).</summary>
    private readonly bool isWatched;

    /// <summary>Errors tell no values: policies or a view may hide them from the user.</summary>
    private readonly bool hidesValues;

    /// <param name="triggers">Null for the table's own.</param>
    public WriteTarget(TableDef table, CheckShape[] checks, LeafBound? bound = null, TableTriggers? triggers = null)
    {
        Table = table;
        Bound = bound;
        keys = KeyWatch.Of(table);
        Triggers = triggers ?? TableTriggers.Of(table);
        Exclusions = ExclusionGuard.Of(table);
        this.checks = [.. checks.Where(check => check.Kind == CheckKind.Constraint)];
        views = [.. checks.Where(check => check.Kind == CheckKind.View)];
        guards = [.. checks.Where(check => check.Kind is CheckKind.NewRow or CheckKind.TakenRow or CheckKind.ChangedRow or CheckKind.TakenThroughView)];
        isWatched = table.IsEmptiedAtCommit || table.Indexes.Any(index => index.IsDeferrable);
        hidesValues = guards.Length > 0 || views.Length > 0;
        TableIndex primary = table.PrimaryIndex
            ?? throw new DbException(SqlStates.ObjectNotInPrerequisiteState, $"table \"{table.Name}\" has no primary key in storage yet");
        codecs = [.. table.Columns.Select(TableCodecs.Of)];
        keyOrdinals = [.. primary.Parts.Select(part => part.Ordinal)];
        keyCodecs = TableCodecs.OfKey(table, primary);
        narrow = [.. table.Columns.Select(column => WidenedColumns.NarrowTypeOf(table, column.Ordinal))];
        notNull = [.. table.Columns.Select(column => !column.IsNullable)];
        foreach (int ordinal in keyOrdinals)
        {
            notNull[ordinal] = true;
        }

        ILookup<bool, (int Ordinal, Evaluator Value)> computed = checks.Where(check => check.Kind == CheckKind.Generated)
            .Select(check => (table.Columns.First(column => column.Name == check.Name).Ordinal, check.Condition))
            .ToLookup(one => table.Columns[one.Ordinal].GeneratedText is null && !notNull[one.Ordinal]);
        (generated, indexKeys) = ([.. computed[false]], [.. computed[true]]);
    }

    public TableDef Table { get; }

    /// <summary>Null for a table without triggers.</summary>
    public TableTriggers? Triggers { get; }

    /// <summary>Null for a table without exclusion constraints.</summary>
    public ExclusionGuard? Exclusions { get; }

    /// <summary>Null for a table that is in no tree of partitions.</summary>
    public LeafBound? Bound { get; }

    /// <summary>Of the whole row.</summary>
    public RowDecoder Decoder => field ??= RowDecoder.InPlace(Table, Enumerable.Range(0, Width));

    /// <summary>The table that the statement names. Its privileges decide what errors may show.</summary>
    private TableDef Named => Bound?.Columns?.Named ?? Table;

    public uint SpaceId => Table.SpaceId;

    public int Width => codecs.Length;

    public bool HasGuards => guards.Length > 0;

    public bool HasChecks => checks.Length + guards.Length + views.Length + generated.Length + indexKeys.Length > 0 || Bound is { IsRouted: false };

    /// <summary>The whole row as a tuple.</summary>
    public void WriteTuple(Datum[] row, TupleWriter writer, Transaction transaction)
    {
        writer.Begin(codecs.Length);
        MsgPackWriter output = writer.Output;
        for (int i = 0; i < codecs.Length; i++)
        {
            MemberVersions.RequireForm(transaction, codecs[i], row[i]);
            codecs[i].Write(row[i], output);
        }
    }

    /// <summary>
    /// Notes a new row for the end of the statement: the columns that it has outgrown, and checks that wait. Check options of views are asked here,
    /// because they do not concern a row that ON CONFLICT leaves out.
    /// </summary>
    public void NoteInserted(Datum[] row, ReadOnlySpan<byte> tuple, ExecutionContext context)
    {
        CheckViews(row, context);
        NoteNew(row, tuple, context);
        Triggers?.After(Parsing.TriggerKind.Insert, null, row, [], context.Triggers);
    }

    /// <summary>Notes a row that an UPDATE is about to move here from another leaf.</summary>
    public void NoteMoved(WriteTarget from, ReadOnlySpan<byte> old, Datum[] row, ReadOnlySpan<byte> tuple, ExecutionContext context)
    {
        keys?.MovedFrom(from.keys, old, tuple, context);
        NoteNew(row, tuple, context);
    }

    private void NoteNew(Datum[] row, ReadOnlySpan<byte> tuple, ExecutionContext context)
    {
        for (int i = 0; i < narrow.Length; i++)
        {
            NoteWidth(i, row[i], context);
        }

        Watch(tuple, context);
        keys?.Inserted(row, context);
    }

    /// <summary>Notes a row that is about to be deleted, for the foreign keys that refer to it.</summary>
    public void NoteDeleted(ReadOnlySpan<byte> old, ExecutionContext context) => keys?.Deleted(old, context);

    /// <summary>Notes a row that is about to be replaced by a tuple which <see cref="WriteChanged"/> has not made.</summary>
    public void NoteReplaced(ReadOnlySpan<byte> old, ReadOnlySpan<byte> tuple, ExecutionContext context) => keys?.Updated(old, tuple, context);

    /// <summary>Computes fields of a new row, and of the assigned values that it was made with.</summary>
    private static void Compute(
        (int Ordinal, Evaluator Value)[] fields, Datum[] row, AssignmentShape[] assignments, Span<Datum> values, ExecutionContext context)
    {
        foreach ((int ordinal, Evaluator value) in fields)
        {
            row[ordinal] = value.Evaluate(row, context);
            for (int i = 0; i < values.Length; i++)
            {
                values[i] = row[assignments[i].Ordinal];
            }
        }
    }

    private void Watch(ReadOnlySpan<byte> tuple, ExecutionContext context)
    {
        if (isWatched)
        {
            context.Evaluation.PendingChecks?.Add(context.Transaction, SpaceId, tuple);
        }
    }

    private void NoteWidth(int ordinal, in Datum value, ExecutionContext context)
    {
        if (narrow[ordinal] is { } type && !NarrowIntegers.Fits(value, type))
        {
            context.NoteOutgrown(Table, ordinal, type);
        }
    }

    /// <summary>The primary key of a row.</summary>
    public void WriteKey(Datum[] row, TupleWriter writer)
    {
        writer.Begin(keyOrdinals.Length);
        for (int i = 0; i < keyOrdinals.Length; i++)
        {
            keyCodecs[i].Write(row[keyOrdinals[i]], writer.Output);
        }
    }

    /// <summary>The primary key of a tuple, copied as bytes.</summary>
    public void WriteKeyOf(ReadOnlySpan<byte> tuple, TupleWriter writer)
    {
        var reader = new TupleReader(tuple);
        writer.Begin(keyOrdinals.Length);
        foreach (int ordinal in keyOrdinals)
        {
            writer.WriteRaw(reader.Raw(ordinal));
        }
    }

    /// <summary>
    /// An old tuple with some fields replaced; fields that nobody assigned are copied as bytes, also those behind the table's columns.
    /// </summary>
    /// <param name="assignments">Sorted by ordinal.</param>
    public void WriteChanged(ReadOnlySpan<byte> old, AssignmentShape[] assignments, ReadOnlySpan<Datum> values, TupleWriter writer, ExecutionContext context)
    {
        var reader = new MsgPackReader(old);
        int present = reader.ReadArrayHead();
        int count = assignments.Length == 0 ? present : Math.Max(present, assignments[^1].Ordinal + 1);
        writer.Begin(count);
        MsgPackWriter output = writer.Output;
        int field = 0;
        for (int i = 0; i < assignments.Length; i++)
        {
            int ordinal = assignments[i].Ordinal;
            int from = reader.Position;
            for (; field < ordinal && field < present; field++)
            {
                reader.Skip();
            }

            output.WriteRaw(old[from..reader.Position]);
            for (; field < ordinal; field++)
            {
                output.WriteRaw(Table.Columns[field].AbsentField);
            }

            MemberVersions.RequireForm(context.Transaction, codecs[ordinal], values[i]);
            codecs[ordinal].Write(values[i], output);
            NoteWidth(ordinal, values[i], context);
            if (field < present)
            {
                reader.Skip();
            }

            field++;
        }

        if (field < present)
        {
            output.WriteRaw(reader.Rest);
        }

        Watch(writer.Written, context);
        keys?.Updated(old, writer.Written, context);
    }

    /// <summary>42501 when a policy for rows of this kind does not let the row pass; 55000 when a view hides it.</summary>
    public void Guard(CheckKind kind, Datum[] row, ExecutionContext context)
    {
        foreach (CheckShape guard in guards)
        {
            if (guard.Kind == kind && !guard.Condition.Holds(row, context))
            {
                if (kind == CheckKind.TakenThroughView)
                {
                    throw new DbException(SqlStates.ObjectNotInPrerequisiteState, $"conflicting row is not visible through view \"{guard.Name}\"");
                }

                string name = guard.Name.Length == 0 ? "" : $" \"{guard.Name}\"", what = kind == CheckKind.TakenRow ? " (USING expression)" : "";
                throw new DbException(SqlStates.InsufficientPrivilege, $"new row violates row-level security policy{name}{what} for table \"{Named.Name}\"") { SchemaName = Named.Schema, TableName = Named.Name, IsOfRows = true };
            }
        }
    }

    /// <summary>Computes the generated fields of the whole new version of a row, and checks policies, constraints and views.</summary>
    public void Complete(Datum[] row, AssignmentShape[] assignments, Span<Datum> values, ExecutionContext context, CheckKind kind)
    {
        CompleteWhole(row, assignments, values, context, kind);
        CheckViews(row, context);
    }

    /// <summary>As <see cref="Complete"/>, for a row that is going to be inserted. <see cref="NoteInserted"/> checks its views.</summary>
    public void CompleteNew(Datum[] row, ExecutionContext context) => CompleteWhole(row, [], [], context, CheckKind.NewRow);

    private void CompleteWhole(Datum[] row, AssignmentShape[] assignments, Span<Datum> values, ExecutionContext context, CheckKind kind)
    {
        Compute(generated, row, assignments, values, context);
        Guard(kind, row, context);
        for (int i = 0; i < notNull.Length; i++)
        {
            if (notNull[i] && row[i].IsNull)
            {
                throw NotNullViolation(i, row, context);
            }
        }

        CheckConstraints(row, context);
        Compute(indexKeys, row, assignments, values, context);
    }

    /// <summary>As <see cref="Complete"/>, for a row that has only its assigned columns and those that the checks read.</summary>
    public void CompleteChanged(
        Datum[] row, ReadOnlySpan<byte> old, AssignmentShape[] assignments, Span<Datum> values, ExecutionContext context)
    {
        Compute(generated, row, assignments, values, context);
        var unread = new UnreadColumns(old, assignments);
        Guard(CheckKind.NewRow, row, context);
        foreach (AssignmentShape assignment in assignments)
        {
            if (notNull[assignment.Ordinal] && row[assignment.Ordinal].IsNull)
            {
                throw NotNullViolation(assignment.Ordinal, unread.Complete(Table, row), context);
            }
        }

        CheckConstraints(row, context, unread);
        Compute(indexKeys, row, assignments, values, context);
        CheckViews(row, context);
    }

    private void CheckViews(Datum[] row, ExecutionContext context)
    {
        foreach (CheckShape view in views)
        {
            if (!view.Condition.Holds(row, context))
            {
                throw new DbException(SqlStates.WithCheckOptionViolation, $"new row violates check option for view \"{view.Name}\"");
            }
        }
    }

    private void CheckConstraints(Datum[] row, ExecutionContext context, UnreadColumns unread = default)
    {
        if (Bound is { IsRouted: false } && !Bound.Holds(row, context))
        {
            throw PartitionRoute.Outside(Table, FailingRow(unread.Complete(Table, row), context));
        }

        foreach (CheckShape check in checks)
        {
            if (check.Condition.Test(row, context) == Truth.False)
            {
                unread.Complete(Table, row);
                throw new DbException(SqlStates.CheckViolation, $"new row for relation \"{Table.Name}\" violates check constraint \"{check.Name}\"", FailingRow(row, context))
                {
                    SchemaName = Table.Schema, TableName = Table.Name, ConstraintName = check.Name,
                };
            }
        }
    }

    /// <summary>23502.</summary>
    private DbException NotNullViolation(int ordinal, Datum[] row, ExecutionContext context) => new(
        SqlStates.NotNullViolation, $"null value in column \"{Table.Columns[ordinal].Name}\" of relation \"{Table.Name}\" violates not-null constraint",
        FailingRow(row, context))
    {
        SchemaName = Table.Schema, TableName = Table.Name, ColumnName = Table.Columns[ordinal].Name,
    };

    /// <summary>23505 for a tuple that was to be written.</summary>
    public DbException UniqueViolation(IndexDef? storageIndex, ReadOnlySpan<byte> tuple, ExecutionContext context)
    {
        var row = new Datum[Width];
        Decoder.Decode(tuple, row);
        return UniqueViolation(storageIndex, row, context);
    }

    /// <summary>23505 for a row that was to be written.</summary>
    public DbException UniqueViolation(IndexDef? storageIndex, Datum[] row, ExecutionContext context)
    {
        TableIndex index = IndexOf(storageIndex);
        (TableDef named, TableIndex shown) = Bound?.OwnIndex(index) ?? (Table, index);
        string columns = string.Join(", ", shown.Keys.Select((key, i) => key.Text is null ? named.Columns[key.Ordinal].Name : PrintedIndexText.For(named, shown, context.Evaluation, isPretty: true).Column(i)));
        IEnumerable<int> fields = index.Keys.Select((key, i) => key.Text is null ? key.Ordinal : index.PartOf(i).Ordinal);
        string values = string.Join(", ", fields.TakeLast(shown.Keys.Count)
            .Select(field => ShownValues.Text(row[field], Table.Columns[field].Type, context)));
        IEnumerable<int> ordinals = index.Keys.TakeLast(shown.Keys.Count).Select(key => key.Text is null ? key.Ordinal : -1);
        bool isShown = !hidesValues && !index.Keys.Any(key => key is { IsImaged: true, Text: not null })
            && ShownValues.AreReadable(Named, Bound?.Columns is { } map ? ordinals.Select(map.InNamed) : ordinals, context);
        return new DbException(
            SqlStates.UniqueViolation, $"duplicate key value violates unique constraint \"{shown.Name}\"", !isShown ? null : $"Key ({columns})=({values}) already exists.")
        {
            SchemaName = named.Schema, TableName = named.Name, ConstraintName = shown.Name,
        };
    }

    /// <summary>The table's index that storage named.</summary>
    public TableIndex IndexOf(IndexDef? storageIndex) =>
        Table.Indexes.FirstOrDefault(index => index.Storage.Id == (storageIndex?.Id ?? 0)) ?? Table.Indexes[0];

    /// <summary>Null where policies hide rows: some of it may be of one that the user does not see.</summary>
    private string? FailingRow(Datum[] row, ExecutionContext context) => hidesValues ? null : ShownValues.FailingRow(Named, Bound?.Columns?.ToNamed(row) ?? row, context);

    /// <summary>40001: the row was changed by somebody else since the transaction's view.</summary>
    public static DbException SerializationFailure() =>
        new(SqlStates.SerializationFailure, "could not serialize access due to concurrent update", hint: "run the transaction again");
}
