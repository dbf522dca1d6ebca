using System.Text;
using System.Text.RegularExpressions;
using Picodata.Core;
using Picodata.Server;

namespace Picodata.Compare;

/// <summary>What a server said to a statement.</summary>
/// <param name="Head">Command tags, and names and types of columns; of an error its message.</param>
/// <param name="SqlState">Null without an error.</param>
internal sealed record Answer(string Head, List<string> Rows, string? SqlState = null)
{
    private const int RowsShown = 5, CharactersShown = 600;

    /// <summary>Throws <see cref="IOException"/> when the server has gone.</summary>
    public static async Task<Answer> OfAsync(PgClient server, Statement statement, CancellationToken cancel)
    {
        try
        {
            if (statement.Data is not null || statement.IsCopyOut)
            {
                return await CopyAsync(server, statement, cancel);
            }

            IReadOnlyList<PgResult> results = await server.QueryAsync(statement.Sql, cancel);
            Dictionary<uint, string> types = await TypeNamesAsync(server, results, cancel);
            return new Answer(
                string.Join("; ", results.Select(result => HeadOf(result, types))),
                [.. results.SelectMany(result => result.Rows).Select(row => string.Join('|', row.Select(value => value ?? "∅")))]);
        }
        catch (PgServerException error)
        {
            if (statement.EndsWithRollback)
            {
                await server.QueryAsync("rollback", cancel);
            }

            return new Answer(error.Message.Split('\n')[0], [], error.SqlState);
        }
    }

    /// <summary>Errors are equal when their codes are.</summary>
    public bool IsEqual(Answer other, Statement statement)
    {
        if (SqlState is not null || other.SqlState is not null)
        {
            return SqlState == other.SqlState;
        }

        return Head == other.Head
            && (Rows.SequenceEqual(other.Rows) || (!statement.IsOrdered && Rows.Order(StringComparer.Ordinal).SequenceEqual(other.Rows.Order(StringComparer.Ordinal))));
    }

    public Answer WithoutTrailingZeros() => this with { Rows = Rows.ConvertAll(row => Regex.Replace(row, @"(\.0+|(?<=\.\d+)0+)(?=\||$)", "")) };

    /// <summary>One line with the first rows that the other lacks, or else those from where their orders part.</summary>
    public string Beside(Answer other)
    {
        List<string> own = [.. Rows];
        other.Rows.ForEach(row => own.Remove(row));
        IEnumerable<string> shown = own.Count > 0 ? own : Rows.SkipWhile((row, i) => i < other.Rows.Count && row == other.Rows[i]);
        string text = SqlState is null ? $"{Head} {string.Join("; ", shown.Take(RowsShown))}" : $"{SqlState} {Head}";
        return text.Length > CharactersShown ? text[..CharactersShown] + " ..." : text;
    }

    private static string HeadOf(PgResult result, Dictionary<uint, string> types) => result.Columns is null
        ? result.Tag
        : $"{result.Tag} ({string.Join(", ", result.Columns.Select(column => $"{column.Name} {types[column.TypeOid]}"))})";

    /// <summary>Types of users and extensions have other oids in each server, so the server is asked for their names.</summary>
    private static async Task<Dictionary<uint, string>> TypeNamesAsync(
        PgClient server, IEnumerable<PgResult> results, CancellationToken cancel)
    {
        var names = new Dictionary<uint, string>();
        foreach (uint oid in results.SelectMany(result => result.Columns ?? []).Select(column => column.TypeOid).Distinct())
        {
            names[oid] = SqlType.ByOid(oid)?.Name
                ?? (await server.QueryAsync($"select max(typname::text) from pg_type where oid = {oid}", cancel))[0].Rows[0][0]
                ?? "unknown";
        }

        return names;
    }

    private static async Task<Answer> CopyAsync(PgClient server, Statement statement, CancellationToken cancel)
    {
        var rows = new List<string>();
        await server.BeginCopyAsync(statement.Sql, cancel);
        if (statement.Data is not null)
        {
            await server.WriteCopyAsync(Encoding.UTF8.GetBytes(statement.Data), cancel);
            await server.EndCopyAsync(cancel);
        }

        while (await server.ReadCopyAsync(cancel) is { IsEmpty: false } row)
        {
            rows.Add(Encoding.UTF8.GetString(row.Span).TrimEnd('\n'));
        }

        return new Answer("COPY", rows);
    }
}
