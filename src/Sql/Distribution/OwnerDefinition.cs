using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// What other replicasets can do with a spread table that a transaction has altered (docs/internals/schema-changes.md).
///
/// They have only the committed definition. At the commit they apply the transaction's rows first, and then each of its definitions in
/// turn. So a row that is written there must be valid under all of these.
/// </summary>
internal sealed class OwnerDefinition(SpaceDef committed, Transaction transaction)
{
    private readonly SpaceDef current = transaction.Schema.Space(committed.Id)!;

    /// <summary>True when they can find a row by each unique key of the table.</summary>
    public bool HasKeys => current.Indexes.All(index => !index.IsUnique || HasIndex(index));

    private SpaceDef[] All => field ??= [committed, .. transaction.DefinitionsOf(committed.Id)];

    /// <summary>True when they can search an index of the table.</summary>
    public bool HasIndex(IndexDef index) => IsIn(committed, index, current)
        && index.Parts.Zip(committed.Index(index.Id)!.Parts).All(pair => pair.Second.IsNullable || !pair.First.IsNullable);

    /// <summary>True when they take all rows that the table does, and refuse the same duplicates. The home checks all else.</summary>
    public bool TakesRows(TableDef table) => AreKeysIn(current, committed)
        && Array.TrueForAll(All, space => AreKeysIn(committed, space) && table.Columns.All(column => Accepts(space, column)));

    /// <summary>True when DDL may give some columns any new values there. Two rows may have the same value until its end.</summary>
    public bool TakesValues(TableDef table, int[] ordinals) =>
        table.Columns.Take(ordinals.Max() + 1).Where(column => ordinals.Contains(column.Ordinal) || HasLostDefault(column)).All(column =>
            Array.TrueForAll(All, space => Accepts(space, column)
                && !space.Indexes.Any(index => index.IsUnique && index.Parts.Any(part => part.Field == column.Ordinal))));

    /// <summary>True when a row that grows beyond the column gets NULL there, in place of an earlier <see cref="MissingValue"/>.</summary>
    private bool HasLostDefault(ColumnDef column) =>
        column.Missing is null && Array.Exists(All, space => space.Format.ElementAtOrDefault(column.Ordinal)?.Missing is not null);

    private static bool AreKeysIn(SpaceDef space, SpaceDef other) =>
        other.Indexes.All(index => !index.IsUnique || IsIn(space, index, other));

    /// <summary>True when a definition has an index of another one, with the same id, rows and order.</summary>
    private static bool IsIn(SpaceDef space, IndexDef index, SpaceDef other) => space.Index(index.Id) is { } own
        && (own.IsUnique, own.IsPartial, own.NullsAreEqual) == (index.IsUnique, index.IsPartial, index.NullsAreEqual)
        && own.Parts.Select(part => OrderOf(space, part)).SequenceEqual(index.Parts.Select(part => OrderOf(other, part)));

    private static (KeyPart Part, MissingValue? Missing) OrderOf(SpaceDef space, KeyPart part) =>
        (part with { IsNullable = true }, space.Format.ElementAtOrDefault(part.Field)?.Missing);

    /// <summary>True when the format and the indexes of a definition can hold every value of a column.</summary>
    private static bool Accepts(SpaceDef space, ColumnDef column)
    {
        // A dropped column gets no value but NULL.
        FieldDef? format = space.Format.ElementAtOrDefault(column.Ordinal);
        return (column.IsDropped || format is null or { Type: FieldType.Any } || format.Type == column.FieldType)
            && (!column.IsNullable || format?.IsNullable != false)
            && space.Indexes.SelectMany(index => index.Parts).All(part => part.Field != column.Ordinal
                || ((part.IsNullable || !column.IsNullable) && (column.IsDropped || part.Type == KeyTypeOf(column))));
    }

    private static FieldType? KeyTypeOf(ColumnDef column) =>
        column.FieldType == FieldType.Unsigned ? FieldType.Unsigned : Types.ColumnCodec.KeyPartType(column.Type);
}
