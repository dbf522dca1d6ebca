using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Presents a sequence as a table.</summary>
internal static class SequenceTables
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

    private static Datum[] Row(SequenceValue position) => [Datum.Int(position.Value), Datum.Int(0), Datum.Bool(position.IsCalled)];
}
