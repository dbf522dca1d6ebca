using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>The home's end of one stream of <see cref="LeaseWire"/>. The lease outlives it.</summary>
/// <param name="isMember">False once the holder's replicaset is expelled.</param>
internal sealed class LeaseStream(
    Database database, LeaseBook book, LeaseBook.Visit visit, BranchFrames frames, Func<bool> isMember, Func<bool> mayGrant)
{
    private long? granted, sentVersion;

    /// <summary>
    /// The holder has confirmed a state. Before that it gets no renewal, so it cannot keep a lease without hearing of claims. Nor can it
    /// return one: it may have a successor that has a lease of the reign before.
    /// </summary>
    private bool isProven;

    /// <summary>Ends with the stream, or when the replicaset is expelled or has opened another one.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            Task<bool> next = frames.ReadAhead(keepsBody: false, cancel);
            await book.WaitAsync(visit, next, cancel).ConfigureAwait(false);
            bool hasFrame = next.IsCompleted;
            if (!isMember() || (hasFrame && !await frames.ReadAsync(cancel).ConfigureAwait(false)))
            {
                return;
            }

            bool isAsked = hasFrame && Take(new MsgPackReader(frames.Body.Span));
            if ((isAsked || visit.Changed.IsCompleted) && !await TrySendStateAsync(cancel).ConfigureAwait(false))
            {
                return;
            }
        }
    }

    /// <summary>Returns true when the frame needs an answer.</summary>
    private bool Take(MsgPackReader body)
    {
        switch (frames.Kind)
        {
            case BranchCall.Ask when isProven && mayGrant():
                book.Renew(visit.Replicaset);
                granted = body.ReadInt64();
                return true;
            case BranchCall.Ask:
                return true;
            case BranchCall.Confirm:
                book.Confirm(visit, body.ReadInt64(), body.ReadRest(static (ref from) => from.ReadInt64()).ToHashSet());
                isProven = true;
                return false;
            case BranchCall.Return when isProven:
                book.Return(visit);
                return false;
            case BranchCall.Return:
                return false;
            default:
                throw new InvalidDataException($"unexpected frame {frames.Kind}");
        }
    }

    private async Task<bool> TrySendStateAsync(CancellationToken cancel)
    {
        if (book.StateFor(visit, granted) is not { } state)
        {
            return false;
        }

        // This waits for the governor's lease too: a primary that may have been deposed grants nothing.
        await database.WaitDurableAsync(state.Version == sentVersion ? 0 : database.AppliedLsn, cancel).ConfigureAwait(false);
        sentVersion = state.Version;
        state.Write(frames.Open(BranchCall.State));
        await frames.SendAsync(cancel).ConfigureAwait(false);
        return true;
    }
}
