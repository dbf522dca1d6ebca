using Picodata.Core;

namespace Picodata.Server;

/// <summary>A long statement on an admin socket. Who interrupts it learns how it ended: the server is told to cancel it, and its answer is awaited.</summary>
internal static class AdminStatement
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(20);

    /// <summary>The first value of the first row.</summary>
    /// <param name="socketPath">The socket that the client is connected to.</param>
    /// <param name="stop">Cancelled: the user gives it up. The statement may have been complete by then; then this is its answer.</param>
    /// <returns>Throws <see cref="OperationCanceledException"/> when it was given up before the statement was sent, <see cref="PgServerException"/> with <see cref="SqlStates.QueryCanceled"/> when the server gave it up, <see cref="TimeoutException"/> when it does not say.</returns>
    public static async Task<string?> ScalarAsync(PgClient client, string socketPath, string sql, CancellationToken stop)
    {
        string? process = await client.ScalarAsync("SELECT pg_backend_pid()", stop);
        Task<string?> answer = client.ScalarAsync(sql, CancellationToken.None);
        try
        {
            return await answer.WaitAsync(stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return await CancelAsync(socketPath, process, answer).WaitAsync(AnswerLimit, CancellationToken.None);
        }
    }

    private static async Task<string?> CancelAsync(string socketPath, string? process, Task<string?> answer)
    {
        using PgClient other = await PgClient.ConnectAsync(socketPath, CancellationToken.None);
        await other.ScalarAsync($"SELECT pg_cancel_backend({process})", CancellationToken.None);
        return await answer;
    }
}
