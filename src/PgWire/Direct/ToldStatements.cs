using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>Keeps track of the prepared statements that a session's notes have told the client's instance of.</summary>
internal sealed class ToldStatements
{
    /// <summary>Further statements run at the home: the other instance keeps the texts, and counts them in nobody's memory.</summary>
    private const int MostStatements = 4096, MostCharacters = 2 << 20;

    private readonly Dictionary<string, StatementText> told = new(StringComparer.Ordinal);
    private readonly HashSet<string> changed = new(StringComparer.Ordinal);

    /// <summary>The statements that exist, but had no room or did not fit the profile.</summary>
    private readonly HashSet<string> withheld = new(StringComparer.Ordinal);

    private int characters;

    public int Count => told.Count;

    private bool HasRoom => told.Count < MostStatements && characters < MostCharacters;

    /// <summary>No note is written during a transaction, so a name that comes and goes in it must leave nothing behind.</summary>
    public void NoteChange(string name, bool exists)
    {
        withheld.Remove(name);
        _ = exists || told.ContainsKey(name) ? changed.Add(name) : changed.Remove(name);
    }

    /// <summary>Writes the statements that have come, changed or gone. The session must have a profile.</summary>
    /// <param name="hasNewProfile">The literals of any statement may mean something else now.</param>
    public void Update(DirectHandover session, bool hasNewProfile, FrameWriter writer)
    {
        if (hasNewProfile)
        {
            changed.UnionWith(told.Where(one => !ReferenceEquals(session.TextOf(one.Key), one.Value)).Select(one => one.Key));
        }

        bool wasFull = !HasRoom;
        foreach (string name in changed)
        {
            Tell(session, name, writer);
        }

        changed.Clear();
        if ((hasNewProfile || wasFull) && HasRoom && withheld.Count > 0)
        {
            withheld.ToList().ForEach(name => Tell(session, name, writer));
        }
    }

    private static int LengthOf(string name, StatementText? text) =>
        text is null ? 0 : name.Length + text.Text.Sql.Length + (text.Text.ParameterOids!.Length * sizeof(uint) / sizeof(char));

    private void Tell(DirectHandover session, string name, FrameWriter writer)
    {
        told.Remove(name, out StatementText? before);
        characters -= LengthOf(name, before);
        StatementText? text = HasRoom && characters + name.Length < MostCharacters ? session.TextOf(name) : null;
        characters += LengthOf(name, text);
        if (text is not null)
        {
            told.Add(name, text);
        }

        _ = text is null && session.HasStatement(name) ? withheld.Add(name) : withheld.Remove(name);
        if (text is not null || before is not null)
        {
            SessionNotes.WriteStatement(writer, name, text);
        }
    }
}
