using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>The stream to one session at the home, and what has come by it. A connection has one after the other.</summary>
internal sealed class HomeLine(Stream stream, PipeWriter toClient)
{
    /// <summary>An instance whose role is changing may take the stream and then end it. The pauses double, and add up to 6 s.</summary>
    private const int Tries = 8;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);

    public Stream Stream => stream;

    public HomeMessages Messages { get; } = new(toClient);

    /// <summary>Null unless the session is at rest.</summary>
    public SessionRest? Rest => Messages.LastRest is { } last && last.Read == PassedOn ? last : null;

    /// <summary>Gives a prepared statement of the session; null when its notes have told of none.</summary>
    public Func<string, StatementText?> Find => field ??= name => Messages.Statements.GetValueOrDefault(name);

    /// <summary>What was passed on since the last rest.</summary>
    public UnreadBytes Unread { get; } = new();

    /// <summary>
    /// The rest in which the session has ended, perhaps with <see cref="Unread"/> bytes; else null. A later note than
    /// <see cref="UnreadBytes.Since"/> means that the session has run some of these bytes, so they must not be sent again.
    /// </summary>
    public SessionRest? FinalRest => Rest
        ?? (Messages is { HasEndedAtRest: true, DropsPrompt: false, LastRest: { } last } && last.Read == Unread.Since?.Read ? last : null);

    private long PassedOn { get; set; }

    /// <summary>Has a session take the place of one that has ended. Null when nobody can.</summary>
    /// <param name="open">Gives a stream for it; waits for a primary, and throws <see cref="DbException"/> when none comes.</param>
    /// <param name="startup">The client's start-up packet.</param>
    public static async Task<HomeLine?> ResumeAsync(
        Func<CancellationToken, ValueTask<Stream?>> open,
        ReadOnlyMemory<byte> startup,
        byte[] resumption,
        PipeWriter toClient,
        TimeProvider time,
        CancellationToken cancel)
    {
        for (int tries = 0; tries < Tries; tries++)
        {
            await Task.Delay(tries == 0 ? TimeSpan.Zero : FirstPause * (1 << (tries - 1)), time, cancel).ConfigureAwait(false);
            Stream? stream = null;
            try
            {
                var line = new HomeLine(stream = (await open(cancel).ConfigureAwait(false))!, toClient);
                await stream.WriteAsync(startup, cancel).ConfigureAwait(false);
                await line.SendAsync(resumption, cancel).ConfigureAwait(false);
                if (await line.ReadFirstNoteAsync(cancel).ConfigureAwait(false))
                {
                    stream = null;
                    return line;
                }
            }
            catch (DbException)
            {
                return null;
            }
            catch (Exception lost) when (PgConnection.IsLoss(lost) && !cancel.IsCancellationRequested)
            {
                // the next one may do
            }
            finally
            {
                await (stream?.DisposeAsync() ?? default).ConfigureAwait(false);
            }
        }

        return null;
    }

    /// <summary>Sends bytes of the client.</summary>
    /// <param name="news">Goes in front of them. Only a session at rest takes any.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask PassOnAsync(ReadOnlyMemory<byte> bytes, SessionNews? news, CancellationToken cancel)
    {
        SessionRest? rest = Rest;
        if (rest is not null)
        {
            Unread.Begin(rest, news);
        }

        Unread.Add(bytes.Span);
        try
        {
            await SendAsync(news is null ? bytes : (byte[])[.. RelayNotes.Write(rest!, news), .. bytes.Span], cancel).ConfigureAwait(false);
        }
        catch (Exception lost) when (PgConnection.IsLoss(lost) && Unread.Since is not null && !cancel.IsCancellationRequested)
        {
            // The reader of the stream finds its end, and decides whether another session goes on.
        }
    }

    /// <summary>0 when the stream has ended, however.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        try
        {
            return await stream.ReadAsync(buffer, cancel).ConfigureAwait(false);
        }
        catch (Exception lost) when (PgConnection.IsLoss(lost) && !cancel.IsCancellationRequested)
        {
            return 0;
        }
    }

    private ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        PassedOn += bytes.Length;
        return stream.WriteAsync(bytes, cancel);
    }

    /// <summary>False when something else has come. The client gets nothing of it.</summary>
    private async Task<bool> ReadFirstNoteAsync(CancellationToken cancel)
    {
        byte[] head = new byte[HomeMessages.HeadBytes];
        await stream.ReadExactlyAsync(head, cancel).ConfigureAwait(false);
        if (head[0] != SessionNotes.Type)
        {
            return false;
        }

        byte[] body = new byte[BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(1)) - sizeof(int)];
        await stream.ReadExactlyAsync(body, cancel).ConfigureAwait(false);
        Messages.Sort(head);
        Messages.Sort(body);
        return true;
    }
}
