using Picodata.Sql;
using Picodata.Sql.Commands;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// Sends stored tuples, as they are, into tables of a running cluster. The home's primary routes each to the owner of its bucket.
/// No default, generated expression, check, trigger, policy or foreign key is evaluated.
/// </summary>
/// <param name="cluster">A session of admin in any database, outside of a transaction block.</param>
internal sealed class StoredRowLoader(PgClient cluster)
{
    private readonly MsgPackWriter pending = new(1 << 20);

    /// <summary>The runs of <see cref="pending"/> that belong to one space, each with its first byte.</summary>
    private readonly List<(uint Space, int Start)> runs = [];

    /// <summary>The size of one commit. A much larger one would hold up other writers.</summary>
    public int CommitBytes { get; init; } = 4 << 20;

    /// <summary>True when it is time for <see cref="FlushAsync"/>.</summary>
    public bool IsFull => pending.Length >= CommitBytes;

    public void Add(uint space, ReadOnlySpan<byte> tuple)
    {
        if (runs.Count == 0 || runs[^1].Space != space)
        {
            runs.Add((space, pending.Length));
        }

        pending.WriteRaw(tuple);
    }

    /// <summary>Commits the rows that were added, in their order, with one transaction for each table.</summary>
    public async Task FlushAsync(CancellationToken cancel)
    {
        foreach ((int place, (uint space, int start)) in runs.Index())
        {
            int end = place + 1 < runs.Count ? runs[place + 1].Start : pending.Length;
            await cluster.SendAsync($"RESTORE ROWS {space}", pending.WrittenMemory[start..end], cancel);
        }

        runs.Clear();
        pending.Truncate(0);
    }

    /// <summary>The number and the fingerprint of all tuples that a table holds at all its owners, as a manifest has them.</summary>
    public async Task<(long Rows, string Fingerprint)> SumAsync(uint space, CancellationToken cancel)
    {
        RestoreLine sum = RestoreLine.Parse((await cluster.QueryAsync($"RESTORE SUM {space}", cancel))[0].Rows[0]);
        return (sum.Number, sum.Text);
    }
}
