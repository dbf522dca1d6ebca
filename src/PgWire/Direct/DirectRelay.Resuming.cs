namespace Picodata.PgWire;

/// <summary>A connection outlives a session that was at rest. Its direct statements and blocks go on meanwhile, and all other bytes wait.</summary>
internal sealed partial class DirectRelay
{
    /// <summary>Not null while there is no session; completes when there is one again.</summary>
    private Task? resuming;

    /// <summary>The client's start-up packet.</summary>
    public required ReadOnlyMemory<byte> Startup { get; init; }

    /// <summary>Opens a stream for a <see cref="Resumption"/>.</summary>
    public required Func<CancellationToken, ValueTask<Stream?>> Reopen { get; init; }

    /// <summary>Behind the end of the stream. False when the connection has to end.</summary>
    private async Task<bool> TryResumeAsync(CancellationToken cancel)
    {
        // this ends a send that waits
        await Upstream.DisposeAsync().ConfigureAwait(false);

        // The client of a session that was terminated must not commit any more.
        Client.Interrupt();
        var resumed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (await LeaveSessionAsync(resumed.Task, cancel).ConfigureAwait(false) is not { } resumption
            || await HomeLine.ResumeAsync(Reopen, Startup, resumption, toClient, direct.Places.Time, cancel)
                .ConfigureAwait(false) is not { } next)
        {
            return false;
        }

        await InterruptAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            ForgetReplaced(next);
            UnreadBytes? unread = home.Rest is null ? home.Unread : null;
            (home, resuming) = (next, null);
            await (unread is null ? default : next.PassOnAsync(unread.ToArray(), unread.News, cancel)).ConfigureAwait(false);
        }
        finally
        {
            stepping.Release();
        }

        resumed.SetResult();
        return true;
    }

    /// <summary>Takes <see cref="stepping"/>. No cancel reaches a round while there is no session, so a long one is stopped.</summary>
    private async Task InterruptAsync(CancellationToken cancel)
    {
        while (!await stepping.WaitAsync(direct.Places.BlockTime, cancel).ConfigureAwait(false))
        {
            Client.Interrupt();
        }
    }

    /// <summary>Gives the message for the next session; null when this one was not at rest, or has said why it ends.</summary>
    private async Task<byte[]?> LeaveSessionAsync(Task resumed, CancellationToken cancel)
    {
        await InterruptAsync(cancel).ConfigureAwait(false);
        try
        {
            if (home.FinalRest is not { MayResume: true } rest || !MayEndWithError)
            {
                return null;
            }

            resuming = resumed;

            var statements = home.Messages.Statements.Where(known => !Client.Untold.IsGone(known.Key)).ToDictionary();
            return new Resumption(rest.CancelKey, rest.State, statements, [.. Client.Draws.Taken]).Write();
        }
        finally
        {
            stepping.Release();
        }
    }
}
