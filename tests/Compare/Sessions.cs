using Picodata.Server;

namespace Picodata.Compare;

/// <summary>A session at each of the two servers.</summary>
internal sealed class Sessions(PgClient product, PgClient postgres, CancellationToken cancel) : IDisposable
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(2);

    /// <summary>Both are paths of Unix sockets where admin needs no password.</summary>
    public static async Task<Sessions> OpenAsync(string product, string postgres, CancellationToken cancel) =>
        new(await PgClient.ConnectAsync(product, cancel), await PgClient.ConnectAsync(postgres, cancel), cancel);

    /// <summary>Throws <see cref="IOException"/> with the statement when a server has gone or does not answer.</summary>
    public async Task<(Answer Ours, Answer Theirs)> AskAsync(Statement statement)
    {
        try
        {
            Answer[] answers = await Task.WhenAll(Answer.OfAsync(product, statement, cancel), Answer.OfAsync(postgres, statement, cancel)).WaitAsync(TimeLimit, cancel);
            return (answers[0], answers[1]);
        }
        catch (Exception problem) when (problem is IOException or TimeoutException)
        {
            throw new IOException($"{statement.Place}: {statement.Sql}\n  {problem.Message}", problem);
        }
    }

    public void Dispose()
    {
        product.Dispose();
        postgres.Dispose();
    }
}
