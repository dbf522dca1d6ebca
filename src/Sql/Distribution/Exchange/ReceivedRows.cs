using Picodata.Core;
using Picodata.Sql.Plans;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>Reads what all places have sent to the one where a fragment runs. It holds a page of each sender, and no more.</summary>
internal sealed class ReceivedRows(FragmentExchange exchange, Outboxes own, IExchangePeers? peers) : IReceivedRows
{
    /// <summary>The rows of an input, by its number. A row is valid until the next is asked for.</summary>
    public IEnumerable<Datum[]> Rows(int number, CancellationToken cancel)
    {
        ExchangeInput input = exchange.Inputs[number];
        SqlType[] types = [.. input.Relation.Columns.Select(column => column.Type)];
        var senders = new List<Sender>();
        try
        {
            // the own rows come first, while the lines to the others open
            for (int i = 0; i < exchange.Places.Count; i++)
            {
                senders.Add(new Sender(PagesOf((exchange.Self + i) % exchange.Places.Count, input.Outbox, cancel), types));
            }

            foreach (Datum[] row in input.Relation.Order.Count == 0 ? InTurn(senders) : Merged(senders, input.Relation.Order))
            {
                yield return row;
            }
        }
        finally
        {
            senders.ForEach(sender => sender.Dispose());
        }
    }

    private static IEnumerable<Datum[]> InTurn(List<Sender> senders)
    {
        foreach (Sender sender in senders)
        {
            while (sender.MoveNext())
            {
                yield return sender.Row;
            }
        }
    }

    private static IEnumerable<Datum[]> Merged(List<Sender> senders, IReadOnlyList<ExchangeOrder> order)
    {
        List<Sender> left = senders.FindAll(sender => sender.MoveNext());
        while (left.Count > 0)
        {
            Sender least = left[0];
            for (int i = 1; i < left.Count; i++)
            {
                least = IsBefore(left[i].Row, least.Row, order) ? left[i] : least;
            }

            yield return least.Row;
            if (!least.MoveNext())
            {
                left.Remove(least);
            }
        }
    }

    private static bool IsBefore(Datum[] one, Datum[] other, IReadOnlyList<ExchangeOrder> order)
    {
        IComparer<Datum> values = DatumComparer.Instance;
        for (int i = 0; i < order.Count; i++)
        {
            if (values.Compare(one[order[i].Column], other[order[i].Column]) is not 0 and var comparison)
            {
                return comparison < 0 != order[i].IsDescending;
            }
        }

        return false;
    }

    private IEnumerator<ReadOnlyMemory<byte>> PagesOf(int place, long outbox, CancellationToken cancel)
    {
        if (place != exchange.Self)
        {
            return (peers ?? throw new DbException(SqlStates.InternalError, "this instance cannot fetch rows from other replicasets"))
                .Fetch(exchange.Places[place], outbox, exchange.Self, cancel);
        }

        Outbox here = own.Find(outbox) ?? throw new DbException(SqlStates.InternalError, $"outbox {outbox} of {exchange.Places[place]} is gone");
        return here.PagesFor(place).Select(page => (ReadOnlyMemory<byte>)page).GetEnumerator();
    }

    private sealed class Sender(IEnumerator<ReadOnlyMemory<byte>> pages, SqlType[] types) : IDisposable
    {
        private ReadOnlyMemory<byte> rest;

        public Datum[] Row { get; } = new Datum[types.Length];

        public bool MoveNext()
        {
            while (rest.IsEmpty)
            {
                if (!pages.MoveNext())
                {
                    return false;
                }

                rest = pages.Current;
            }

            var reader = new MsgPackReader(rest.Span);
            Fragment.ReadRow(ref reader, types, Row);
            rest = rest[reader.Position..];
            return true;
        }

        public void Dispose() => pages.Dispose();
    }
}
