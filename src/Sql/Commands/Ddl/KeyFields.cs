using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>
/// Hidden fields of a table's rows that hold what its partial and expression indexes are ordered by. Storage, replicas and Tarantool see
/// plain indexes over them. Every write computes them, as it does generated columns.
///
/// 1. Each expression has a field. A partial index has one more, its first part: true in the rows of the predicate, else NULL.
///    A key with NULL there is never a duplicate.
/// 2. They stand behind the columns, so that attribute numbers have no gaps: a new column takes the place of the first of them.
///    That rewrites the rows, so a large or spread table gets the gap instead. Clients see it as a dropped column.
/// 3. A field that no index has as a part is spare. It holds NULL or old values of its type, and the next index or column takes it.
/// </summary>
internal static class KeyFields
{
    private const int MostRowsToCloseGap = 10_000;

    /// <summary>The ordinal that a new column gets.</summary>
    public static int PlaceOfNewColumn(DdlContext context, TableDef table)
    {
        int end = table.Columns.Count;
        if ((context.IsSpread(table) || context.Transaction.EstimateRows(table.SpaceId) > MostRowsToCloseGap)
            && context.MembersKnow(ClusterFeature.MissingValues))
        {
            return end;
        }

        while (end > 0 && table.Columns[end - 1].IsKeyField)
        {
            end--;
        }

        return end;
    }

    /// <summary>Gives the table the fields of a new index, and fills them. Returns the index's parts; the catalog is loaded anew.</summary>
    public static IReadOnlyList<IndexPart> Add(DdlContext context, TableDef table, IndexDefinition definition, IndexExpressions expressions, CodeOwner owner)
    {
        context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
        (List<ColumnDef> columns, List<IndexPart> parts) = Lay(context.Catalog, table, definition, expressions, usesSpare: true);
        context.PutTable(table, table.Name, columns);
        context.Reload();
        Fill(context, context.Catalog.FindTableBySpace(table.SpaceId)!, parts, expressions, owner);
        CountFill(context, table, columns, parts);
        return parts;
    }

    /// <summary>The table's columns with the fields of a new index, and the index's parts.</summary>
    /// <param name="usesSpare">False if the fields must be NULL in all rows.</param>
    public static (List<ColumnDef> Columns, List<IndexPart> Parts) Lay(
        CatalogSnapshot catalog, TableDef table, IndexDefinition definition, IndexExpressions expressions, bool usesSpare)
    {
        List<ColumnDef> columns = [.. table.Columns];
        var spare = new Queue<ColumnDef>(
            columns.Where(column => usesSpare && column.IsKeyField && IndexOver(table, column.Ordinal) is null));
        List<IndexPart> parts = definition.Predicate is null ? [] : [new IndexPart(Take(SqlType.Bool), false)];
        parts.AddRange(definition.Keys.Select((key, i) =>
            new IndexPart(key.HasField ? Take(expressions.Keys[i].Type) : key.Ordinal, key.Descending)));
        return (columns, CollationDdl.Ordered(catalog, parts, definition, expressions));

        int Take(SqlType type)
        {
            if (spare.TryDequeue(out ColumnDef? free))
            {
                columns[free.Ordinal] = Field(free.Ordinal, type);
                return free.Ordinal;
            }

            columns.Add(Field(columns.Count, type));
            return columns.Count - 1;
        }
    }

    /// <summary>Computes the fields of an index anew in all rows: a function may give other values than it did.</summary>
    public static void Refill(DdlContext context, TableDef table, TableIndex index)
    {
        context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
        context.DeleteIndex(table.SpaceId, index.Storage.Id);
        context.Reload();
        CodeOwner owner = PartitionIndexes.OwnerOf(context.Catalog, table, index.Name);
        if (Fill(context, table, index.Parts, index.Expressions!.Value, owner) || index.Options.IsInvalid)
        {
            CountFill(context, table, table.Columns, index.Parts);
        }

        context.PutIndex(index, index.Name, table.Columns);
        IndexDdl.PutOptions(context, table, index.Storage.Id, index.Options with { IsInvalid = false });
    }

    /// <summary>Records that the hidden fields of an index were computed, and reloads the catalog.</summary>
    public static void CountFill(DdlContext context, TableDef table, IReadOnlyList<ColumnDef> columns, IEnumerable<IndexPart> parts) =>
        FieldRewrite.Count(context, table, parts.Select(part => part.Ordinal).Where(ordinal => columns[ordinal].IsKeyField));

    /// <summary>Writes the table with a new column at <see cref="PlaceOfNewColumn"/>, which no row has a value for.</summary>
    public static void PutColumn(DdlContext context, TableDef table, ColumnDef column)
    {
        List<ColumnDef> columns = [.. table.Columns];
        if (column.Ordinal == columns.Count)
        {
            context.PutTable(table, table.Name, [.. columns, column]);
            return;
        }

        (int from, int to) = (column.Ordinal, columns.Count);
        TableIndex? index = IndexOver(table, from);
        if (index is not null)
        {
            context.DeleteIndex(table.SpaceId, index.Storage.Id);
            columns.Add(Field(to, columns[from].Type));
        }

        context.Reload();
        context.ReadRows(table);
        FieldRewrite.Run(context, table, spread: null, index is null ? [from] : [from, to], (tuple, output) =>
        {
            output.WriteNil();
            output.WriteRaw(table.Columns[from].FieldIn(tuple));
        });
        columns[from] = column;
        context.PutTable(table, table.Name, columns);
        if (index is not null)
        {
            IndexPart[] parts = [.. index.Parts.Select(part => part.Ordinal == from ? part with { Ordinal = to } : part)];
            context.PutIndex(table.SpaceId, index.Storage.Id, index.Storage.Name, index.IsUnique, parts, columns, index.Storage.NullsAreEqual, index.IsPartial);
        }
    }

    private static TableIndex? IndexOver(TableDef table, int ordinal) => table.Indexes.FirstOrDefault(index => index.Parts.Any(part => part.Ordinal == ordinal));

    /// <summary>Its format is <c>any</c>, so that every state of the rows fits while they are filled. The index demands the type.</summary>
    private static ColumnDef Field(int ordinal, SqlType type) => new($"{ColumnDef.KeyFieldPrefix}{ordinal + 1}........", NarrowIntegers.Wide(type))
    {
        Ordinal = ordinal,
        IsHidden = true,
        FieldType = FieldType.Any,
    };

    private static bool Fill(DdlContext context, TableDef table, IReadOnlyList<IndexPart> parts, IndexExpressions expressions, CodeOwner owner)
    {
        var values = new KeyFieldValues(table, parts, expressions);
        SpreadRows? spread = RowsInPlace.OpenToRead(context, table, values.CallsRoutines);
        using var execution = new DdlExecution(context, owner);
        return FieldRewrite.Run(context, table, spread, values.Ordinals, (tuple, output) => values.Write(tuple, execution.Context, output));
    }
}
