using Picodata.Cluster;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Storage.Scrubbing;

namespace Picodata.Server;

/// <summary>Scrubs the instance's snapshots and logs. After each repair, it reads the new files too.</summary>
/// <param name="rate">Gives the limit in bytes a second.</param>
internal sealed class OwnFilesCheck(InstanceContext here, InstanceRows rows, Func<long> rate) : IScrubCheck
{
    /// <summary>A damaged file can hide a missing one. A disk that damages every new snapshot must not be filled with them.</summary>
    private const int MostRepairs = 2;

    public string Subject => ScrubResult.Files;

    public bool Applies => true;

    public async Task<DateTimeOffset?> RunAsync(DateTimeOffset recentEnough, CancellationToken cancel)
    {
        Database database = rows.Data?.Database ?? throw new IOException("the rows are being copied from the primary");
        for (int repairs = 0; await database.Scrub.FindDamageAsync(rate(), cancel) is { Count: > 0 } damage; repairs++)
        {
            here.Scrubs.FoundDamage(Subject, string.Join("; ", damage.Select(one => one.Text)));
            if (repairs == MostRepairs)
            {
                return here.Time.GetUtcNow();
            }

            long snapshot = await database.Scrub.RepairAsync(damage, database.Schema.Space(AppliedCatalog.StateSpace)!.Id, Note(), cancel);
            here.Scrubs.Repaired(Subject, $"wrote {LogFileName.Of(LogFileKind.Snap, snapshot)} from memory, because of {damage[0].Text}");
        }

        DateTimeOffset now = here.Time.GetUtcNow();
        here.Scrubs.FoundWhole(Subject, now);
        return now;
    }

    private byte[] Note()
    {
        var row = new MsgPackWriter();
        row.WriteArrayHead(2);
        row.WriteString("last_repair");
        row.WriteInt64(here.Time.GetUtcNow().ToUnixTimeMilliseconds());
        return row.ToArray();
    }
}
