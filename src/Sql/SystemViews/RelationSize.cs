using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.SystemViews;

/// <summary>Sizes of relations in memory, estimated from row counts and a sample of rows.</summary>
internal static class RelationSize
{
    private const int SampleRows = 200;

    /// <summary>For a table whose rows are all at other replicasets.</summary>
    private const double UnseenTuple = 100;

    /// <summary>Bytes that a table's rows take; 0 for relations without storage; NULL when there is none with this oid.</summary>
    public static Datum Of(ISystemAccess session, uint oid)
    {
        if (session.Catalog.FindRelation(oid) is Relation relation)
        {
            return Datum.Int(relation is TableDef table ? OfTable(session, table) : 0);
        }

        return session.Catalog.FindIndex(oid) is (TableDef owner, TableIndex index) ? Datum.Int(OfIndex(session, owner, index)) : Datum.Null;
    }

    public static Datum OfIndexes(ISystemAccess session, uint oid) => session.Catalog.FindRelation(oid) is TableDef table
        ? Datum.Int(ClientView.IndexesOf(table).Sum(index => OfIndex(session, table, index)))
        : Datum.Null;

    /// <summary>A relation with its indexes.</summary>
    public static Datum Total(ISystemAccess session, uint oid) =>
        OfIndexes(session, oid) is { IsNull: false } indexes ? Datum.Int(Of(session, oid).AsInt + indexes.AsInt) : Of(session, oid);

    /// <summary>All tables together.</summary>
    public static Datum OfAll(ISystemAccess session) =>
        Datum.Int(session.Catalog.AllRelations.OfType<TableDef>().Sum(table => OfTable(session, table)));

    public static Datum OfDatabase(ISystemAccess session, uint database) =>
        Datum.Int(session.Catalog.OfTextsIn(database).Relations.OfType<TableDef>().Sum(table => OfTable(session, table)));

    public static string Pretty(Datum size) => Functions.ByteSizes.Pretty(size.Kind == DatumKind.Numeric ? size.AsNumeric : Numeric.FromInt64(size.AsInt));

    private static long OfTable(ISystemAccess session, TableDef table)
    {
        long rows = session.EstimateRows(table);
        return rows <= 0 ? 0 : (long)(rows * AverageTuple(session, table));
    }

    private static long OfIndex(ISystemAccess session, TableDef table, TableIndex index) =>
        !index.IsBuilt ? SearchKey.Of(table, index).Sum(key => session.SearchIndexes?.SizeOf(table.SpaceId, key.Identity) ?? 0)
        : index.IsPrimary ? 0
        : (long)(16 * Math.Max(session.EstimateRows(table), 0) * (session.Transaction?.CoverageOf(index.Storage) ?? 1));

    private static double AverageTuple(ISystemAccess session, TableDef table)
    {
        if (session.Transaction is not Transaction transaction || table.Space.Primary is null)
        {
            return 0;
        }

        using IndexCursor cursor = transaction.OpenCursor(table.SpaceId, 0, KeyRange.All, descending: false);
        long bytes = 0;
        int count = 0;
        while (count < SampleRows && cursor.MoveNext())
        {
            bytes += cursor.Current.Length;
            count++;
        }

        return count > 0 ? (double)bytes / count
            : session.SampleOf(table) is { Count: > 0 } sample ? sample.Average(row => row.Length)
            : UnseenTuple;
    }
}
