using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>A row of the table that lists a database's large objects. Users and roles are given by their ids.</summary>
internal sealed record LargeObjectEntry(uint Oid, uint Owner, IReadOnlyList<uint> Readers, IReadOnlyList<uint> Writers)
{
    /// <summary>pg_dump and most tools leave out schemas with this prefix, and no user can create one.</summary>
    public const string Schema = "pg_large_objects";

    public const string Table = "objects";

    /// <summary>Null until the database has had a large object.</summary>
    public static TableDef? TableIn(CatalogSnapshot catalog) =>
        catalog.FindSchema(Schema) is { } schema ? catalog.RelationIn(schema.Oid, Table) as TableDef : null;

    public static LargeObjectEntry Of(Datum[] row) => new((uint)row[0].AsInt, (uint)row[1].AsInt, Ids(row[2]), Ids(row[3]));

    public static bool AreIn(TableDef table) => table is { Schema: Schema, Name: Table };

    /// <summary>The table is global, so this replicaset has all its rows.</summary>
    /// <param name="table">Null for a database without large objects.</param>
    public static IEnumerable<LargeObjectEntry> All(TableDef? table, Transaction transaction)
    {
        if (table is null)
        {
            yield break;
        }

        RowDecoder decoder = RowDecoder.ForColumns(table, [0, 1, 2, 3]);
        var row = new Datum[4];
        using IndexCursor cursor = transaction.OpenCursor(table.SpaceId, 0, KeyRange.All, descending: false);
        while (cursor.MoveNext())
        {
            decoder.Decode(cursor.Current, row);
            yield return Of(row);
        }
    }

    public ReadOnlyMemory<byte> ToRow()
    {
        RowBuilder row = new RowBuilder(4).Number(Oid).Number(Owner);
        foreach (IReadOnlyList<uint> ids in (IReadOnlyList<uint>[])[Readers, Writers])
        {
            Datum list = Datum.Array(DatumArray.Of(SqlType.Int8, [.. ids.Select(id => Datum.Int(id))]));
            Types.ColumnCodec.For(SqlType.ArrayOf(SqlType.Int8)).Write(list, row.Output);
        }

        return row.Row();
    }

    private static uint[] Ids(Datum array) => Array.ConvertAll(array.AsArray.Elements, id => (uint)id.AsInt);
}
