using System.Collections.Concurrent;
using System.Text;
using Picodata.Plugins;

namespace Picodata.Cache;

internal enum Permission { None, Read, Write }

/// <summary>
/// What the database's users may do in the cache. The plugin's SQL runs as admin, so it asks for the user's privileges on its tables:
/// SELECT on all of them allows reading, and with INSERT, UPDATE and DELETE writing too. Thread-safe.
/// </summary>
internal sealed class Rights(IDatabase database, IUsers users, TimeProvider time)
{
    /// <summary>A revoked privilege or a changed password takes effect within twice this time.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(1);

    private static readonly string Query = $"SELECT {HasAll("SELECT")}, {HasAll("INSERT", "UPDATE", "DELETE")}";

    private readonly ConcurrentDictionary<string, (long Timestamp, Task<Permission> Answer)> known = [];

    public TimeProvider Time => time;

    public Task<UserLogin?> LogInAsync(string user, byte[] password, IPluginConnection client) =>
        users.LogInAsync(user, Encoding.UTF8.GetString(password), client);

    public bool IsValid(UserLogin login) => users.IsValid(login);

    /// <summary>All clients of a user share one query. Throws <see cref="DatabaseException"/> if there has never been an answer.</summary>
    public Task<Permission> OfAsync(string user)
    {
        bool isKnown = known.TryGetValue(user, out (long Timestamp, Task<Permission> Answer) last);
        return isKnown && !last.Answer.IsFaulted && time.GetElapsedTime(last.Timestamp) < Lifetime
            ? last.Answer
            : (known[user] = (time.GetTimestamp(), AskAsync(user, isKnown && !last.Answer.IsFaulted ? last.Answer : null))).Item2;
    }

    private static string HasAll(params string[] privileges) => string.Join(" AND ", KeyTypes.Tables.Values.Append("cache.keys")
        .SelectMany(table => privileges.Select(privilege => $"pg_catalog.has_table_privilege($1::text, '{table}', '{privilege}')")));

    private async Task<Permission> AskAsync(string user, Task<Permission>? former)
    {
        const string UndefinedObject = "42704", OutcomeUnknown = "40003";
        try
        {
            return (await database.QueryAsync(Query, [user])).Rows[0] switch
            {
                [true, true] => Permission.Write,
                [true, _] => Permission.Read,
                _ => Permission.None,
            };
        }
        catch (DatabaseException failed) when (failed.SqlState == UndefinedObject)
        {
            return Permission.None;
        }
        catch (DatabaseException failed) when (former is not null && (failed.IsTransient || failed.SqlState == OutcomeUnknown))
        {
            // No privilege can change during a failover.
            return await former;
        }
    }
}
