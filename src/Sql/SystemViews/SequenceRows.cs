using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.SystemViews;

/// <summary>A sequence read as a table.</summary>
internal static class SequenceRows
{
    /// <summary>One row: last_value, log_cnt, is_called.</summary>
    public static VirtualTableDef AsTable(SequenceDef sequence) => new()
    {
        Oid = sequence.Oid,
        Schema = sequence.Schema,
        Name = sequence.Name,
        Columns = sequence.Columns,
        Rows = context => [Row(context.Transaction.PeekSequence(sequence.SequenceId))],
    };

    /// <summary>pg_sequences.last_value: NULL before the first value, and for who may neither read nor use the sequence.</summary>
    public static Datum LastValue(SystemScan scan, SequenceDef sequence)
    {
        ISystemAccess session = scan.Session;
        bool may = session.HasPrivilege(session.User, sequence.Oid, "SELECT") || session.HasPrivilege(session.User, sequence.Oid, "USAGE");
        return may && session.Transaction?.PeekSequence(sequence.SequenceId) is { IsCalled: true } position ? Datum.Int(position.Value) : Datum.Null;
    }

    private static Datum[] Row(SequenceValue position) => [Datum.Int(position.Value), Datum.Int(0), Datum.Bool(position.IsCalled)];
}
