using Picodata.Storage.Files;

namespace Picodata.Storage.Scrubbing;

/// <summary>The number of rows of a table, and their <see cref="RowSum"/>.</summary>
public sealed record TableFingerprint(string Table, long Rows, string Sum);

/// <summary>
/// Computes the fingerprints of all replicated tables at the same log position on each member of a replicaset.
///
/// The primary commits the row <c>["pico:compare", id]</c> of <c>_schema</c>. Each member opens an image when it applies that row, and
/// reads the image in the background. A later comparison cancels an earlier one. Thread-safe.
/// </summary>
public sealed class RowComparison
{
    private const int RowsBetweenRests = 256;

    /// <summary>All members compare at once, and a commit waits for the slowest. So each works only an eighth of the time.</summary>
    private const int Ease = 7;

    private readonly Database database;
    private readonly BackgroundWork work;
    private volatile Round? last;

    internal RowComparison(Database database, BackgroundWork work) => (this.database, this.work) = (database, work);

    /// <summary>On the primary: begins a comparison on all members.</summary>
    public Task BeginAsync(Guid id, CancellationToken cancel) => work.Run(
        _ =>
        {
            var row = new MsgPackWriter();
            row.WriteArrayHead(2);
            row.WriteString(KeyFamily.Comparison.Text);
            row.WriteString(id.ToString("D"));
            lock (database.Engine.Gate)
            {
                database.Engine.CommitRow(SystemSpaces.Schema, row.WrittenSpan);
                return last = Start(id);
            }
        },
        cancel);

    /// <summary>This member's fingerprints. Null if it has not applied the comparison's row, or has applied a later one.</summary>
    public Task<TableFingerprint[]>? ResultOf(Guid id) => last is { } round && round.Id == id ? round.Result : null;

    /// <summary>On a replica: called under the engine's gate after each transaction of the primary.</summary>
    internal void Notice(ReadOnlySpan<RecoveredRow> transaction)
    {
        if (transaction is not [{ SpaceId: SystemSpaces.Schema, Tuple.IsEmpty: false } only])
        {
            return;
        }

        var row = new MsgPackReader(only.Tuple.Span);
        if (row.TryReadArrayHead(out _) && row.TryReadString(out ReadOnlySpan<byte> key) && KeyFamily.Comparison.Matches(key)
            && row.TryReadString(out ReadOnlySpan<byte> text) && Guid.TryParse(text, out Guid id))
        {
            last = Start(id);
        }
    }

    private Round Start(Guid id)
    {
        last?.Outdated.Cancel();
        var outdated = new CancellationTokenSource();
        DatabaseImage image = database.OpenImage();
        try
        {
            return new Round(id, work.Run(stop => Read(image, stop), outdated.Token), outdated);
        }
        catch (OperationCanceledException)
        {
            image.Dispose();
            throw;
        }
    }

    private TableFingerprint[] Read(DatabaseImage opened, CancellationToken stop)
    {
        using DatabaseImage image = opened;
        CommitPace pace = database.PaceWork(stop);
        var tables = new List<TableFingerprint>();
        var batch = new RowSumBatch();
        for (bool hasRow = image.MoveNext(); hasRow;)
        {
            uint space = image.SpaceId;
            for (long row = 0; hasRow && image.SpaceId == space; row++, hasRow = image.MoveNext())
            {
                batch.Add(image.Tuple);
                if (row % RowsBetweenRests == 0)
                {
                    stop.ThrowIfCancellationRequested();
                    pace.Rest(Ease);
                }
            }

            RowSum sum = batch.Take();
            tables.Add(new TableFingerprint(image.Schema.Space(space)!.Name, sum.Rows, sum.ToString()));
        }

        return [.. tables];
    }

    private sealed record Round(Guid Id, Task<TableFingerprint[]> Result, CancellationTokenSource Outdated);
}
