using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// Asks the home's <see cref="CutDesk"/> for cuts, one at a time. Each serves all of an owner's readers that were waiting before the
/// request was sent. So the home's cost for each reader falls as the load rises. Thread-safe.
/// </summary>
internal sealed class CutBorrower(PartWire wire)
{
    private readonly Lock gate = new();
    private List<Reader> waiting = [];
    private bool isAsking;

    /// <summary>Returns null when the home gives no cut with all these owners.</summary>
    /// <param name="deciders">Further replicasets that the cut includes unless they are silent.</param>
    public async Task<IMoment?> BorrowAsync(string[] owners, string[] deciders, CancellationToken cancel)
    {
        var reader = new Reader(owners, deciders);
        bool wasAsking;
        lock (gate)
        {
            waiting.Add(reader);
            (wasAsking, isAsking) = (isAsking, true);
        }

        if (!wasAsking)
        {
            _ = AskAsync();
        }

        await using (cancel.UnsafeRegister((_, token) => reader.Answer.TrySetCanceled(token), null).ConfigureAwait(false))
        {
            return await reader.Answer.Task.ConfigureAwait(false);
        }
    }

    private async Task AskAsync()
    {
        // The cuts serve other statements too, so they are not part of this one's trace.
        Traces.Current = null;
        while (TakeWaiting() is [_, ..] readers)
        {
            MsgPackWriter arguments = PartWire.Begin(PartCall.LendCut, 2);
            arguments.WriteTexts([.. readers.SelectMany(reader => reader.Owners).Distinct()]);
            arguments.WriteTexts([.. readers.SelectMany(reader => reader.Deciders).Distinct()]);
            BorrowedCut? cut = await wire.CallAsync(PartNote.Home, arguments).ConfigureAwait(false) is { } answer
                ? new BorrowedCut(wire, answer.Span, readers.Count)
                : null;
            foreach (Reader reader in readers)
            {
                IMoment? moment = cut?.Share();
                if (!reader.Answer.TrySetResult(moment))
                {
                    moment?.Dispose();
                }
            }
        }
    }

    private List<Reader> TakeWaiting()
    {
        lock (gate)
        {
            (List<Reader> taken, waiting) = (waiting, []);
            isAsking = taken.Count > 0;
            return taken;
        }
    }

    private sealed record Reader(string[] Owners, string[] Deciders)
    {
        public TaskCompletionSource<IMoment?> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
