using System.Buffers;
using System.Diagnostics;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// Answers one client's rounds without its session, as long as they are direct (docs/internals/direct.md). The session must be at rest.
/// Used by one thread at a time.
/// </summary>
internal sealed class DirectClient : IDisposable
{
    /// <summary>How often a round is sent to the owner that its last reply has named.</summary>
    private const int MostResends = 2;

    /// <summary>A cancel could as well have arrived before a shorter attempt, so the session is not told of that.</summary>
    private static readonly TimeSpan ShortestAttempt = TimeSpan.FromMilliseconds(2);

    private readonly DirectStatements direct;
    private readonly DirectSpans? spans;
    private readonly ClientActivity activity;
    private readonly BlockBackoff backoff = new();
    private readonly DirectBackoff scriptBackoff = new();
    private readonly TravelHabit habit = new();
    private readonly BlockWatcher watcher;
    private readonly RoundStopper rounds;
    private readonly StreamedAnswer stream;
    private readonly RoundArrival arrival;
    private readonly Func<AnswerPiece, ValueTask> send;

    /// <summary>The last round that was tried in vain: why it has failed, and a timestamp of its beginning.</summary>
    private (HomeReason? Reason, long At)? failed;

    /// <param name="spans">Null where traces are off.</param>
    /// <param name="send">Writes a part of an answer to the client, and throws when that has gone.</param>
    /// <param name="wake">As for <see cref="RoundArrival"/>.</param>
    public DirectClient(DirectStatements direct, DirectSpans? spans, Func<AnswerPiece, ValueTask> send, Action? wake)
    {
        (this.direct, this.spans, activity, stream) = (direct, spans, direct.NewActivity(), new StreamedAnswer(send));
        (this.send, arrival, rounds) = (send, new RoundArrival(direct.Room, Time, wake), new RoundStopper(direct, stream));
        watcher = new BlockWatcher(direct, rounds);
    }

    /// <inheritdoc cref="BlockWatcher.BlockIsDue"/>
    public Action? BlockIsDue { get => watcher.BlockIsDue; set => watcher.BlockIsDue = value; }

    /// <summary>False when a block cannot be handed over until the client has read an answer. It gets no large ones then.</summary>
    public bool HandsOverWhileSending { get; init; }

    /// <inheritdoc cref="RoundClient.Address"/>
    public required string? Address { get; init; }

    public DirectDraws Draws { get; } = new();

    public UntoldChanges Untold { get; } = new();

    public bool InBlock => Block is not null;

    /// <summary>How long the client may be idle in its block; null when it has none.</summary>
    public IdleLimit? LimitOfBlock => Block is { } open ? new IdleLimit(open.Profile.IdleLimitIn(open.State), InBlock: true) : null;

    /// <summary>What ReadyForQuery says after an answer.</summary>
    public TransactionStatus Status =>
        Block is not { } open ? TransactionStatus.Idle : open.State.IsFailed ? TransactionStatus.Failed : TransactionStatus.InTransaction;

    /// <summary>True when the open block has to be handed over.</summary>
    public bool IsDue => watcher.IsDue;

    /// <inheritdoc cref="StreamedAnswer.HasBegun"/>
    public bool IsStreaming => stream.HasBegun;

    /// <summary>True while the client sends the data of a COPY that no session has seen yet.</summary>
    public bool IsPrompted => arrival.PromptedAt is not null;

    /// <summary>True when the session needs all news even for a message that runs nothing.</summary>
    public bool HasUrgentNews => failed is not null || Block?.State is { ChangesAnalysis: true } or { IsFailed: true };

    private ClientBlock? Block => watcher.Block;

    /// <summary>Any Query fails in a failed block, and closes the unnamed portal.</summary>
    private bool QueryChangesBlock => Block?.State is { } open && (open.IsFailed || open.Portals.Any(portal => portal.Name.Length == 0));

    private TimeProvider Time => direct.Places.Time;

    /// <summary>The round at the beginning of the client's bytes. Null when the session has to get these.</summary>
    /// <param name="find">Gives the session's prepared statements.</param>
    public DirectRound? Read(in ReadOnlySequence<byte> buffer, RestingSession session, Func<string, StatementText?> find)
    {
        bool mayName = session.Settings is not null && Untold.HasRoom;
        DirectRound? round = DirectRound.Read(buffer, session, new KnownStatements(Untold, find), mayName, arrival.LimitOf(buffer));
        bool fixesTypes = round is { OnlyDescribes: true } or { Named: not null };
        return fixesTypes && Untold.ApplyTo(session).Profile.InvalidatesStatements ? null : round;
    }

    /// <inheritdoc cref="RoundArrival.AwaitsRest"/>
    public bool AwaitsRest(in ReadOnlySequence<byte> buffer) => arrival.AwaitsRest(buffer, InBlock);

    /// <summary>
    /// Call this before a block is handed over between rounds. After true, it has to go along with the prompted COPY instead, whose wait
    /// ends now. The session would otherwise be idle, and drop a cancel.
    /// </summary>
    public bool TryExpireCopy()
    {
        if (IsPrompted)
        {
            arrival.Expire();
        }

        return IsPrompted;
    }

    /// <summary>Call this when the session gets the client's bytes. After true, the client must not get its CopyInResponse again.</summary>
    public bool LeaveRound() => arrival.End();

    /// <summary>
    /// Returns the answer without ReadyForQuery, or its rest after the pieces. The caller sends it, and then calls <see cref="NoteSent"/>.
    /// After null the session runs the round, unless <see cref="AwaitsRest"/>. <see cref="IOException"/> has to end the connection.
    /// </summary>
    public async ValueTask<byte[]?> RunAsync(DirectRound round, RestingSession session)
    {
        if (round is { Steps: [], UsesPortals: false })
        {
            Untold.Note(round, default);
            return AnswerFrames.Closed(round.Closes);
        }

        session = Untold.ApplyTo(session);
        bool onlyPrepares = round is { OnlyDescribes: true, Named: not null };
        DirectActivity? before = onlyPrepares ? activity.Shown : null;
        long began = arrival.PromptedAt ?? Time.GetTimestamp();
        string text = round.Steps is [.., var last] ? last.Text.Shown : activity.Shown?.Query ?? "";
        rounds.Begin();
        if (IsPrompted && arrival.IsExpired)
        {
            // A cancel has come since the round was read.
            rounds.Stop(HomeReason.Error);
        }

        long ticket = activity.Begin(session.Key, text);
        Activity? span = spans?.Begin(round, session.ProcessId);
        if (span is not null)
        {
            Traces.Current = span;
        }

        DirectReply reply = await SendAsync(round, session, ticket).ConfigureAwait(false);
        reply = rounds.End() is { } stop ? reply with { Reason = stop } : reply;
        reply = reply.Prompts || IsPrompted ? await PromptOnceAsync(reply, began).ConfigureAwait(false) : reply;
        reply = reply.Answer is null && stream.HasBegun ? stream.CutOff() : reply;
        if (reply.End == BlockEnd.Commit)
        {
            reply = await CommitAsync(session.Profile, reply).ConfigureAwait(false);
        }
        else if (reply.Block is not null)
        {
            await NoteBlockAsync(session.Profile, reply, onlyPrepares ? Block!.LastText : text).ConfigureAwait(false);
        }

        spans?.End(round, span, reply);

        // Outside of a block a description is no transaction, so it is not counted.
        failed = reply.Answer is null ? (round.OnlyDescribes && !InBlock ? null : reply.Reason, began) : null;
        if (failed is null)
        {
            // Only the last statement streams, so no Parse was skipped.
            Untold.Note(round, reply with { HasError = reply.HasError && !stream.HasBegun });
            Draws.TakePending(isDiscarded: reply.Change?.Discards.HasFlag(Discards.Sequences) == true);
            activity.End(Block?.State);
        }

        if (onlyPrepares)
        {
            activity.Restore(before);
        }

        if (stream.HasBegun)
        {
            await stream.FinishAsync().ConfigureAwait(false);
        }
        else if (reply.Answer is { Length: <= LargeRoom.SmallBytes })
        {
            NoteSent();
        }

        return reply.Answer;
    }

    /// <summary>
    /// Leaves the running round to the session, which has got a cancel or is ending. A round that streams is cancelled instead.
    /// Any thread may call this.
    /// </summary>
    /// <param name="forGood">No later round is tried.</param>
    public void Stop(bool forGood)
    {
        arrival.Expire();
        rounds.Stop(HomeReason.Error, forGood);
        stream.Cancel();
    }

    /// <summary>The same for a session that was lost. A round that streams goes on.</summary>
    public void Interrupt() => rounds.Stop(HomeReason.Error);

    /// <summary>Frees the room of the last answer, and lets the block be handed over.</summary>
    public void NoteSent()
    {
        if (stream.HasBegun)
        {
            stream.Reset();
        }

        arrival.End();
    }

    /// <summary>Gives up the open block, and returns what the session has missed. Null when it has missed nothing.</summary>
    /// <param name="reason">Why the session continues, unless a round has failed. Null when that is no transaction.</param>
    public SessionNews? TakeNews(HomeReason? reason)
    {
        BlockState? state = Block is { } open ? open.State with { LastText = open.LastText } : null;
        TimeSpan attempt = failed is var (_, at) ? Time.GetElapsedTime(at) : default;
        if ((failed is null ? reason : failed.Value.Reason) is { } counted)
        {
            direct.Counters.Count(counted);
        }

        // Blocks at the home would hold a busy row for longer.
        backoff.NoteHandOver(failed?.Reason == HomeReason.LockWait ? 0 : state?.Parts.Sum(part => part.Statements) ?? 0);
        string lastText = activity.Shown is { EndedAt: not null } last ? last.Query : "";
        bool hasMissed = state is not null || !Untold.IsEmpty || !Draws.IsEmpty || lastText.Length > 0;
        SessionNews? news = !hasMissed && attempt < ShortestAttempt ? null : new([.. Draws.Taken], [.. Draws.Pending], attempt, state)
        {
            Statements = Untold.TakeStatements(),
            LastText = lastText,
            Change = Untold.TakeChange(),
        };
        Untold.FreeMemory();
        Draws.Clear();
        activity.Clear();
        watcher.NoteEnd();
        failed = null;
        return news;
    }

    /// <summary>Rolls the open block back.</summary>
    public void Dispose()
    {
        NoteSent();
        Untold.FreeMemory();
        activity.Dispose();
        if (Block is { } open)
        {
            _ = new BlockEnding(direct, open.Profile, open.State, activity).RollbackAsync(open.State.Parts).AsTask();
        }

        watcher.Dispose();
    }

    /// <summary>Finds the route of a round and follows it, unless earlier rounds have failed there.</summary>
    private async ValueTask<DirectReply> SendAsync(DirectRound round, RestingSession session, long ticket)
    {
        DirectRequest request = RequestOf(round, session, ticket);
        if (!Draws.HasRoom || direct.Places.Sessions?.Rent(request.Profile, request.Block) is not { } finding)
        {
            return DirectReply.Left(Draws.HasRoom ? HomeReason.Unavailable : HomeReason.Session);
        }

        if (!Untold.TryCount(round, finding.MemoryOfUser))
        {
            finding.GiveBack();
            return DirectReply.Left(HomeReason.TooLong);
        }

        byte[]? settings = round.Named is null ? session.Settings : null;
        RoundRoute route = await direct.Router.FindAsync(finding, round, request, Draws, scriptBackoff, settings).ConfigureAwait(false);
        if (round.IsQuery && finding.Keys.Deallocates is { } name && !QueryChangesBlock && round.TryClose(name))
        {
            finding.GiveBack();
            return new DirectReply(AnswerFrames.Deallocated);
        }

        bool maySendLong = HandsOverWhileSending || !(InBlock || route.BeginsBlock);
        request.MayBeLarge = maySendLong && (route.MayBeLarge ? arrival.TryTakeRoom() : arrival.HasRoom);
        RentedSession? rented = finding;
        DirectReply reply;
        if (route is { Replica: { } replica, Backoff.AtReplicas: { } atReplicas } && atReplicas.TryRoute())
        {
            reply = await RunAtAsync(replica, request with { MayBeStale = true }, rented).ConfigureAwait(false);
            rented = null;
            if (reply.Refusal is null || (reply.Refusal == HomeReason.TooLong && !stream.HasBegun))
            {
                // Other refusals cost a replica little, so they do not count.
                atReplicas.NoteReply(reply.Refusal);
            }

            if (reply.Answer is not null)
            {
                return reply;
            }
        }

        if (RefusalOf(route, request, session) is { } refusal)
        {
            rented?.GiveBack();
            return DirectReply.Left(refusal);
        }

        bool followsHabit = request.MayTravel && route.Owner is not null && !InBlock;
        DirectOwner? owner = (followsHabit && habit.Replicaset is { } usual ? direct.Places.Find(usual) : null) ?? route.Owner;
        reply = await RunAtAsync(owner, request, rented).ConfigureAwait(false);
        for (int left = MostResends; left > 0 && reply.Owner is { } named && direct.Places.Find(named) is { } next; left--)
        {
            reply = await RunAtAsync(owner = next, request with { MayTravel = false }, null).ConfigureAwait(false);
        }

        if (followsHabit)
        {
            habit.Note(owner!.Replicaset);
        }

        // A prompt and a stream that is cut off say nothing about their plan.
        (reply.Prompts || stream.HasBegun ? null : route.Backoff)?.NoteReply(reply.Refusal);
        if (reply is { Answer: not null } or { Drawn: not [] })
        {
            // Only the owner knows when the key's value was used, if it was.
            Draws.Pending.Clear();
            Draws.Pending.AddRange(reply.Drawn);
        }

        return reply;
    }

    /// <summary>Sends the CopyInResponse of a COPY that lacks its data, and takes it out of the later answer.</summary>
    private async ValueTask<DirectReply> PromptOnceAsync(DirectReply reply, long began)
    {
        if (IsPrompted)
        {
            return reply.Answer is { } answer ? reply with { Answer = AnswerFrames.WithoutPrompt(answer) } : reply;
        }

        arrival.PromptedAt = began;
        await send(new AnswerPiece(reply.Description, EndsMessage: true, null)).ConfigureAwait(false);
        return reply;
    }

    private ValueTask<DirectReply> RunAtAsync(DirectOwner? owner, DirectRequest request, RentedSession? rented)
    {
        if (owner is not null)
        {
            activity.NoteOwner(owner);
        }

        return rounds.RunAsync(owner, request, rented);
    }

    private DirectRequest RequestOf(DirectRound round, RestingSession session, long ticket) =>
        new(session.Profile, round.Messages, Block?.State)
        {
            LockTicket = ticket,

            // A session that listens gets its own notifications before ReadyForQuery. Others could wait for a stream, and hide a cancel.
            Receiver = session.HasBlocks ? stream : null,
            Client = new RoundClient(session.HasBlocks ? session.ProcessId : null, Address, session.MayHaveCursors),
            Prepared = round.Prepared,
            Describes = round.Named?.Name ?? (round.OnlyDescribes ? "" : null),
            NeedsNoRows = round.OnlyDescribes,
            Taken = !Draws.IsEmpty && round.Steps.Exists(step => step.Text.MayAskForDraws) ? [.. Draws.Taken] : [],
        };

    /// <summary>Why a round goes to the home at once; null when it is tried.</summary>
    private HomeReason? RefusalOf(RoundRoute route, DirectRequest request, RestingSession session)
    {
        bool begins = route.BeginsBlock && !InBlock;
        return begins && !session.HasBlocks ? HomeReason.Session
            : route.Refusal is not null ? route.Refusal
            : (begins && !backoff.TryBegin()) || (request.Drawn is null && route.Backoff?.TryRoute() == false) ? HomeReason.Repeated
            : null;
    }

    /// <summary>Notes the block that a round has continued or rolled back, and tells the owners what they have to undo.</summary>
    private ValueTask NoteBlockAsync(SessionProfile profile, DirectReply reply, string text)
    {
        (BlockState? before, BlockState? rest) = (Block?.State, reply.End == BlockEnd.None ? reply.Block : null);
        if (rest is null)
        {
            NoteEnd();
        }
        else
        {
            watcher.NoteStep(profile, rest, text);
        }

        return before is null || rest?.Continues(before) == true
            ? default
            : new BlockEnding(direct, profile, before, activity).RollbackAsync(before.Parts, rest);
    }

    /// <summary>Carries out the COMMIT of a round. Returns the reply that the client gets.</summary>
    private async ValueTask<DirectReply> CommitAsync(SessionProfile profile, DirectReply reply)
    {
        var ending = new BlockEnding(direct, profile, reply.Block!, activity);
        if (await ending.CommitAsync().ConfigureAwait(false) is not { } error)
        {
            // The home repeats the round. It takes the round back at the parts that it adopts, and does not hear of the new ones.
            await ending.RollbackAsync(reply.Block!.Parts.Skip(Block?.State.Parts.Length ?? 0)).ConfigureAwait(false);
            return DirectReply.Left(HomeReason.Unavailable);
        }

        NoteEnd();
        return error.Length == 0
            ? reply
            : reply with { Answer = [.. AnswerFrames.BeforeCommit(reply.Answer), .. error], HasError = true, Change = null };
    }

    private void NoteEnd()
    {
        watcher.NoteEnd();
        backoff.NoteGain();
    }
}
