using System.Buffers;
using System.Buffers.Binary;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>One statement of a round.</summary>
/// <param name="Name">Of the prepared statement; empty for the unnamed one, and for a Query.</param>
/// <param name="Binding">The Bind message after its two names; empty when there is none.</param>
/// <param name="IsParsed">A Parse of this round has come just before.</param>
internal readonly record struct RoundStep(string Name, DirectText Text, ReadOnlyMemory<byte> Binding = default, bool IsParsed = false);

/// <summary>
/// A client's messages up to the next one that gets ReadyForQuery: a Query, or those of the extended protocol with their Sync.
/// Its memory is the caller's.
/// </summary>
internal sealed class DirectRound
{
    /// <summary>Bytes. A longer round goes to the home.</summary>
    private const int Longest = 16 * 1024;

    private const int HeadBytes = 5;

    private List<(string Name, DirectText Text)>? prepared;

    public ReadOnlyMemory<byte> Messages { get; private set; }

    /// <summary>Never empty.</summary>
    public List<RoundStep> Steps { get; } = new(1);

    /// <summary>The statements that it names, and that were prepared before it.</summary>
    public IReadOnlyList<(string Name, DirectText Text)> Prepared => (IReadOnlyList<(string, DirectText)>?)prepared ?? [];

    /// <summary>Its last Parse, which is one of the unnamed statement; null when it has none.</summary>
    public DirectText? Parsed { get; private set; }

    public bool IsQuery => Steps[0].Text.ParameterOids is null;

    /// <summary>True when it asks for the unnamed statement's types, and runs nothing. Some drivers bind it in a second round.</summary>
    public bool OnlyDescribes { get; private set; }

    /// <summary>
    /// The round at the beginning of these bytes. Null when not all of it is there yet, and when only the client's session can run it,
    /// because it changes a named statement, or uses one that is not known here.
    /// </summary>
    /// <param name="find">Gives a prepared statement that another session may run.</param>
    public static DirectRound? Read(in ReadOnlySequence<byte> buffer, NameCache names, Func<string, DirectText?> find)
    {
        if (buffer.IsEmpty || !MayBegin(buffer.FirstSpan[0]))
        {
            return null;
        }

        ReadOnlySequence<byte> start = buffer.Slice(0, Math.Min(buffer.Length, Longest));
        try
        {
            var round = new DirectRound();
            return round.TryRead(start.IsSingleSegment ? start.First : start.ToArray(), names, find) ? round : null;
        }
        catch (DbException)
        {
            return null; // The session will raise the error.
        }
    }

    /// <summary>True for the types of messages with which a direct round can begin.</summary>
    public static bool MayBegin(byte type) => type is (byte)'Q' or (byte)'P' or (byte)'B';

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

    private bool TryRead(ReadOnlyMemory<byte> all, NameCache names, Func<string, DirectText?> find)
    {
        bool describes = false;
        for (ReadOnlyMemory<byte> rest = all; Take(ref rest) is var (type, body);)
        {
            var message = new MessageParser(body.Span);
            Messages = all[..^rest.Length];
            switch ((char)type)
            {
                case 'Q' when Steps.Count == 0:
                    Steps.Add(new RoundStep("", new DirectText(message.CString(), null)));
                    return true;
                case 'P' when message.Byte() == 0:
                    Steps.Add(new RoundStep("", Parsed = new DirectText(message.CString(), message.ParameterOids()), IsParsed: true));
                    continue;
                case 'B':
                    message.CStringBytes();
                    if (!TryBind(names.Get(message.CStringBytes()), body[^message.Rest().Length..], find))
                    {
                        return false;
                    }

                    continue;
                case 'D' when message.Byte() != (byte)'S' || (describes = TextOf(names.Get(message.CStringBytes()), find) is not null):
                case 'E':
                    continue;
                case 'S':
                    OnlyDescribes = describes && prepared is null && Steps is [{ Binding.IsEmpty: true }];
                    return OnlyDescribes || (Steps.Count > 0 && Steps.TrueForAll(step => !step.Binding.IsEmpty));
                default:
                    return false;
            }
        }

        return false;
    }

    private bool TryBind(string name, ReadOnlyMemory<byte> binding, Func<string, DirectText?> find)
    {
        if (binding.IsEmpty || TextOf(name, find) is not { } text)
        {
            return false;
        }

        if (name.Length == 0 && Steps is [.., { Binding.IsEmpty: true } parsed])
        {
            Steps[^1] = parsed with { Binding = binding };
        }
        else
        {
            Steps.Add(new RoundStep(name, text, binding));
        }

        return true;
    }

    /// <summary>The statement that a name means at this point of the round.</summary>
    private DirectText? TextOf(string name, Func<string, DirectText?> find)
    {
        if (name.Length == 0 && Parsed is not null)
        {
            return Parsed;
        }

        for (int i = 0; i < prepared?.Count; i++)
        {
            if (prepared[i].Name == name)
            {
                return prepared[i].Text;
            }
        }

        DirectText? text = find(name);
        if (text is not null)
        {
            (prepared ??= new(1)).Add((name, text));
        }

        return text;
    }
}
