using static Picodata.Server.CopiedTable;

namespace Picodata.Server;

/// <summary>
/// The foreign keys of tables that are restored together. Those between them come back. One that refers to another table is left out:
/// it would hold the rows of a living table in place, or let their changes cascade into the past.
/// </summary>
internal sealed class RestoredKeys(IReadOnlyList<PastKey> keys, Dictionary<string, TableWish> wishes)
{
    private readonly List<(TableWish Wish, string Text)> remarks = [];

    private IEnumerable<PastKey> Kept => keys.Where(key => wishes.ContainsKey(key.Table) && wishes.ContainsKey(key.Parent));

    public static async Task<RestoredKeys> ReadAsync(PgClient past, IReadOnlyList<TableWish> wishes, CancellationToken cancel)
    {
        var byName = new Dictionary<string, TableWish>();
        foreach (TableWish wish in wishes)
        {
            byName[(await past.ScalarAsync($"SELECT {Text(wish.From.Sql)}::regclass::text", cancel))!] = wish;
        }

        return new RestoredKeys(await PastKey.AllAsync(past, cancel), byName);
    }

    /// <summary>For the transaction that has given the tables their names.</summary>
    public IEnumerable<string> Statements() => Kept.Select(key => key.Add(NameOf(key.Table), NameOf(key.Parent)));

    /// <summary>Behind that transaction. The past may have had rows without parents, written while the checks were off: they are restored all the same.</summary>
    public async Task ValidateAsync(PgClient cluster)
    {
        foreach (PastKey key in Kept.Where(key => key.WasValid))
        {
            try
            {
                await cluster.QueryAsync(key.Validate(NameOf(key.Table)), CancellationToken.None);
            }
            catch (Exception failed) when (failed is PgServerException or IOException)
            {
                remarks.Add((wishes[key.Table], $"the proof of foreign key {key.Name}, which is NOT VALID: {failed.Message.ReplaceLineEndings(" ")}"));
            }
        }
    }

    /// <summary>What the user has to know of the keys of one table.</summary>
    public IReadOnlyList<string> RemarksOn(TableWish wish) =>
    [
        .. remarks.Where(remark => remark.Wish == wish).Select(remark => remark.Text),
        .. keys.Where(key => wishes.GetValueOrDefault(key.Table) == wish && !wishes.ContainsKey(key.Parent))
            .Select(key => $"foreign key {key.Name}, since {key.Parent} is not restored with it. To have it: {key.Add(NameOf(key.Table), key.Parent)}"),
    ];

    private string NameOf(string former) => wishes[former].To.Sql;
}
