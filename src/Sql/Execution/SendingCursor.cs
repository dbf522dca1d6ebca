using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Storage.Files;

namespace Picodata.Sql.Execution;

/// <summary>Runs a fragment whose rows go into an outbox. Its one row is the <see cref="OutboxReport"/>. The outbox lives as long as the cursor.</summary>
internal sealed class SendingCursor(
    ExecutablePlan plan, ExecutionContext context, FragmentWork work, FragmentExchange exchange, Outboxes outboxes) : HeldCursor
{
    private readonly ExchangeOutput output = exchange.Output!;
    private readonly MsgPackWriter row = new();
    private readonly BucketHash hash = new();
    private Outbox? outbox;
    private byte[]? report;

    public override ReadOnlySpan<byte> Current => report;

    public override bool MoveNext()
    {
        if (report is not null)
        {
            return false;
        }

        bool isFull = false;
        try
        {
            work.Enter();
            isFull = TryFill();
        }
        catch (DbException failure) when (failure.SqlState == SqlStates.OutOfMemory)
        {
            // the coordinator has a plan that streams these rows
        }
        finally
        {
            context.End();
            work.Dispose();
            if (!isFull)
            {
                Dispose();
            }
        }

        report = OutboxReport.Write(outbox);
        return true;
    }

    public override void Dispose()
    {
        work.Dispose();
        if (outbox is { } held)
        {
            outbox = null;
            outboxes.Remove(output.Outbox, held);
            held.Dispose();
        }
    }

    /// <summary>False when the rows are too many, or a column is of another kind here than the coordinator knows: its values might hash otherwise.</summary>
    private bool TryFill()
    {
        SqlType[] types = [.. plan.Columns.Select(column => column.Type)];
        if (!types.Select(type => type.Kind).SequenceEqual(output.Types.Select(type => type.Kind)))
        {
            return false;
        }

        long room = context.Memory.Limit <= 0 ? 0 : Math.Max(1, context.Memory.Limit - output.HeldBytes);
        outbox = new Outbox(output.Key.Length == 0 ? 1 : exchange.Places.Count, new StatementMemory(room, outboxes.Memory));
        using RowSource rows = plan.Execute(context).Rows!;
        for (long count = 1; rows.MoveNext(); count++)
        {
            if (count > output.MostRows && output.MostRows > 0)
            {
                return false;
            }

            row.Clear();
            Fragment.WriteRow(rows.Current, types, row);
            outbox.Add(ReceiverOf(rows.Current), row.WrittenSpan);
        }

        outbox.Finish();
        return outboxes.TryAdd(output.Outbox, outbox);
    }

    /// <summary>The owner of the key's bucket: a table that is distributed by an equal key has its row there.</summary>
    private int ReceiverOf(ReadOnlySpan<Datum> values)
    {
        if (output.Key.Length == 0)
        {
            return 0;
        }

        foreach (int column in output.Key)
        {
            if (output.KeepsNullKeys && values[column].IsNull)
            {
                return exchange.Self;
            }
        }

        return output.PlaceOfBucket[hash.BucketOf(row.WrittenSpan, output.Key, output.PlaceOfBucket.Length) - 1];
    }
}
