using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>Keeps the hidden sequences of tables without a primary key ahead of the row ids that are stored.</summary>
internal static class RowIdSequences
{
    /// <summary>Moves each such sequence past its table's row ids. The instance must have all rows, and no clients.</summary>
    public static void AdvanceAll(IInstance instance, CancellationToken cancel)
    {
        CatalogSnapshot catalog = instance.State.Catalog;
        using Transaction transaction = instance.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        transaction.BeginStatement();
        foreach (SequenceDef sequence in catalog.AllRelations.OfType<SequenceDef>().Where(sequence => sequence.IsRowId))
        {
            if (catalog.FindRelation(sequence.OwnerTableOid) is TableDef table
                && HighestId(transaction, table, sequence, cancel) is var highest
                && sequence.Increment > 0 && highest >= sequence.Minimum && highest <= sequence.Maximum)
            {
                transaction.SetSequenceValue(sequence.SequenceId, highest, isCalled: true, mayGoBack: false);
            }
        }
    }

    /// <summary>Makes a table's sequence give only new row ids. Call it before the index stops refusing repeated ones.</summary>
    public static void StopRepeating(DdlContext context, TableDef table)
    {
        context.NeedRows(table);
        context.ReadRows(table);
        foreach (SequenceDef sequence in DropDdl.OwnedBy(context, table).Where(sequence => sequence.IsRowId))
        {
            long highest = HighestId(context.Transaction, table, sequence, context.Evaluation.Cancel);
            SequenceValue now = context.Transaction.PeekSequence(sequence.SequenceId);
            if (sequence.IsCycle || sequence.Increment < 0 || now.Value - (now.IsCalled ? 0 : 1) < highest)
            {
                var forward = new SequenceOptions
                {
                    Increment = Math.Abs(sequence.Increment),
                    IsCycle = false,
                    NoMaximum = true,
                    IsRestart = true,
                    Restart = Math.Max(highest, now.Value) + 1,
                };
                SequenceDdl.Change(context, sequence, forward);
            }
        }
    }

    private static long HighestId(Transaction transaction, TableDef table, SequenceDef sequence, CancellationToken cancel)
    {
        int field = sequence.OwnerColumnNumber - 1;
        bool isOrdered = RowKeys.IdOrdinal(table) == field;
        long highest = 0;
        using IndexCursor rows = transaction.OpenCursor(table.SpaceId, 0, KeyRange.All, descending: true);
        while (!(isOrdered && highest > 0) && rows.MoveNext())
        {
            cancel.ThrowIfCancellationRequested();
            var id = new MsgPackReader(new TupleReader(rows.Current).Raw(field));
            highest = id.AtEnd || id.NextIsNil ? highest : Math.Max(highest, id.ReadInt64());
        }

        return highest;
    }
}
