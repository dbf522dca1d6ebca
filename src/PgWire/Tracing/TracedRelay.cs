// Spans of an instance that passes a connection on.
//
// This instance decides which statements are traced. It says so to the instance that runs the session in front of each Query and Execute:
//
//   'f' length "picodata-trace:" [traceparent of the relay's span; nothing when the statement is not traced] 0
//
// That is a CopyFail message. Outside of a COPY the protocol has servers ignore it, so one that is older, or traces nothing, does. Inside of a COPY no client may send Query or Execute.
// A span ends when the ReadyForQuery that follows its statement is passed to the client.
using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.Text;
using Picodata.Core;

namespace Picodata.PgWire;

/// <summary>Reads along with a <see cref="SessionRelay"/>. One thread copies the client's bytes, another one tells of answers.</summary>
internal sealed class TracedRelay(TraceChoice choice)
{
    /// <summary>A longer message is not waited for: its end is not looked at.</summary>
    private const int LongestHeld = 32 * 1024;

    private const int HeadBytes = 5, MostOpen = 1024;

    private readonly Lock gate = new();
    private readonly Queue<(Activity Span, long Round)> open = [];
    private long rest;
    private long syncsSinceExecute;

    /// <summary>ReadyForQuery messages that the client has asked for. The first one ends the log-in.</summary>
    private long asked = 1;

    /// <summary>What the body of the message begins with.</summary>
    public static ReadOnlySpan<byte> Mark => "picodata-trace:"u8;

    /// <summary>Copies the client's bytes, and adds the decisions. Gives how many it has taken: the rest is the beginning of a message, to be given again with what follows it.</summary>
    public long Copy(ReadOnlySequence<byte> bytes, IBufferWriter<byte> upstream)
    {
        long given = bytes.Length;
        while (!bytes.IsEmpty && (rest > 0 || TryBegin(bytes, upstream)))
        {
            long taken = Math.Min(rest, bytes.Length);
            foreach (ReadOnlyMemory<byte> piece in bytes.Slice(0, taken))
            {
                upstream.Write(piece.Span);
            }

            rest -= taken;
            bytes = bytes.Slice(taken);
        }

        return given - bytes.Length;
    }

    /// <summary>So many ReadyForQuery messages have come for the client since the connection began.</summary>
    public void Answered(long rounds)
    {
        lock (gate)
        {
            while (open.TryPeek(out (Activity Span, long Round) first) && first.Round <= rounds)
            {
                open.Dequeue().Span.Stop();
            }
        }
    }

    /// <summary>The connection is over: what is open has got no answer.</summary>
    public void Close()
    {
        lock (gate)
        {
            while (open.TryDequeue(out (Activity Span, long Round) lost))
            {
                lost.Span.SetStatus(ActivityStatusCode.Error).SetTag("error.type", SqlStates.ConnectionFailure).Stop();
            }
        }
    }

    /// <summary>The zero-terminated string at the beginning, which is taken off. Bytes stand for themselves: only equality and ASCII matter here.</summary>
    private static ReadOnlySpan<byte> TakeString(ref ReadOnlySpan<byte> body)
    {
        int end = body.IndexOf((byte)0);
        ReadOnlySpan<byte> text = end < 0 ? body : body[..end];
        body = end < 0 ? [] : body[(end + 1)..];
        return text;
    }

    private static string TakeName(ref ReadOnlySpan<byte> body) => Encoding.Latin1.GetString(TakeString(ref body));

    /// <summary>Empty for a statement that certainly has no parent.</summary>
    private static string Commented(ReadOnlySpan<byte> body) => body.IndexOf("traceparent"u8) < 0 ? "" : Encoding.Latin1.GetString(TakeString(ref body));

    /// <summary>Looks at the message at the beginning; false when more of it has to come first.</summary>
    private bool TryBegin(ReadOnlySequence<byte> bytes, IBufferWriter<byte> upstream)
    {
        if (bytes.Length < HeadBytes)
        {
            return false;
        }

        Span<byte> head = stackalloc byte[HeadBytes];
        bytes.Slice(0, HeadBytes).CopyTo(head);
        long length = Math.Max(0, BinaryPrimitives.ReadInt32BigEndian(head[1..]) - 4L);
        long wanted = (char)head[0] is 'Q' or 'P' or 'B' ? Math.Min(length, LongestHeld) : 0;
        if (bytes.Length < HeadBytes + wanted)
        {
            return false;
        }

        ReadOnlySequence<byte> body = bytes.Slice(HeadBytes, wanted);
        Look((char)head[0], body.IsSingleSegment ? body.FirstSpan : body.ToArray(), upstream);
        rest = HeadBytes + length;
        return true;
    }

    private void Look(char type, ReadOnlySpan<byte> body, IBufferWriter<byte> upstream)
    {
        switch (type)
        {
            case 'Q':
                Decide(choice.OfQuery(Commented(body)), upstream);
                asked++;
                break;
            case 'P':
                choice.Parsed(TakeName(ref body), Commented(body));
                break;
            case 'B':
                TakeString(ref body);
                choice.Bound(TakeName(ref body));
                break;
            case 'E':
                Decide(choice.OfExecute(), upstream);
                break;
            case 'S' or 'F':
                asked++;
                syncsSinceExecute++;
                choice.ForgetRepetition();
                break;
            case 'c' or 'f':
                // a Sync that came while a COPY read its rows is never answered
                asked -= syncsSinceExecute;
                syncsSinceExecute = 0;
                break;
        }
    }

    private void Decide(ActivityContext? parent, IBufferWriter<byte> upstream)
    {
        syncsSinceExecute = 0;
        string traceParent = parent is { } context ? Begin(context)?.Id ?? "" : "";
        int length = HeadBytes + Mark.Length + traceParent.Length + 1;
        Span<byte> message = upstream.GetSpan(length)[..length];
        message[0] = (byte)'f';
        BinaryPrimitives.WriteInt32BigEndian(message[1..], length - 1);
        Mark.CopyTo(message[HeadBytes..]);
        Encoding.ASCII.GetBytes(traceParent, message[(HeadBytes + Mark.Length)..]);
        message[^1] = 0;
        upstream.Advance(length);
    }

    private Activity? Begin(ActivityContext parent)
    {
        lock (gate)
        {
            if (open.Count >= MostOpen || Traces.Begin("relay", ActivityKind.Server, parent) is not { } span)
            {
                return null;
            }

            open.Enqueue((span, asked + 1));
            return span;
        }
    }
}
