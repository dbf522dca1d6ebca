using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>A foreign key with its two tables as one catalog has them: finds and locks single rows of either, and words the errors. One thread at a time.</summary>
internal sealed class KeyLink
{
    private readonly TableIndex index;
    private readonly ColumnCodec[] indexCodecs;
    private readonly ColumnCodec[] childKeyCodecs;
    private readonly ColumnCodec[] parentKeyCodecs;

    /// <summary>For each part of the index, its place among the key's columns.</summary>
    private readonly int[] places;

    /// <summary>Null when all values of the child are the parent's as they are.</summary>
    private readonly KeyConversion[]? conversions;
    private readonly RowDecoder childValues;
    private readonly TupleWriter probe = new();
    private readonly TupleWriter primary = new();

    /// <summary>For each column of the parent's distribution key, its place in the index.</summary>
    private int[]? keyInIndex;

    public KeyLink(CatalogSnapshot catalog, ForeignKey key)
    {
        Child = catalog.FindTableBySpace(key.Space)!;
        if (catalog.PartitionOf(Child) is { Parent: not null } leaf)
        {
            (Child, key) = (leaf.Reached, ReachedTables.InRoot(leaf, key));
        }

        Key = key;
        Parent = catalog.FindTableBySpace(key.ParentSpace)!;
        index = key.IndexIn(Parent) ?? throw NoIndex(Parent);
        indexCodecs = TableCodecs.OfKey(Parent, index);
        childKeyCodecs = TableCodecs.OfKey(Child, Child.PrimaryIndex!);
        parentKeyCodecs = TableCodecs.OfKey(Parent, Parent.PrimaryIndex!);
        places = [.. index.Parts.Select(part => key.ParentColumns.ToList().IndexOf(part.Ordinal))];
        KeyConversion[] all = [.. key.Columns.Zip(key.ParentColumns, (own, other) => KeyConversion.Of(key, Child.Columns[own], Parent.Columns[other]))];
        conversions = Array.TrueForAll(all, conversion => conversion.KeepsValues) ? null : all;
        childValues = RowDecoder.ForColumns(Child, key.Columns);
    }

    public ForeignKey Key { get; }

    public TableDef Child { get; }

    public TableDef Parent { get; }

    /// <summary>Statements over the children of values that a parent had.</summary>
    public KeyStatements ByParentValues => field ??= new KeyStatements(Key, Child, ParentTypes);

    /// <summary>The same queries over the parent.</summary>
    public KeyStatements Parents => field ??= new KeyStatements(Key with { Columns = Key.ParentColumns }, Parent, ParentTypes);

    /// <summary>Statements over the children that have values of their own types.</summary>
    public KeyStatements ByChildValues => field ??= new KeyStatements(Key, Child, [.. Key.Columns.Select(ordinal => Child.Columns[ordinal].Type)]);

    private SqlType[] ParentTypes => [.. Key.ParentColumns.Select(ordinal => Parent.Columns[ordinal].Type)];

    public static DbException NoIndex(TableDef parent) =>
        new(SqlStates.InvalidForeignKey, $"there is no unique constraint matching given keys for referenced table \"{parent.Name}\"");

    /// <summary>Errors tell values only to who could read them.</summary>
    /// <param name="ordinals">The columns of the values; -1 stands for the whole table.</param>
    public static bool MayRead(UserCatalog users, uint user, TableDef table, IEnumerable<int> ordinals) =>
        !new RowPolicies(users, user).Count(table, user)
        && ordinals.All(ordinal => RelationRights.MayShow(users, user, table, ShownValues.NumberOf(table, ordinal), []));

    /// <summary>The key's values in a stored row of the child.</summary>
    public Datum[] ValuesOf(ReadOnlySpan<byte> child)
    {
        var values = new Datum[places.Length];
        childValues.Decode(child, values);
        return values;
    }

    /// <summary>Values of a child in the parent's types. One that no value there equals becomes NULL.</summary>
    public Datum[] ToParent(Datum[] values, EvaluationContext evaluation) =>
        conversions is null ? values : [.. values.Select((value, i) => conversions[i].Convert(value, evaluation))];

    /// <summary>Returns the position of the first child whose parent is not in the statement's view, or -1.</summary>
    /// <param name="children">The key's values in each child.</param>
    public int FindOrphan(Datum[][] children, EvaluationContext evaluation, Transaction transaction, SpreadRows? spread)
    {
        var keys = new List<ReadOnlyMemory<byte>>(children.Length);
        while (keys.Count < children.Length && WriteProbe(ToParent(children[keys.Count], evaluation)))
        {
            keys.Add(probe.Written.ToArray());
        }

        int missing = spread?.Find(Parent.SpaceId) is { } parents
            ? spread.Transaction.FindMissing(parents, index.Storage.Id, keys)
            : keys.FindIndex(key => !transaction.TryGet(Parent.SpaceId, index.Storage.Id, key.Span, out _));
        return missing >= 0 || keys.Count == children.Length ? missing : keys.Count;
    }

    /// <summary>
    /// Locks the parent with these values FOR KEY SHARE. Not null: to be called again behind that.
    /// A transaction that keeps its view finds only a parent that the view has, and gets 40001 when that is gone.
    /// </summary>
    public Task? LockParent(Datum[] values, ExecutionContext context, out bool isFound)
    {
        isFound = false;
        bool keepsView = context.Transaction.KeepsView;
        if (!WriteProbe(values) || (keepsView && !context.TryGet(Parent.SpaceId, index.Storage.Id, probe.Written, out _)))
        {
            return null;
        }

        Task? wait = index.IsPrimary ? Lock(Parent, probe.Written, context, out isFound, out _) : LockByIndex(context, out isFound);
        return wait is null && !isFound && keepsView ? throw WriteTarget.SerializationFailure() : wait;
    }

    /// <summary>The bucket in which <see cref="LockParent"/> looks for these values; null when no parent can have them.</summary>
    public int? BucketOfParent(Datum[] values)
    {
        SpreadTable table = Parent.Spread!;
        keyInIndex ??= table.KeyInIndex(index.Ordinals) ?? [];
        return keyInIndex.Length == 0 ? SpreadTable.AllBuckets
            : WriteProbe(values) ? BucketHash.Of(probe.Written, keyInIndex, table.BucketCount)
            : null;
    }

    /// <summary>The primary key of a row of a query of <see cref="Parents"/>.</summary>
    public ReadOnlyMemory<byte> KeyOfParent(Datum[] row) => primary.WriteRow(parentKeyCodecs, row.AsSpan(places.Length)).ToArray();

    /// <summary>Locks a child FOR KEY SHARE. Not null: to be called again behind that.</summary>
    /// <param name="row">As <see cref="KeyStatements.Find"/> gives it.</param>
    /// <param name="values">The key's values when the newest version of the row has them still; else null.</param>
    public Task? LockChild(Datum[] row, ExecutionContext context, out Datum[]? values)
    {
        Task? wait = Lock(Child, primary.WriteRow(childKeyCodecs, row.AsSpan(places.Length)), context, out bool isFound, out ReadOnlySpan<byte> latest);
        values = isFound && ValuesOf(latest) is var now && RowEquality.Instance.Equals(now, row[..places.Length]) ? now : null;
        return wait;
    }

    /// <summary>23503 for values of a child without a parent.</summary>
    /// <param name="mayTell">False when the user may not read the values.</param>
    public DbException NotPresent(Datum[] values, bool mayTell, EvaluationContext evaluation) => Violation(
        $"insert or update on table \"{Child.Name}\" violates foreign key constraint \"{Key.Name}\"",
        RowEquality.HasNull(values) ? "MATCH FULL does not allow mixing of null and nonnull key values."
        : $"Key {(mayTell ? Text(Child, Key.Columns, values, evaluation) : "")}is not present in table \"{Parent.Name}\".");

    /// <summary>23503 for values of a child whose parent has gone.</summary>
    /// <param name="mayTell">False when the user may not read the values.</param>
    public DbException StillReferenced(Datum[] values, bool mayTell, EvaluationContext evaluation) => Violation(
        $"update or delete on table \"{Parent.Name}\" violates foreign key constraint \"{Key.Name}\" on table \"{Child.Name}\"",
        $"Key {(mayTell ? Text(Parent, Key.ParentColumns, ToParent(values, evaluation), evaluation) : "")}is still referenced from table \"{Child.Name}\".");

    private DbException Violation(string message, string detail) => new(SqlStates.ForeignKeyViolation, message, detail)
    {
        SchemaName = Child.Schema,
        TableName = Child.Name,
        ConstraintName = Key.Name,
    };

    private static string Text(TableDef table, IReadOnlyList<int> ordinals, Datum[] values, EvaluationContext evaluation)
    {
        ColumnDef[] columns = [.. ordinals.Select(ordinal => table.Columns[ordinal])];
        IEnumerable<string> texts = values.Zip(columns, (value, column) => value.IsNull ? "null" : TypeCodec.For(column.Type).ToText(value, evaluation.Types));
        return $"({string.Join(", ", columns.Select(column => column.Name))})=({string.Join(", ", texts)}) ";
    }

    /// <summary>False when no parent can have the values.</summary>
    private bool WriteProbe(Datum[] values)
    {
        probe.Begin(places.Length);
        for (int i = 0; i < places.Length; i++)
        {
            if (values[places[i]].IsNull)
            {
                return false;
            }

            indexCodecs[i].Write(values[places[i]], probe.Output);
        }

        return true;
    }

    /// <summary>Locks are on primary keys, so the row is looked for again behind its lock: the values may have gone to another meanwhile.</summary>
    private Task? LockByIndex(ExecutionContext context, out bool isFound)
    {
        byte[] locked = [];
        while (isFound = context.TryGetLatest(Parent.SpaceId, index.Storage.Id, probe.Written, out ReadOnlySpan<byte> tuple))
        {
            byte[] key = PendingChecks.KeyOf(tuple, Parent, Parent.PrimaryIndex!);
            if (key.AsSpan().SequenceEqual(locked))
            {
                break;
            }

            if (context.ShareKey(Parent.SpaceId, locked = key, out _) is { } wait)
            {
                return wait;
            }
        }

        return null;
    }

    private static Task? Lock(TableDef table, ReadOnlySpan<byte> key, ExecutionContext context, out bool isFound, out ReadOnlySpan<byte> latest)
    {
        Task? wait = context.ShareKey(table.SpaceId, key, out latest);
        isFound = !latest.IsEmpty;
        return wait;
    }
}
