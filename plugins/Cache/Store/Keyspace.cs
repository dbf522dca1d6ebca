using Picodata.Plugins;

namespace Picodata.Cache;

/// <summary>
/// The keys that one batch of commands names, and its way to their members.
///
/// 1. A writing batch has locked all its keys, also the missing ones, before it changes a member. So members need no locks.
/// 2. Writes wait in a queue, and go along with the next read or with the commit.
/// 3. A key whose time has passed does not exist, whether or not its rows are still there.
/// </summary>
internal sealed class Keyspace(ISql sql, Access access, long now)
{
    /// <summary>The instance's other writes wait for a batch, so it must not wait long itself.</summary>
    private static readonly SqlCommand LockLimit = new("SELECT pg_catalog.set_config('lock_timeout', '1s', true)", []);

    private readonly Dictionary<KeyName, Entry> entries = [];
    private readonly List<SqlCommand> queued = [];
    private bool hasLockLimit, hasWritten;
    private long lastVersion = Random.Shared.NextInt64(1, long.MaxValue / 2);

    /// <summary>Milliseconds since 1970. All commands of a batch have the same time.</summary>
    public long Now => now;

    public Entry this[KeyName name] => entries[name];

    /// <param name="swept">These are only deleted if they have expired. A missing one needs no lock.</param>
    public async ValueTask LoadAsync(IEnumerable<KeyName> names, IEnumerable<KeyName> swept)
    {
        Entry[] named = Add(names);
        Add(swept);
        if (access == Access.Overwrite || entries.Count == 0)
        {
            return;
        }

        IGrouping<int, Entry>[] groups = [.. entries.Values.GroupBy(entry => entry.Db).OrderBy(group => group.Key)];
        IReadOnlyList<SqlResult> results = await RunAsync(groups.Select(group => KeyRows.Read(group, locks: access == Access.Write)));
        foreach ((IGrouping<int, Entry> group, SqlResult result) in groups.Zip(results))
        {
            foreach (object?[] row in result.Rows)
            {
                KeyRows.Fill(entries[new KeyName(group.Key, (byte[])row[0]!)], row);
            }
        }

        if (access == Access.Write)
        {
            Entry[] missing = [.. named.Where(entry => !entry.Exists)];
            queued.AddRange(missing.GroupBy(entry => entry.Db).Select(KeyRows.Reserve));
            Array.ForEach(missing, entry => entry.IsChanged = true);
        }

        foreach (Entry entry in entries.Values.Where(entry => entry.ExpiresAt <= now))
        {
            Delete(entry);
        }
    }

    /// <summary>Call it after each change of a key. A collection without members ceases to exist, as does an expired key.</summary>
    public void Touch(Entry entry)
    {
        (entry.IsChanged, entry.Version) = (true, ++lastVersion);
        if (entry.Type != KeyTypes.String && entry.Size == 0)
        {
            Forget(entry);
        }
        else if (entry.ExpiresAt <= now && access == Access.Write)
        {
            Delete(entry);
        }
    }

    /// <summary>Deletes the key with its members.</summary>
    public void Delete(Entry entry)
    {
        if (access == Access.Write && KeyTypes.Tables.TryGetValue(entry.Type, out string? table))
        {
            Queue($"DELETE FROM {table} WHERE key = $1 AND db = $2", entry.Key, entry.Db);
        }

        entry.IsChanged |= entry.Exists;
        Forget(entry);
    }

    /// <summary>Deletes all keys of a database, or of all. The table's lock keeps other instances from creating keys meanwhile.</summary>
    public void DeleteAll(int? db)
    {
        if (db is null)
        {
            queued.Clear();
        }

        // After a write, TRUNCATE would first bring all rows of a spread table to the home.
        string[] statements = [.. KeyTypes.Tables.Values.Prepend("cache.keys").Select(table =>
            db is not null ? $"DELETE FROM {table} WHERE db = {db}" : hasWritten ? $"DELETE FROM {table}" : $"TRUNCATE {table}")];
        Queue("LOCK TABLE cache.keys IN EXCLUSIVE MODE");
        Array.ForEach(statements, statement => Queue(statement));
        foreach (Entry entry in entries.Values.Where(entry => entry.Db == (db ?? entry.Db)))
        {
            Forget(entry);
        }
    }

    public void Queue(string text, params IReadOnlyList<object?> parameters) => queued.Add(new SqlCommand(text, parameters));

    public async ValueTask<IReadOnlyList<object?[]>> QueryAsync(string text, params IReadOnlyList<object?> parameters) =>
        (await RunAsync([new SqlCommand(text, parameters)]))[0].Rows;

    /// <summary>For a query over <c>cache.keys</c>, which must see what earlier commands of the batch have done.</summary>
    public ValueTask<IReadOnlyList<object?[]>> QueryKeysAsync(string text, params IReadOnlyList<object?> parameters)
    {
        QueueChangedKeys(deletes: false);
        return QueryAsync(text, parameters);
    }

    public async ValueTask<IReadOnlyList<SqlResult>> RunAsync(IEnumerable<SqlCommand> reads)
    {
        hasWritten |= queued.Count > 0;
        if (access is Access.Write or Access.Overwrite && !hasLockLimit)
        {
            queued.Insert(0, LockLimit);
            hasLockLimit = true;
        }

        int writes = queued.Count;
        SqlCommand[] all = [.. queued, .. reads];
        queued.Clear();
        IReadOnlyList<SqlResult> results = all.Length == 0 ? [] : await sql.RunAsync(all);
        return writes == 0 ? results : [.. results.Skip(writes)];
    }

    /// <summary>Sends all that is still to be written.</summary>
    public async ValueTask SaveAsync()
    {
        QueueChangedKeys(deletes: true);
        await RunAsync([]);
    }

    private static void Forget(Entry entry) =>
        (entry.Type, entry.Value, entry.ExpiresAt, entry.Size, entry.Head, entry.Version) = (KeyTypes.None, null, null, 0, 0, 0);

    /// <summary>Returns the entries that are new.</summary>
    private Entry[] Add(IEnumerable<KeyName> names) =>
        [.. names.Where(name => !entries.ContainsKey(name)).Select(name => entries[name] = new Entry(name))];

    /// <param name="deletes">False keeps the rows of missing keys, which hold their locks.</param>
    private void QueueChangedKeys(bool deletes)
    {
        if (access is Access.Write or Access.Overwrite)
        {
            ILookup<bool, Entry> isSaved = entries.Values.Where(entry => entry.IsChanged).ToLookup(entry => entry.Exists || !deletes);
            queued.AddRange(isSaved[true].GroupBy(entry => entry.Db).Select(group => KeyRows.Save(group, access == Access.Write)));
            queued.AddRange(isSaved[false].Where(_ => access == Access.Write).GroupBy(entry => entry.Db).Select(KeyRows.Delete));
        }
    }
}
