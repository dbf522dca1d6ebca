using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The snapshot of a session's transaction, for <see cref="SnapshotFunctions"/>.</summary>
internal interface ISnapshotAccess
{
    TransactionIds Ids { get; }

    SnapshotValue Current(SqlType type);

    /// <summary>Returns the name by which other sessions can import the snapshot until the transaction ends.</summary>
    string Export();
}

/// <summary>Functions on the ids and snapshots of transactions. Each has a name for xid8, and an older one for bigint.</summary>
internal static class SnapshotFunctions
{
    public static void Add(FunctionBuilder builder)
    {
        Add(builder, SqlType.PgSnapshot, SqlType.Xid8, "pg_current_snapshot", "pg_visible_in_snapshot", "pg_xact_status");
        Add(builder, SqlType.TxidSnapshot, SqlType.Int8, "txid_current_snapshot", "txid_visible_in_snapshot", "txid_status");
        builder.Scalar(
            "pg_export_snapshot", [], SqlType.Text, (_, context) => Datum.Text(context.Feature<ISnapshotAccess>().Export()),
            Volatility.Volatile);
    }

    /// <summary>pg_current_xact_id returns bigint, as it did before there was xid8. So a bigint passes for an xid8.</summary>
    public static IEnumerable<Cast> Casts() =>
    [
        new(SqlType.Int8, SqlType.Xid8, CastContext.Implicit, (id, _) => FullXidCodec.Of((ulong)id.AsInt)),
        new(SqlType.Xid8, SqlType.Xid, CastContext.Explicit, (id, _) => Datum.Int((uint)NumberOf(id))),
    ];

    private static void Add(FunctionBuilder builder, SqlType snapshot, SqlType id, string current, string visible, string status)
    {
        Datum Id(ulong number) => id == SqlType.Xid8 ? FullXidCodec.Of(number) : Datum.Int((long)number);

        builder.Scalar(
            current, [], snapshot, (_, context) => Datum.Custom(context.Feature<ISnapshotAccess>().Current(snapshot)), Volatility.Stable);
        builder.Unary(snapshot.Name + "_xmin", snapshot, id, value => Id(value.As<SnapshotValue>().Oldest));
        builder.Unary(snapshot.Name + "_xmax", snapshot, id, value => Id(value.As<SnapshotValue>().Next));
        builder.Binary(visible, id, snapshot, SqlType.Bool, (one, value) => Datum.Bool(value.As<SnapshotValue>().Shows(NumberOf(one))));
        builder.Scalar(
            status, [id], SqlType.Text,
            (a, context) =>
                context.Feature<ISnapshotAccess>().Ids.StatusOf((long)NumberOf(a[0])) is { } text ? Datum.Text(text) : Datum.Null,
            Volatility.Volatile);
        builder.Add(new FunctionDef
        {
            Name = snapshot.Name + "_xip",
            Kind = FunctionKind.Set,
            Parameters = [snapshot],
            Result = id,
            Set = (a, _) => a[0].As<SnapshotValue>().Running.Select(Datum[] (number) => [Id(number)]),
        });
    }

    private static ulong NumberOf(Datum id) => id.Kind == DatumKind.Int ? (ulong)id.AsInt : id.As<PositionValue>().Number;
}
