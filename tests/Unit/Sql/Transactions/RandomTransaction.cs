using Picodata.Core;
using Picodata.Unit.Sql.Execution;

namespace Picodata.Unit.Sql.Transactions;

/// <summary>A few random statements over the table t (k, v), what they answered, and what they answer when nobody else runs.</summary>
internal sealed class RandomTransaction(SqlClient client, string level, Random random)
{
    public const int Keys = 6;

    private const int Values = 100;

    private readonly Step[] steps = [.. Enumerable.Range(0, random.Next(1, 4)).Select(place => NextStep(random, place))];
    private readonly List<string> answers = [];

    public bool IsOver { get; private set; }

    public bool IsCommitted { get; private set; }

    /// <summary>The key that the next statement locks, if any.</summary>
    public int? NextLock => answers.Count < steps.Length ? steps[answers.Count].Locks : null;

    public static string Text(IEnumerable<KeyValuePair<int, int>> rows) => string.Join(' ', rows.Select(row => $"({row.Key},{row.Value})"));

    public bool Holds(int? key) => key is not null && !IsOver && steps.Take(answers.Count).Any(step => step.Locks == key);

    /// <summary>Runs the next statement; behind the last one, the commit.</summary>
    public async Task StepAsync()
    {
        if (answers.Count == steps.Length)
        {
            await CommitAsync();
            return;
        }

        string begin = answers.Count == 0 ? $"begin isolation level {level}; " : "";
        string? answer = await client.TryAsync(begin + steps[answers.Count].Sql, SqlStates.SerializationFailure, SqlStates.DeadlockDetected);
        answers.Add(answer ?? "refused");
        IsOver = answer is null;
    }

    /// <summary>Commits what it has done so far.</summary>
    public async Task CommitAsync() => (IsCommitted, IsOver) = (await client.TryAsync("commit", SqlStates.SerializationFailure) is not null, true);

    /// <summary>Does to the rows what the statements do; true when their answers are those that were given.</summary>
    public bool Replay(SortedDictionary<int, int> rows) => answers.Zip(steps).All(pair => pair.Second.Run(rows) == pair.First);

    public override string ToString() => string.Join("; ", answers.Zip(steps, (answer, step) => $"{step.Sql} => {answer}"));

    /// <summary>Mostly reads first and writes then, which is how write skew comes about.</summary>
    private static Step NextStep(Random random, int place)
    {
        (int k, int v) = (random.Next(Keys), random.Next(Values));
        return random.Next(4) < (place == 0 ? 3 : 1) ? Read(random.Next(7), k, v) : Write(random.Next(4), k, v);
    }

    private static Step Read(int kind, int k, int v) => kind switch
    {
        0 or 1 => new($"select * from t where k = {k}", rows => Text(rows.Where(row => row.Key == k))),
        2 => new($"select * from t where k >= {k} and k < {k + 3} order by k", rows => Text(rows.Where(row => row.Key >= k && row.Key < k + 3))),
        3 => new($"select count(*) from t indexed by tv where v > {v}", rows => $"({rows.Count(row => row.Value > v)})"),
        4 => new($"select * from t where k > {k} order by k limit 1", rows => Text(rows.Where(row => row.Key > k).Take(1))),
        5 => new("select * from t order by k desc limit 2", rows => Text(rows.Reverse().Take(2))),
        _ => new("select coalesce(sum(v), 0) from t", rows => $"({rows.Values.Sum()})"),
    };

    private static Step Write(int kind, int k, int v) => kind switch
    {
        0 => new($"delete from t where k = {k} returning v", rows => rows.Remove(k, out int old) ? $"({old})" : "", k),
        1 => new($"insert into t values ({k}, {v}) on conflict do nothing returning v", rows => rows.TryAdd(k, v) ? $"({v})" : "", k),
        2 => new($"update t set v = {v} where k = {k} returning v", rows => rows.ContainsKey(k) ? $"({rows[k] = v})" : "", k),
        _ => new($"insert into t values ({k}, {v}) on conflict (k) do update set v = {v} returning v", rows => $"({rows[k] = v})", k),
    };

    private sealed record Step(string Sql, Func<SortedDictionary<int, int>, string> Run, int? Locks = null);
}
