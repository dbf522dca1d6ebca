using System.Data;
using Npgsql;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>One transfer of <see cref="BankClients"/>. Its number chooses the form of its transaction.</summary>
internal sealed class BankTransfer(NpgsqlConnection connection, long id, int source, int target, int amount)
{
    public const int Forms = 4;

    /// <summary>One block in so many waits until it counts as idle, so that its owners watch it.</summary>
    private const int BlocksForOneIdle = 100;

    private string Entry => $"INSERT INTO ledger VALUES ({id}, {source}, {target}, {amount})";

    public Task RunAsync() => (id % Forms) switch
    {
        0 => InOneStatementAsync(),
        1 => InBlockAsync(IsolationLevel.ReadCommitted, AddAmountsAsync),
        2 => InBlockAsync(IsolationLevel.RepeatableRead, OverwriteBalancesAsync),
        _ => InBlockAsync(IsolationLevel.ReadCommitted, UndoMistakeAsync),
    };

    /// <summary>An owner coordinates this form, unless a row is at the home.</summary>
    private Task InOneStatementAsync() => WriteAsync($"""
        WITH moved AS (
            UPDATE account SET balance = balance + CASE id WHEN {source} THEN -{amount} ELSE {amount} END
            WHERE id IN ({source}, {target}))
        {Entry}
        """);

    private async Task InBlockAsync(IsolationLevel isolation, Func<Task> move)
    {
        await using NpgsqlTransaction transaction = await connection.BeginTransactionAsync(isolation);
        await move();
        await Task.Delay(id / Forms % BlocksForOneIdle == BlocksForOneIdle - 1 ? 200 : 0);
        await WriteAsync(Entry);
        await transaction.CommitAsync();
    }

    private async Task AddAmountsAsync()
    {
        await AddAsync(source, -amount);
        await AddAsync(target, amount);
    }

    /// <summary>Only the isolation level keeps this form from losing a concurrent transfer.</summary>
    private async Task OverwriteBalancesAsync()
    {
        (long from, long to) = (await ReadAsync(source), await ReadAsync(target));
        await WriteAsync($"UPDATE account SET balance = {from - amount} WHERE id = {source}");
        await WriteAsync($"UPDATE account SET balance = {to + amount} WHERE id = {target}");
    }

    private async Task UndoMistakeAsync()
    {
        await AddAsync(source, -amount);
        await RunAsync("SAVEPOINT mistake");
        await AddAsync(target, 1000);
        try
        {
            await RunAsync($"INSERT INTO account VALUES ({source}, 0)");
            Assert.Fail($"account {source} was inserted again");
        }
        catch (PostgresException duplicate) when (duplicate.SqlState == PostgresErrorCodes.UniqueViolation)
        {
            await RunAsync("ROLLBACK TO mistake");
        }

        await AddAsync(target, amount);
    }

    private Task AddAsync(int account, int change) => WriteAsync($"UPDATE account SET balance = balance + {change} WHERE id = {account}");

    private async Task<long> ReadAsync(int account)
    {
        await using var command = new NpgsqlCommand($"SELECT balance FROM account WHERE id = {account}", connection);
        return Assert.IsType<long>(await command.ExecuteScalarAsync());
    }

    private async Task WriteAsync(string sql)
    {
        int rows = await RunAsync(sql);
        Assert.True(rows == 1, $"{rows} rows instead of one: {sql}");
    }

    private async Task<int> RunAsync(string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteNonQueryAsync();
    }
}
