using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>A sequence read as a table.</summary>
internal static class SequenceRows
{
    /// <summary>pg_sequences.last_value: NULL before the first value, and for who may neither read nor use the sequence.</summary>
    public static Datum LastValue(SystemScan scan, SequenceDef sequence)
    {
        ISystemAccess session = scan.Session;
        bool may = session.HasPrivilege(session.User, sequence.Oid, "SELECT") || session.HasPrivilege(session.User, sequence.Oid, "USAGE");
        return may && session.Transaction?.PeekSequence(sequence.SequenceId) is { IsCalled: true } position ? Datum.Int(position.Value) : Datum.Null;
    }
}
