using System.Globalization;

namespace Picodata.Server;

/// <summary>A table whose rows go from one session to another, by the columns that it has at the first one.</summary>
/// <param name="Name">There.</param>
/// <param name="Columns">Quoted names, in their order.</param>
internal sealed record CopiedTable(TableName Name, IReadOnlyList<string> Columns)
{
    private const int BytesOfCommit = 8 << 20, BytesOfPiece = 64 << 10;

    /// <summary>Values of types of users count by their text: a type that was made anew stores them otherwise.</summary>
    private string Summed { get; init; } = "";

    private string List { get; } = $"({string.Join(", ", Columns)})";

    public static async Task<CopiedTable> OfAsync(PgClient source, TableName name, CancellationToken cancel)
    {
        IReadOnlyList<PgResult> found = await source.QueryAsync($"SELECT attname, atttypid >= 16384 FROM pg_attribute WHERE attrelid = {Text(name.Sql)}::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attnum", cancel);
        return new CopiedTable(name, [.. found[0].Rows.Select(row => Quoted(row[0]!))])
        {
            Summed = string.Join(", ", found[0].Rows.Select(row => Quoted(row[0]!) + (row[1] == "t" ? "::text" : ""))),
        };
    }

    /// <summary>A name as SQL takes it, whatever is in it.</summary>
    public static string Quoted(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>A text constant.</summary>
    public static string Text(string? text) => text is null ? "NULL" : $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>Count and fingerprint of the rows, which tell whether two tables hold the same.</summary>
    /// <param name="table">Its name in that session.</param>
    public async Task<(long Rows, string Fingerprint)> SumAsync(PgClient session, TableName table, CancellationToken cancel)
    {
        string?[] sums = (await session.QueryAsync($"SELECT count(*), pico_fingerprint({Summed}) FROM {table.Sql}", cancel))[0].Rows[0];
        return (long.Parse(sums[0]!, CultureInfo.InvariantCulture), sums[1]!);
    }

    /// <summary>Copies the rows, in the order of the primary key, by commits of some megabytes: larger ones would hold up others.</summary>
    /// <param name="skip">So many of the first ones are there already.</param>
    /// <param name="copied">Gets how many more are committed.</param>
    public async Task CopyAsync(PgClient source, PgClient target, TableName table, long skip, Action<long> copied, CancellationToken cancel)
    {
        await source.BeginCopyAsync($"COPY {Name.Sql} {List} TO STDOUT", cancel);
        while (skip > 0 && await source.ReadCopyAsync(cancel) is { IsEmpty: false })
        {
            skip--;
        }

        while (await CopyPartAsync(source, target, $"COPY {table.Sql} {List} FROM STDIN", cancel) is > 0 and var rows)
        {
            copied(rows);
        }
    }

    /// <summary>Rows for one commit. Returns how many; none when all are there.</summary>
    private static async Task<long> CopyPartAsync(PgClient source, PgClient target, string statement, CancellationToken cancel)
    {
        (long rows, int bytes) = (0, 0);
        var piece = new MemoryStream(BytesOfPiece);
        while (bytes < BytesOfCommit && await source.ReadCopyAsync(cancel) is { IsEmpty: false } row)
        {
            if (rows++ == 0)
            {
                await target.BeginCopyAsync(statement, cancel);
            }

            piece.Write(row.Span);
            bytes += row.Length;
            if (piece.Length >= BytesOfPiece)
            {
                await target.WriteCopyAsync(piece.GetBuffer().AsMemory(0, (int)piece.Length), cancel);
                piece.SetLength(0);
            }
        }

        if (rows > 0)
        {
            await target.WriteCopyAsync(piece.GetBuffer().AsMemory(0, (int)piece.Length), cancel);
            await target.EndCopyAsync(cancel);
        }

        return rows;
    }
}
