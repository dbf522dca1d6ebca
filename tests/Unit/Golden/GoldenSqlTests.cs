using System.Text;
using Picodata.Core;
using Picodata.Sql;
using Xunit;

namespace Picodata.Unit.Golden;

/// <summary>Scripts with their outputs (<see cref="GoldenScript"/>). With GOLDEN_REWRITE=1 the outputs are written anew.</summary>
public sealed class GoldenSqlTests
{
    public static TheoryData<string> Files() => [.. GoldenScript.Files];

    [Theory]
    [MemberData(nameof(Files))]
    public async Task Script_gives_its_output(string file)
    {
        string path = Path.Combine(GoldenScript.Folder, file);
        string expected = (await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken)).ReplaceLineEndings("\n");
        await using SqlBench bench = await SqlBench.OpenAsync();
        string actual = await RunAsync(bench, expected, () => Task.CompletedTask);
        if (Environment.GetEnvironmentVariable("GOLDEN_REWRITE") == "1")
        {
            await File.WriteAllTextAsync(path, actual, TestContext.Current.CancellationToken);
            return;
        }

        Assert.Equal(expected, actual);
    }

    /// <summary>Runs the statements of a script and gives it back with the outputs that they gave now.</summary>
    /// <param name="beforeEach">Done in front of every statement.</param>
    internal static async Task<string> RunAsync(SqlBench bench, string script, Func<Task> beforeEach)
    {
        var sessions = new Dictionary<string, (ISqlSession Session, TextOutput Output)>();
        var result = new StringBuilder();
        foreach (GoldenScript.Entry entry in GoldenScript.Entries(script))
        {
            if (entry.IsComment)
            {
                result.Append(entry.Text).Append("\n\n");
                continue;
            }

            await beforeEach();
            result.Append(entry.With(await RunOneAsync(bench, sessions, entry))).Append('\n');
        }

        foreach ((ISqlSession session, _) in sessions.Values)
        {
            await session.DisposeAsync();
        }

        return result.ToString();
    }

    private static async Task<string> RunOneAsync(SqlBench bench, Dictionary<string, (ISqlSession Session, TextOutput Output)> sessions, GoldenScript.Entry entry)
    {
        if (!sessions.TryGetValue(entry.Session, out (ISqlSession Session, TextOutput Output) session))
        {
            try
            {
                ISqlSession opened = bench.Session(entry.User);
                sessions[entry.Session] = session = (opened, new TextOutput(opened));
            }
            catch (DbException error)
            {
                return $"ERROR {error.SqlState}: {error.Message}\n";
            }
        }

        session.Output.CopyInput.Clear();
        if (entry.CopyData is { } data)
        {
            session.Output.CopyInput.Enqueue(Encoding.UTF8.GetBytes(data));
        }

        try
        {
            await session.Session.SimpleQueryAsync(entry.Sql, session.Output, CancellationToken.None).AsTask().WaitAsync(TimeSpan.FromSeconds(20));
        }
        catch (DbException error)
        {
            session.Output.Error(error);
        }

        return session.Output.Take();
    }
}
