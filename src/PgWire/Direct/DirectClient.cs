using System.Diagnostics;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// Answers one client's rounds without its session, as long as they are direct (docs/internals/direct.md). The session must be at rest.
/// Used by one thread at a time.
/// </summary>
/// <param name="spans">Null where traces are off.</param>
internal sealed class DirectClient(DirectStatements direct, DirectSpans? spans) : IDisposable
{
    /// <summary>A cancel could as well have arrived before a shorter attempt, so the session is not told of that.</summary>
    private static readonly TimeSpan ShortestAttempt = TimeSpan.FromMilliseconds(2);

    private readonly ClientActivity activity = direct.NewActivity();
    private readonly BlockBackoff backoff = new();
    private volatile ClientBlock? block;
    private ITimer? blockLimit;

    /// <summary>The last round that was tried in vain: why it has failed, and a timestamp of its beginning.</summary>
    private (HomeReason? Reason, long At)? failed;

    /// <summary>Called on a timer's thread when the open block has been idle or open for too long.</summary>
    public Action? BlockIsDue { get; set; }

    public DirectDraws Draws { get; } = new();

    public bool InBlock => block is not null;

    /// <summary>True when the open block has to be handed over.</summary>
    public bool IsDue => block?.TimeLeft is { Ticks: <= 0 };

    /// <inheritdoc cref="ClientBlock.HasOwnPath"/>
    public bool HasOwnPath => block?.HasOwnPath == true;

    private TimeProvider Time => direct.Places.Time;

    /// <summary>The answer lacks ReadyForQuery. Without an answer, the caller takes the news, and the session runs the round.</summary>
    public async ValueTask<DirectReply> RunAsync(DirectRound round, DirectText text, RestingSession session)
    {
        long began = Time.GetTimestamp();
        activity.Begin(session.Key, text.Sql);
        Activity? span = spans?.Begin(round, text, session.ProcessId);
        if (span is not null)
        {
            Traces.Current = span;
        }

        DirectReply reply = await ((round.CommandOf(text), block) switch
        {
            ({ } command, null) => new(Begin(round, command, text, session)),
            ({ } command, _) => RunInBlockAsync(round, command, text),
            _ when !round.HasEnd => new(DirectReply.Left(HomeReason.Command)),
            (_, { } open) => open.RunAsync(round.RequestOf(session.Profile, text, activity), Draws),
            _ => direct.RunAsync(round.RequestOf(session.Profile, text, activity), Draws, block: null),
        }).ConfigureAwait(false);
        spans?.End(round, span, reply);

        // Outside of a block a description is no transaction, so it is not counted.
        failed = reply.Answer is null ? (round.OnlyDescribes && !InBlock ? null : reply.Reason, began) : null;
        if (failed is null)
        {
            Draws.TakePending();
            activity.End(block?.Name);
        }

        return reply;
    }

    /// <summary>Gives up the open block, and returns what the session has missed. Null when it has missed nothing.</summary>
    /// <param name="reason">Why the session continues, unless a round has failed. Null when that is no transaction.</param>
    public SessionNews? TakeNews(HomeReason? reason)
    {
        (BlockState? state, TimeSpan attempt) = (block?.State, failed is var (_, at) ? Time.GetElapsedTime(at) : default);
        if ((failed is null ? reason : failed.Value.Reason) is { } counted)
        {
            direct.Counters.Count(counted);
        }

        // Blocks at the home would hold a busy row for longer.
        backoff.NoteHandOver(failed?.Reason == HomeReason.LockWait ? 0 : state?.Parts.Sum(part => part.Statements) ?? 0);
        string lastText = activity.Shown is { EndedAt: not null } last ? last.Query : "";
        SessionNews? news = state is null && Draws.IsEmpty && attempt < ShortestAttempt && lastText.Length == 0
            ? null
            : new SessionNews([.. Draws.Taken], [.. Draws.Pending], attempt, state) { LastText = lastText };
        Draws.Clear();
        activity.Clear();
        (block, failed) = (null, null);
        return news;
    }

    /// <summary>Rolls the open block back.</summary>
    public void Dispose()
    {
        activity.Dispose();
        blockLimit?.Dispose();
        _ = block?.LeaveAsync(commits: false).AsTask();
        block = null;
    }

    private DirectReply Begin(DirectRound round, BlockCommand command, DirectText text, RestingSession session)
    {
        if (command.Verb != BlockVerb.Begin || !session.HasBlocks)
        {
            return DirectReply.Left(session.HasBlocks ? HomeReason.Command : HomeReason.Session);
        }

        if (!backoff.TryBegin())
        {
            return DirectReply.Left(HomeReason.Repeated);
        }

        var state = new BlockState(Guid.NewGuid(), Time.GetUtcNow(), command.IsReadOnly) { LastText = text.Sql };
        block = new ClientBlock(direct, session.Profile, state);
        blockLimit ??= Time.CreateTimer(_ => CheckBlock(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        blockLimit.Change(direct.Places.BlockTime, Timeout.InfiniteTimeSpan);
        return new DirectReply(round.AnswerOf(command));
    }

    private async ValueTask<DirectReply> RunInBlockAsync(DirectRound round, BlockCommand command, DirectText text)
    {
        if (command.Verb is not (BlockVerb.Commit or BlockVerb.Rollback) || !round.HasEnd)
        {
            return block!.TryRun(command, text.Sql) ? new DirectReply(round.AnswerOf(command)) : DirectReply.Left(HomeReason.Command);
        }

        byte[]? error = command == BlockCommand.Commit
            ? await block!.CommitAsync().ConfigureAwait(false)
            : await block!.LeaveAsync(commits: false).ConfigureAwait(false);
        if (error is null)
        {
            return DirectReply.Left(HomeReason.Unavailable);
        }

        block = null;
        backoff.NoteGain();
        return new DirectReply(round.AnswerOf(command, error));
    }

    /// <summary>The timer is not stopped at the end of a block. A client that keeps beginning blocks keeps putting it off.</summary>
    private void CheckBlock()
    {
        if (block?.TimeLeft is not { } left)
        {
            return;
        }

        // A block that is due is looked at again: a statement may have come, or its session may be away.
        blockLimit!.Change(left > TimeSpan.Zero ? left + TimeSpan.FromMilliseconds(1) : direct.Places.BlockTime, Timeout.InfiniteTimeSpan);
        if (left <= TimeSpan.Zero)
        {
            BlockIsDue?.Invoke();
        }
    }
}
