using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>
/// The two directions of a <see cref="SessionRelay"/> that keeps direct statements from the home (docs/internals/direct.md).
///
/// 1. A statement is tried only while the session is at rest: its last note says that it has read all that was passed on.
/// 2. Notes come only for what was passed on. So what they tell does not change while the session is at rest.
/// 3. The client is written to in turns, and a turn ends between two messages.
/// 4. The home does not hear of a direct round. What that did to the unnamed statement is done there by a round of its own, in front of the next bytes.
/// </summary>
/// <param name="passing">Is shown all bytes of the home that go to the client.</param>
internal sealed class DirectRelay(PipeReader fromClient, PipeWriter toClient, Stream upstream, DirectStatements direct, Action<ReadOnlySpan<byte>> passing)
{
    private const int HeadBytes = 5;

    private static readonly byte[] CloseUnnamed = [(byte)'C', 0, 0, 0, 6, (byte)'S', 0];
    private static readonly byte[] Sync = [(byte)'S', 0, 0, 0, 4];
    private static readonly byte[] ParseComplete = [(byte)'1', 0, 0, 0, 4];
    private static readonly byte[] Ready = [(byte)'Z', 0, 0, 0, 5, (byte)TransactionStatus.Idle];

    private readonly SemaphoreSlim turn = new(1);
    private readonly NameCache names = new(TypeContext.Default);
    private readonly Dictionary<string, DirectText> statements = new(StringComparer.Ordinal);
    private readonly ArrayBufferWriter<byte> note = new();
    private readonly byte[] head = new byte[HeadBytes];
    private byte[]? profile;
    private long passedOn;
    private long restsAt = -1;

    /// <summary>The round that the home is owed, or null.</summary>
    private byte[]? owed;

    /// <summary>The answer to an owed round has not ended yet. It is not for the client.</summary>
    private volatile bool dropsAnswer;

    /// <summary>The home's present message is for the client.</summary>
    private bool isForClient;

    private int headBytes;

    /// <summary>Bytes of the body of the home's present message that are still to come.</summary>
    private long rest;

    /// <summary>The client's bytes; true when it ended.</summary>
    public async Task<bool> ForwardAsync(CancellationToken cancel)
    {
        for (bool isGuest = false; ;)
        {
            ValueTask<ReadResult> reading = fromClient.ReadAsync(cancel);
            isGuest &= reading.IsCompleted;
            ReadResult read = await reading.ConfigureAwait(false);
            ReadOnlySequence<byte> buffer = read.Buffer;
            while (!buffer.IsEmpty)
            {
                if (isGuest)
                {
                    await PoolThread.Anew;
                }

                ValueTask<int> running = TryRunAsync(buffer, cancel);
                isGuest = !running.IsCompleted;
                int taken = await running.ConfigureAwait(false);
                if (taken == 0)
                {
                    await PassOnAsync(buffer, cancel).ConfigureAwait(false);
                }

                buffer = buffer.Slice(taken == 0 ? buffer.Length : taken);
            }

            fromClient.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted || read.IsCanceled)
            {
                return true;
            }
        }
    }

    /// <summary>The home's bytes, until it or the client ends.</summary>
    public async Task ReturnAsync(CancellationToken cancel)
    {
        byte[] buffer = new byte[16 * 1024];
        bool hasTurn = false;
        while (await upstream.ReadAsync(buffer, cancel).ConfigureAwait(false) is > 0 and var count)
        {
            if (!hasTurn)
            {
                await turn.WaitAsync(cancel).ConfigureAwait(false);
            }

            Sort(buffer.AsSpan(0, count));
            if ((await toClient.FlushAsync(cancel).ConfigureAwait(false)).IsCompleted)
            {
                return;
            }

            hasTurn = rest > 0;
            if (!hasTurn)
            {
                turn.Release();
            }
        }
    }

    /// <summary>Gives the bytes of the round that it has answered; 0 when nothing has happened.</summary>
    private async ValueTask<int> TryRunAsync(ReadOnlySequence<byte> buffer, CancellationToken cancel)
    {
        if (Volatile.Read(ref restsAt) != passedOn || profile is null || !direct.IsSpread || DirectRound.Read(buffer, names) is not { } round
            || (round.Text ?? statements.GetValueOrDefault(round.StatementName)) is not { } text
            || await direct.RunAsync(round.RequestOf(profile, text)).ConfigureAwait(false) is not { } answer)
        {
            return 0;
        }

        if (round.Text is not null)
        {
            statements.Remove("");
            owed = [.. CloseUnnamed, .. round.Parse.Span, .. Sync];
        }

        await turn.WaitAsync(cancel).ConfigureAwait(false);
        toClient.Write(round.Parse.IsEmpty ? [] : ParseComplete);
        toClient.Write(answer);
        toClient.Write(Ready);
        await toClient.FlushAsync(cancel).ConfigureAwait(false);
        turn.Release();
        return round.Length;
    }

    private async ValueTask PassOnAsync(ReadOnlySequence<byte> buffer, CancellationToken cancel)
    {
        // these put an end to the unnamed statement themselves
        if (owed is not null && buffer.FirstSpan is not ([(byte)'Q' or (byte)'X', ..] or [(byte)'P', _, _, _, _, 0, ..]))
        {
            (dropsAnswer, passedOn) = (true, passedOn + owed.Length);
            await upstream.WriteAsync(owed, cancel).ConfigureAwait(false);
        }

        (owed, passedOn) = (null, passedOn + buffer.Length);
        foreach (ReadOnlyMemory<byte> piece in buffer)
        {
            await upstream.WriteAsync(piece, cancel).ConfigureAwait(false);
        }
    }

    /// <summary>Takes the notes out of the home's bytes, and gives the client the others.</summary>
    private void Sort(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            int taken = (int)Math.Min(rest > 0 ? rest : HeadBytes - headBytes, bytes.Length);
            if (rest > 0)
            {
                TakeBody(bytes[..taken]);
            }
            else
            {
                TakeHead(bytes[..taken]);
            }

            bytes = bytes[taken..];
        }
    }

    private void TakeHead(ReadOnlySpan<byte> piece)
    {
        piece.CopyTo(head.AsSpan(headBytes));
        headBytes = (headBytes + piece.Length) % HeadBytes;
        if (headBytes > 0)
        {
            return;
        }

        rest = BinaryPrimitives.ReadUInt32BigEndian(head.AsSpan(1)) - 4;
        isForClient = head[0] != SessionNotes.Type && (!dropsAnswer || head[0] is (byte)'A' or (byte)'S');
        if (isForClient)
        {
            Give(head);
        }
        else if (head[0] == (byte)'Z')
        {
            dropsAnswer = false;
        }
    }

    private void TakeBody(ReadOnlySpan<byte> piece)
    {
        rest -= piece.Length;
        if (isForClient)
        {
            Give(piece);
        }
        else if (head[0] == SessionNotes.Type)
        {
            note.Write(piece);
            if (rest == 0)
            {
                Volatile.Write(ref restsAt, SessionNotes.Read(note.WrittenSpan, ref profile, statements));
                note.ResetWrittenCount();
            }
        }
    }

    private void Give(ReadOnlySpan<byte> bytes)
    {
        passing(bytes);
        toClient.Write(bytes);
    }
}
