using Picodata.Core;
using Picodata.Sql.Plans;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>A compiled <see cref="ExchangeNode"/>.</summary>
/// <param name="Values">Of its query's parameters.</param>
internal sealed record ExchangeShape(ExchangeNode Node, Evaluator[] Values);

/// <summary>The coordinator's side of the exchanges below one <see cref="TogetherNode"/>. The places hold their outboxes until this is disposed of.</summary>
internal sealed class ExchangeRun(ExchangePlaces places, ExecutionContext context) : IDisposable
{
    private readonly List<IndexCursor> held = [];
    private readonly List<Sent> sent = [];

    /// <summary>Has all places fill their outboxes, and waits for them. False when the rows are more than a place has room for, or than may move.</summary>
    public bool TrySend(ExchangeShape shape, BroughtRows[] brought)
    {
        ExchangeNode node = shape.Node;
        long began = context.Statistics?.Time.GetTimestamp() ?? 0;
        var output = new ExchangeOutput(
            context.Fragments!.Outboxes.NextId(), [.. node.Columns.Select(column => column.Type)], [.. node.Key], node.KeepsNullKeys, places.PlaceOfBucket)
        {
            MostRows = context.Motion.IsWished ? context.Motion.Max : 0,
        };
        Datum[] values = Array.ConvertAll(shape.Values, value => value.Evaluate([], context));
        string sql = FragmentSettings.Attach(node.Query.Sql, context.Evaluation.Types, node.Query.UsesTimeZone);
        var query = new Fragment(sql, [.. node.Query.Parameters.Select(parameter => parameter.Type)], values) { Brought = brought };
        IReadOnlyList<IndexCursor> senders = Run(query, output);
        held.AddRange(senders);
        var reports = new List<OutboxReport>();
        while (reports.Count < senders.Count && ReportOf(senders[reports.Count]) is { } report)
        {
            reports.Add(report);
        }

        long rows = reports.Sum(report => report.Rows.Sum());
        if (context.Statistics is { } statistics)
        {
            NodeStatistics done = statistics.Of(node);
            done.Add(rows, statistics.Time.GetTimestamp() - began);
            done.Loops++;
            done.Bytes += reports.Sum(report => report.Bytes);
        }

        sent.Add(new Sent(output.Outbox, node.Relation, reports));
        return reports.Count == senders.Count && (output.MostRows == 0 || rows <= output.MostRows);
    }

    /// <summary>Runs a fragment at all places, over what was sent so far. Gives one cursor for each.</summary>
    /// <param name="output">Null when its rows come here.</param>
    public IReadOnlyList<IndexCursor> Run(Fragment fragment, ExchangeOutput? output = null)
    {
        byte[] FragmentFor(int place)
        {
            ExchangeOutput? own = output is null ? null : output with { HeldBytes = sent.Sum(earlier => earlier.Reports[place].Bytes) };
            return (fragment with { Exchange = new FragmentExchange(places.Names, place, sent.ConvertAll(earlier => earlier.InputOf(place)), own) }).ToBytes();
        }

        return context.Spread!.Transaction.Run(
            places, FragmentFor, own => context.Fragments!.Open(context.Transaction, own, context.Evaluation.Cancel), isHeld: output is not null);
    }

    public void Dispose()
    {
        held.ForEach(sender => sender.Dispose());
        held.Clear();
    }

    private static OutboxReport? ReportOf(IndexCursor sender) =>
        sender.MoveNext() ? OutboxReport.Read(sender.Current) : throw new DbException(SqlStates.InternalError, "a replicaset did not report which rows it sends");

    /// <param name="Reports">Of each place.</param>
    private sealed record Sent(long Outbox, ExchangedRelation Relation, List<OutboxReport> Reports)
    {
        public ExchangeInput InputOf(int place) => new(Outbox, Relation with { Rows = Reports.Sum(report => report.RowsFor(place)) });
    }
}
