using System.Buffers;
using System.Buffers.Binary;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// A client's messages that make one statement: a Query; or Bind, Execute and Sync of the unnamed portal, perhaps with Parse of the
/// unnamed statement in front and Describe between. Some drivers send BEGIN without a Sync. Others first ask for the
/// unnamed statement's types, in a round of Parse, Describe and Sync. Its memory is the caller's.
/// </summary>
internal readonly struct DirectRound
{
    /// <summary>Bytes. A longer round goes to the home.</summary>
    private const int Longest = 16 * 1024;

    private const int HeadBytes = 5;

    /// <summary>Bytes of all its messages.</summary>
    public int Length { get; private init; }

    /// <summary>False when other messages follow in place of its Sync.</summary>
    public bool HasEnd { get; private init; }

    public bool HasParse => Text?.ParameterOids is not null;

    /// <summary>True when it asks for the statement's types, and runs nothing.</summary>
    public bool OnlyDescribes { get; private init; }

    /// <summary>The text that came with it; null when it binds a statement that was prepared before.</summary>
    public DirectText? Text { get; private init; }

    /// <summary>Of the prepared statement.</summary>
    public string StatementName { get; private init; }

    private ReadOnlyMemory<byte> Binding { get; init; }

    private bool Describes { get; init; }

    private bool IsLimited { get; init; }

    /// <summary>The round at the beginning of these bytes; null when something else is there, or not all of it yet.</summary>
    public static DirectRound? Read(in ReadOnlySequence<byte> buffer, NameCache names)
    {
        if (buffer.IsEmpty || buffer.FirstSpan is not [(byte)'Q' or (byte)'P' or (byte)'B', ..])
        {
            return null;
        }

        ReadOnlySequence<byte> start = buffer.Slice(0, Math.Min(buffer.Length, Longest));
        try
        {
            return Read(start.IsSingleSegment ? start.First : start.ToArray(), names);
        }
        catch (DbException)
        {
            return null; // the session tells what is wrong
        }
    }

    public DirectRequest RequestOf(byte[] profile, DirectText text, ClientActivity activity) =>
        new(profile, text, Binding, Describes, IsLimited) { OnlyDescribes = OnlyDescribes, Activity = activity };

    /// <summary>What the round says of a block; null for other statements, and when it has parameters.</summary>
    public BlockCommand? CommandOf(DirectText text) =>
        text.ParameterOids is null || (text.ParameterOids is [] && Binding.Span is [0, 0, 0, 0, 0, 0] or [0, 0, 0, 0, 0, 1, 0, 0 or 1]) ? BlockCommand.Of(text.Sql) : null;

    /// <summary>The answer to a command without rows, as <see cref="DirectStatements"/> gives answers.</summary>
    /// <param name="error">An ErrorResponse in place of its completion; empty for none.</param>
    public byte[] AnswerOf(BlockCommand command, ReadOnlySpan<byte> error = default)
    {
        using var writer = new FrameWriter();
        if (!Binding.IsEmpty)
        {
            writer.Empty((byte)'2');
        }

        if (Describes)
        {
            writer.Empty((byte)'n');
        }

        writer.Bytes(error);
        if (error.IsEmpty)
        {
            writer.CommandComplete(command.Tag);
        }

        return writer.Written.ToArray();
    }

    private static DirectRound? Read(ReadOnlyMemory<byte> all, NameCache names)
    {
        ReadOnlyMemory<byte> rest = all;
        if (Take(ref rest, 'Q') is { } query)
        {
            var message = new MessageParser(query.Span);
            string sql = message.CString();
            message.End();
            return new DirectRound { Length = all.Length - rest.Length, HasEnd = true, Text = new DirectText(sql, null), StatementName = "" };
        }

        ReadOnlyMemory<byte>? parse = Take(ref rest, 'P'), bind = Take(ref rest, 'B'), describe = Take(ref rest, 'D'), execute = Take(ref rest, 'E');
        if (parse is { Span: [0, ..] } && (bind, execute) is (null, null) && describe is { Span: [(byte)'S', 0] })
        {
            return Take(ref rest, 'S') is not { IsEmpty: true } ? null : new DirectRound
            {
                Length = all.Length - rest.Length,
                HasEnd = true,
                Text = TextOf(parse.Value.Span[1..]),
                StatementName = "",
                OnlyDescribes = true,
            };
        }

        bool hasEnd = rest.Span is not [(byte)'P' or (byte)'B', ..];
        if ((hasEnd && Take(ref rest, 'S') is not { IsEmpty: true }) || bind is not { Span: [0, ..] } || execute is not { Span: [0, _, _, _, _] }
            || describe is not (null or { Span: [(byte)'P', 0] }) || (parse is not null && (parse is not { Span: [0, ..] } || bind is not { Span: [0, 0, ..] })))
        {
            return null;
        }

        ReadOnlySpan<byte> name = new MessageParser(bind.Value.Span[1..]).CStringBytes();
        return new DirectRound
        {
            Length = all.Length - rest.Length,
            HasEnd = hasEnd,
            Text = parse is null ? null : TextOf(parse.Value.Span[1..]),
            StatementName = names.Get(name),
            Binding = bind.Value[(name.Length + 2)..],
            Describes = describe is not null,
            IsLimited = BinaryPrimitives.ReadInt32BigEndian(execute.Value.Span[1..]) > 0,
        };
    }

    /// <summary>The body of the first message, when that is whole and of this type.</summary>
    private static ReadOnlyMemory<byte>? Take(ref ReadOnlyMemory<byte> rest, char type)
    {
        int length = rest.Length >= HeadBytes && rest.Span[0] == type ? BinaryPrimitives.ReadInt32BigEndian(rest.Span[1..]) : 0;
        if (length < HeadBytes - 1 || length >= rest.Length)
        {
            return null;
        }

        ReadOnlyMemory<byte> body = rest[HeadBytes..(length + 1)];
        rest = rest[(length + 1)..];
        return body;
    }

    private static DirectText TextOf(ReadOnlySpan<byte> parse)
    {
        var message = new MessageParser(parse);
        string sql = message.CString();
        uint[] oids = message.ParameterOids();
        message.End();
        return new DirectText(sql, oids);
    }
}
