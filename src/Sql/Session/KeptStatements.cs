using Picodata.Core;

namespace Picodata.Sql;

/// <summary>Prepared statements of a session by name; the memory that they take is the session's until they are closed.</summary>
/// <param name="counts">Null in a rented session, which prepares its client's statements again for each round.</param>
internal sealed class KeptStatements(MemoryShare memory, SqlStripe? counts)
{
    private readonly Dictionary<string, PreparedStatement> byName = new(StringComparer.Ordinal);

    /// <summary>Gets each name that comes (true) or goes (false); null when nobody wants to know.</summary>
    public Action<string, bool>? Changed { get; set; }

    public int Count => byName.Count;

    public IEnumerable<PreparedStatement> Values => byName.Values;

    public bool Contains(string name) => byName.ContainsKey(name);

    public PreparedStatement? Find(string name) => byName.GetValueOrDefault(name);

    /// <summary>Takes the place of one with the same name. 53200 when there is no memory left for it.</summary>
    public void Put(PreparedStatement statement) => Put(statement.Name, statement);

    /// <summary>The same under another name. A rented session has one statement for all clients that have prepared its text.</summary>
    public void Put(string name, PreparedStatement statement)
    {
        Remove(name);
        statement.Keep(memory);
        byName.Add(name, statement);
        Changed?.Invoke(name, true);
        counts?.Count(SqlEvent.StatementOpened);
    }

    public bool Remove(string name)
    {
        if (!byName.Remove(name, out PreparedStatement? statement))
        {
            return false;
        }

        statement.Release(memory);
        Changed?.Invoke(name, false);
        counts?.Count(SqlEvent.StatementClosed);
        return true;
    }

    public void Clear()
    {
        foreach ((string name, PreparedStatement statement) in byName)
        {
            statement.Release(memory);
            Changed?.Invoke(name, false);
        }

        counts?.Count(SqlEvent.StatementClosed, byName.Count);
        byName.Clear();
    }
}
