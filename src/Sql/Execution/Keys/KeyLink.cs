using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>A foreign key with its two tables as one catalog has them: finds and locks single rows of either, and words the errors. One thread at a time.</summary>
internal sealed class KeyLink
{
    private readonly RowLocator children, parents;

    /// <summary>Null when all values of the child are the parent's as they are.</summary>
    private readonly KeyConversion[]? conversions;

    /// <summary>Decode the key's values, by the space of the child's row.</summary>
    private readonly Dictionary<uint, RowDecoder> childValues = [];
    private readonly TupleWriter primary = new();

    public KeyLink(CatalogSnapshot catalog, ForeignKey key)
    {
        Key = key;
        Child = catalog.Reached(catalog.FindTableBySpace(key.Space)!);
        Parent = catalog.Reached(catalog.FindTableBySpace(key.ParentSpace)!);
        (ChildHolders, ParentHolders) = (Child.Holders, Parent.Holders);
        Indexes = new ParentIndexes(key, Parent);
        (children, parents) = (LocatorOf(Child), LocatorOf(Parent));
        KeyConversion[] all = [.. key.Columns.Zip(key.ParentColumns, (own, other) => KeyConversion.Of(key, Child.Columns[own], Parent.Columns[other]))];
        conversions = Array.TrueForAll(all, conversion => conversion.KeepsValues) ? null : all;

        RowLocator LocatorOf(TableDef table) => new(table, [.. Enumerable.Range(key.Columns.Count, table.RowKey.Count())]);
    }

    public ForeignKey Key { get; }

    public TableDef Child { get; }

    public TableDef Parent { get; }

    /// <inheritdoc cref="TableDef.Holders"/>
    public IReadOnlyList<TableDef> ChildHolders { get; }

    /// <inheritdoc cref="TableDef.Holders"/>
    public IReadOnlyList<TableDef> ParentHolders { get; }

    public ParentIndexes Indexes { get; }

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
        && ordinals.All(ordinal => RelationRights.MayShow(users, user, table, ordinal + 1, []));

    /// <summary>The key's columns in one of <see cref="ChildHolders"/>.</summary>
    public int[] OrdinalsIn(TableDef holder) => [.. Key.Columns.Select(ordinal => holder.FindColumn(Child.Columns[ordinal].Name))];

    /// <summary>The key's values in a stored row of one of <see cref="ChildHolders"/>.</summary>
    public Datum[] ValuesOf(TableDef holder, ReadOnlySpan<byte> child)
    {
        if (!childValues.TryGetValue(holder.SpaceId, out RowDecoder? decoder))
        {
            childValues[holder.SpaceId] = decoder = RowDecoder.ForColumns(holder, OrdinalsIn(holder));
        }

        var values = new Datum[Key.Columns.Count];
        decoder.Decode(child, values);
        return values;
    }

    /// <summary>Values of a child in the parent's types. One that no value there equals becomes NULL.</summary>
    public Datum[] ToParent(Datum[] values, EvaluationContext evaluation) =>
        conversions is null ? values : [.. values.Select((value, i) => conversions[i].Convert(value, evaluation))];

    /// <summary>Returns the position of the first child whose parent is not in the statement's view, or -1.</summary>
    /// <param name="rows">The key's values in each child.</param>
    public int FindOrphan(Datum[][] rows, EvaluationContext evaluation, Transaction transaction, SpreadRows? spread)
    {
        Datum[][] wanted = Array.ConvertAll(rows, values => ToParent(values, evaluation));
        int first = rows.Length;
        foreach (IGrouping<ParentIndex?, int> group in Enumerable.Range(0, rows.Length).GroupBy(place => Indexes.For(wanted[place])))
        {
            int missing = group.Key?.FindMissing(group.Select(place => wanted[place]), transaction, spread) ?? 0;
            first = missing < 0 ? first : Math.Min(first, group.ElementAt(missing));
        }

        return first < rows.Length ? first : -1;
    }

    /// <summary>
    /// Locks the parent with these values FOR KEY SHARE. Not null: to be called again behind that.
    /// A transaction that keeps its view finds only a parent that the view has, and gets 40001 when that is gone.
    /// </summary>
    public Task? LockParent(Datum[] values, ExecutionContext context, out bool isFound)
    {
        isFound = false;
        return Indexes.For(values)?.Lock(values, context, out isFound);
    }

    /// <summary>The bucket in which <see cref="LockParent"/> looks for these values; null when it is not known.</summary>
    public int? BucketOfParent(Datum[] values) => Parent.IsRouted ? null : Indexes.For(values)?.BucketOf(values);

    /// <summary>The space and the primary key of a row of a query of <see cref="Parents"/>.</summary>
    public (uint Space, ReadOnlyMemory<byte> Key) KeyOfParent(Datum[] row) =>
        (parents.WriteKey(row, primary)!.SpaceId, primary.Written.ToArray());

    /// <summary>Locks a child FOR KEY SHARE. Not null: to be called again behind that.</summary>
    /// <param name="row">As <see cref="KeyStatements.Find"/> gives it.</param>
    /// <param name="values">The key's values when the newest version of the row has them still; else null.</param>
    public Task? LockChild(Datum[] row, ExecutionContext context, out Datum[]? values)
    {
        TableDef holder = children.WriteKey(row, primary)!;
        Task? wait = context.ShareKey(holder.SpaceId, primary.Written, out ReadOnlySpan<byte> latest);
        values = !latest.IsEmpty && ValuesOf(holder, latest) is var now && RowEquality.Instance.Equals(now, row[..now.Length]) ? now : null;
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
}
