using System.Buffers;
using System.Buffers.Binary;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>One statement of a round.</summary>
/// <param name="Name">Of the prepared statement; empty for the unnamed one, and for a Query.</param>
/// <param name="Binding">The Bind message after its two names; empty when there is none.</param>
/// <param name="IsParsed">A Parse of this round has come just before.</param>
internal readonly record struct RoundStep(string Name, DirectText Text, ReadOnlyMemory<byte> Binding = default, bool IsParsed = false);

/// <summary>The prepared statements of a client, as far as its instance knows them.</summary>
/// <param name="OfSession">Gives those that its session has.</param>
internal readonly record struct KnownStatements(UntoldChanges Untold, Func<string, StatementText?> OfSession)
{
    /// <inheritdoc cref="UntoldChanges.Find"/>
    public StatementText? Find(string name) => Untold.Find(name, OfSession);
}

/// <summary>
/// A client's messages up to the next ReadyForQuery: a Query with any COPY data, or those of the extended protocol with their Sync.
/// If not all of these are there or can be direct, it is an open round, and ends with an earlier Execute or Flush.
/// Its memory is the caller's.
/// </summary>
internal sealed class DirectRound
{
    public const int HeadBytes = 5;

    /// <summary>Of the prepared statements that it names. All these texts must fit into one request.</summary>
    private const int MostPreparedCharacters = 2 * DirectText.Longest;

    private readonly KnownStatements known;
    private readonly bool mayName, mayNamePortals;
    private readonly ClientEncoding encoding;
    private int preparedCharacters;

    /// <summary>Of the messages that were read, the bytes up to the end of the last Execute or Flush.</summary>
    private int openLength;

    /// <summary>One of the messages that were read describes a statement.</summary>
    private bool describes;

    /// <summary>The last message is an Execute for all rows, and each Bind has had one Execute.</summary>
    private bool endsWithRun;

    private int executes;

    private DirectRound(KnownStatements known, bool mayName, bool mayNamePortals, ClientEncoding encoding) =>
        (this.known, this.mayName, this.mayNamePortals, this.encoding) = (known, mayName, mayNamePortals, encoding);

    public static NameCache Names { get; } = new(slots: 1024);

    public ReadOnlyMemory<byte> Messages { get; private set; }

    /// <summary>Empty when it parses and binds nothing.</summary>
    public List<RoundStep> Steps { get; } = new(1);

    /// <summary>The statements that it names, and that were prepared before it.</summary>
    public (string Name, DirectText Text)[] Prepared { get; private set; } = [];

    /// <summary>Its last Parse of the unnamed statement; null when it has none.</summary>
    public DirectText? Parsed { get; private set; }

    /// <summary>The one named statement that it prepares; null when it has none.</summary>
    public (string Name, DirectText Text)? Named { get; private set; }

    /// <summary>The existing statements that it closes before it does anything else; null for none.</summary>
    public List<string>? Closed { get; private set; }

    /// <summary>True when it closes the unnamed statement just before its Sync.</summary>
    public bool ClosesUnnamed { get; private set; }

    /// <summary>The number of its Close messages for statements.</summary>
    public int Closes { get; private set; }

    /// <summary>True when it executes, describes or closes a portal.</summary>
    public bool UsesPortals { get; private set; }

    /// <summary>True when it gets no ReadyForQuery. Outside a block, such a round may only describe.</summary>
    public bool IsOpen => AreOpen(Messages.Span);

    /// <summary>
    /// True when an owner can answer any error of it, and the last thing it does is to run its last statement to the end.
    /// </summary>
    public bool EndsWithRun => IsQuery || (Named is null && !IsOpen && endsWithRun);

    public bool IsQuery => Steps is [{ Text.ParameterOids: null }];

    /// <summary>True for a Query that comes with all data of a COPY.</summary>
    public bool HasCopyData => Messages.Span is [(byte)'Q', .., (byte)'c', 0, 0, 0, sizeof(int)];

    /// <summary>True when it prepares one statement for later rounds, and runs nothing. An unnamed one must be described too.</summary>
    public bool OnlyDescribes { get; private set; }

    /// <summary>
    /// The round at the beginning of these bytes. Null when not all of it is there yet, and when only the client's session can run it.
    /// </summary>
    /// <param name="mayName">All prepared statements are known, so the round may prepare and close named ones.</param>
    /// <param name="longest">The most bytes that it may have.</param>
    public static DirectRound? Read(
        in ReadOnlySequence<byte> buffer, RestingSession session, KnownStatements known, bool mayName, int longest)
    {
        if (buffer.IsEmpty || longest == 0 || !MayHold(buffer.FirstSpan[0]))
        {
            return null;
        }

        ReadOnlySequence<byte> start = buffer.Slice(0, Math.Min(buffer.Length, longest));
        ReadOnlyMemory<byte> all = start.IsSingleSegment ? start.First : start.ToArray();
        try
        {
            var round = new DirectRound(known, mayName, !session.MayHaveCursors, session.Profile.Encoding);
            return round.TryRead(all) ? round
                : round.openLength > 0 && !RoundArrival.IsArriving(buffer, inBlock: false, longest) ? round.OpenPart()
                : null;
        }
        catch (DbException)
        {
            return null; // The session will raise the error.
        }
    }

    /// <summary>True unless a round is a Query or ends with Sync. No Execute or Flush ends with the bytes of a Sync.</summary>
    public static bool AreOpen(ReadOnlySpan<byte> messages) => messages is not ([(byte)'Q', ..] or [.., (byte)'S', 0, 0, 0, sizeof(int)]);

    /// <summary>True for the types of messages that a direct round can have.</summary>
    public static bool MayHold(byte type) => (char)type is 'Q' or 'P' or 'B' or 'D' or 'E' or 'C' or 'H' or 'S';

    /// <summary>Takes the first message; null unless it is whole.</summary>
    public static (byte Type, ReadOnlyMemory<byte> Body)? Take(ref ReadOnlyMemory<byte> rest)
    {
        int length = rest.Length >= HeadBytes ? BinaryPrimitives.ReadInt32BigEndian(rest.Span[1..]) : 0;
        if (length < HeadBytes - 1 || length >= rest.Length)
        {
            return null;
        }

        (byte type, ReadOnlyMemory<byte> body) = (rest.Span[0], rest[HeadBytes..(length + 1)]);
        rest = rest[(length + 1)..];
        return (type, body);
    }

    /// <summary>Counts a statement as closed by this round. Returns false when the client has none of this name.</summary>
    public bool TryClose(string name)
    {
        bool closes = mayName && Exists(name);
        if (closes)
        {
            (Closed ??= []).Add(name);
        }

        return closes;
    }

    /// <summary>The bytes of the CopyData messages at the beginning, with their CopyDone. It is 0 without that end.</summary>
    private static int LengthOfCopyData(ReadOnlyMemory<byte> messages)
    {
        ReadOnlyMemory<byte> rest = messages;
        byte? type;
        do
        {
            type = Take(ref rest)?.Type;
        }
        while (type == 'd');

        return type == 'c' ? messages.Length - rest.Length : 0;
    }

    private string NameIn(ref MessageParser message) => Names.Get(message.CStringBytes(), encoding);

    private bool Exists(string name) => Closed?.Contains(name) != true && known.Find(name) is not null;

    /// <summary>Reads messages until one ends the round, one cannot be direct, or none is left. True for a complete round.</summary>
    private bool TryRead(ReadOnlyMemory<byte> all)
    {
        for (ReadOnlyMemory<byte> rest = all; Take(ref rest) is var (type, body);)
        {
            bool isFirst = Messages.IsEmpty;
            Messages = all[..^rest.Length];
            if (type == 'Q' && isFirst)
            {
                var query = new MessageParser(body.Span);
                Steps.Add(new RoundStep("", new DirectText(encoding.Decode(query.CStringBytes()), null)));
                Messages = all[..(Messages.Length + LengthOfCopyData(rest))];
                return query.IsAtEnd;
            }

            if (type == 'S' || ClosesUnnamed || !TryAdd((char)type, body))
            {
                return type == 'S' && body.IsEmpty && IsComplete();
            }

            endsWithRun = type == 'E' && ++executes == Steps.Count && body.Span is [.., 0, 0, 0, 0];
            openLength = (char)type is 'E' or 'H' ? Messages.Length : openLength;
        }

        return false;
    }

    /// <summary>Adds a message of the extended protocol. False when only the client's session can run it.</summary>
    private bool TryAdd(char type, ReadOnlyMemory<byte> body)
    {
        var message = new MessageParser(body.Span);
        char target = type is 'C' or 'D' && !body.IsEmpty ? (char)message.Byte() : default;
        switch (type, target)
        {
            case ('H', _):
                return body.IsEmpty;
            case ('P', _) when body.Length <= LargeRoom.SmallBytes || body.Span[0] == 0:
                return TryParse(NameIn(ref message), new DirectText(encoding.Decode(message.CStringBytes()), message.ParameterOids()));
            case ('B', _):
                return MayBeOwn(message.CStringBytes()) && TryBind(NameIn(ref message), body[^message.Rest().Length..]);
            case ('E', _) or ('C' or 'D', 'P'):
                UsesPortals = true;
                return MayBeOwn(message.CStringBytes());
            case ('D', 'S'):
                describes = true;
                return TextOf(NameIn(ref message)) is not null;
            case ('C', 'S') when body.Span is [_, 0]:
                Closes++;
                return ClosesUnnamed = true;
            case ('C', 'S') when mayName && Steps.Count == 0 && !describes && body.Span is [_, not 0, ..]:
                TryClose(NameIn(ref message));
                message.End();
                Closes++;
                return true;
            default:
                return false;
        }
    }

    /// <summary>After <see cref="TryRead"/> has failed, returns the round that ends with the last Execute or Flush, or null.</summary>
    private DirectRound? OpenPart()
    {
        DirectRound open = this;
        if (Messages.Length > openLength)
        {
            // The later messages have changed this round.
            open = new DirectRound(known, mayName, mayNamePortals, encoding);
            open.TryRead(Messages[..openLength]);
        }

        return open.IsComplete() ? open : null;
    }

    /// <summary>True when the messages that were read can be a round by themselves.</summary>
    private bool IsComplete()
    {
        OnlyDescribes = (describes || Named is not null) && Prepared is [] && Steps is [{ Binding.IsEmpty: true }];
        return OnlyDescribes || (Steps.Count == 0 ? !describes : Steps.TrueForAll(step => !step.Binding.IsEmpty));
    }

    /// <summary>False when the name may be that of a cursor of the client's session.</summary>
    private bool MayBeOwn(ReadOnlySpan<byte> portal) => portal.IsEmpty || mayNamePortals;

    private bool TryParse(string name, DirectText text)
    {
        if (name.Length == 0)
        {
            Parsed = text;
        }
        else if (mayName && Named is null && !Exists(name))
        {
            Named = (name, text);
        }
        else
        {
            return false;
        }

        Steps.Add(new RoundStep(name, text, IsParsed: true));
        return true;
    }

    private bool TryBind(string name, ReadOnlyMemory<byte> binding)
    {
        if (binding.IsEmpty || TextOf(name) is not { } text)
        {
            return false;
        }

        if (Steps is [.., { Binding.IsEmpty: true } parsed] && parsed.Name == name)
        {
            Steps[^1] = parsed with { Binding = binding };
        }
        else
        {
            Steps.Add(new RoundStep(name, text, binding));
        }

        return true;
    }

    /// <summary>The statement that a name means at this point of the round; null unless another session may run it.</summary>
    private DirectText? TextOf(string name)
    {
        if ((name.Length == 0 ? Parsed : name == Named?.Name ? Named.Value.Text : null) is { } parsed)
        {
            return parsed;
        }

        foreach ((string earlier, DirectText its) in Prepared)
        {
            if (earlier == name)
            {
                return its;
            }
        }

        DirectText? text = Closed?.Contains(name) == true ? null : known.Find(name)?.Direct;
        if (text is null || (preparedCharacters += text.Sql.Length) > MostPreparedCharacters)
        {
            return null;
        }

        Prepared = [.. Prepared, (name, text)];
        return text;
    }
}
