using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// The settings and prepared statements that a client's direct rounds have changed, until its session is told
/// (docs/internals/direct.md). Used by one thread at a time.
/// </summary>
internal sealed class UntoldChanges
{
    /// <summary>Their texts count in nobody's memory, so the next one is prepared at the home.</summary>
    private const int MostStatements = 256, MostCharacters = 64 << 10;

    private readonly Dictionary<string, UntoldStatement> statements = [];

    /// <summary>The names of statements that the session has, and the client has closed.</summary>
    private readonly HashSet<string> closed = [];

    private SessionChange? change;

    /// <summary>The sum of <see cref="SizeOf"/> for the named statements.</summary>
    private int characters;

    /// <summary>What is counted for a long unnamed statement.</summary>
    private (MemoryShare? Share, long Bytes) counted;

    public bool IsEmpty => change is null && statements.Count + closed.Count == 0;

    public bool HasUnnamed => statements.ContainsKey("");

    public bool HasRoom => statements.Count < MostStatements && characters < MostCharacters;

    /// <summary>The session as it will be when it has been told.</summary>
    public RestingSession ApplyTo(RestingSession session) =>
        change is null ? session : session with { Profile = change.Profile, Settings = session.Settings is null ? null : change.Settings };

    /// <summary>The statement that a name means to the client; null for none. It is direct only if its types are fixed.</summary>
    /// <param name="ofSession">Gives the statements that the session has.</param>
    public StatementText? Find(string name, Func<string, StatementText?> ofSession) =>
        statements.TryGetValue(name, out UntoldStatement own) ? (own.Text is { } text ? new StatementText(text, text.Shape != 0) : null)
        : IsGone(name) ? null
        : ofSession(name);

    /// <summary>True when the client has given up the statement that the session has under this name.</summary>
    public bool IsGone(string name) => closed.Contains(name) || change?.Discards.HasFlag(Discards.Statements) == true;

    /// <summary>Call this before a round runs. False when the memory is lacking for a long unnamed statement that it may leave.</summary>
    public bool TryCount(DirectRound round, MemoryShare share)
    {
        if (round.Parsed is null || round.Messages.Length <= LargeRoom.SmallBytes)
        {
            return true;
        }

        FreeMemory();
        try
        {
            share.Take(sizeof(char) * round.Messages.Length);
            counted = (share, sizeof(char) * round.Messages.Length);
            return true;
        }
        catch (DbException)
        {
            return false;
        }
    }

    /// <summary>Call this when the session has taken over, or the client has gone.</summary>
    public void FreeMemory()
    {
        counted.Share?.GiveBack(counted.Bytes);
        counted = default;
    }

    /// <summary>Notes what an answered round has done.</summary>
    public void Note(DirectRound round, DirectReply reply)
    {
        for (int i = 0; i < round.Closed?.Count; i++)
        {
            string name = round.Closed[i];
            _ = statements.Remove(name, out UntoldStatement own) || closed.Add(name);
            characters -= SizeOf(name, own);
        }

        if (round.Named is var (named, text) && reply.Description.Length > 0)
        {
            statements[named] = new UntoldStatement(text with { Shape = reply.Shape }, reply.Description);
            characters += SizeOf(named, statements[named]);
        }

        if (UnnamedAfter(round, reply) is { } unnamed)
        {
            statements[""] = unnamed;
        }

        change = reply.Change?.After(change) ?? change;
        if (reply.Change?.Discards.HasFlag(Discards.Statements) == true)
        {
            Clear();
        }

        if (counted.Bytes > 0 && statements.GetValueOrDefault("").Text is not { IsLong: true })
        {
            FreeMemory();
        }
    }

    /// <summary>Call this before the session gets a message. It need not prepare a statement that the message ends.</summary>
    public void NoteNext(byte type, ReadOnlySpan<byte> body)
    {
        if (HasUnnamed && (type is (byte)'Q' or (byte)'X' || (type == (byte)'P' && body is [0, ..])))
        {
            statements[""] = UntoldStatement.Gone;
        }
    }

    /// <summary>Returns the statements in the order in which the session has to be told, and forgets them.</summary>
    public (string Name, UntoldStatement Statement)[] TakeStatements()
    {
        (string, UntoldStatement)[] taken = statements.Count + closed.Count == 0
            ? []
            : [.. closed.Select(name => (name, UntoldStatement.Gone)), .. statements.Select(own => (own.Key, own.Value))];
        Clear();
        return taken;
    }

    public SessionChange? TakeChange()
    {
        (SessionChange? taken, change) = (change, null);
        return taken;
    }

    /// <summary>In characters of two bytes.</summary>
    private static int SizeOf(string name, UntoldStatement statement) =>
        statement.Text is { } text ? name.Length + text.Sql.Length + (statement.Description.Length / sizeof(char)) : 0;

    private void Clear()
    {
        statements.Clear();
        closed.Clear();
        characters = 0;
        FreeMemory();
    }

    /// <summary>Null when the round has not changed the unnamed statement.</summary>
    private static UntoldStatement? UnnamedAfter(DirectRound round, DirectReply reply) =>
        round.ClosesUnnamed && (!reply.HasError || AnswerFrames.OfType(reply.Answer, '3').Count() == round.Closes) ? UntoldStatement.Gone
        : round.Parsed is not { } text ? (round.IsQuery ? UntoldStatement.Gone : null)
        : reply.HasError ? LastParsed(round, reply.Answer)
        : round.OnlyDescribes ? new UntoldStatement(text with { Shape = reply.Shape }, reply.Description)
        : new UntoldStatement(text, []);

    /// <summary>The messages after an error are skipped. An owner leaves the errors of Parse itself to the home.</summary>
    private static UntoldStatement? LastParsed(DirectRound round, ReadOnlyMemory<byte> answer) =>
        round.Steps.Where(step => step.IsParsed).Take(AnswerFrames.OfType(answer, '1').Count())
            .Where(step => step.Name.Length == 0).ToList() is [.., var last]
            ? new UntoldStatement(last.Text, [])
            : null;
}
