using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The home's handshakes with one owner, while a member runs 0.2.0. There a part cannot ask the home, so each epoch of
/// <see cref="OwnerLinks"/> begins with a stream on which the owner sends PREPARED and the home answers DECIDED. The owner ends these
/// parts, and sends DONE when its log is acknowledged. Until then it refuses other streams. Thread-safe.
/// </summary>
internal sealed class Handshakes(OwnerLinks links, IDecisions decisions, Func<bool> isUpgraded, ILogger log)
{
    /// <summary>The first number of DONE when the owner wants <see cref="BranchCall.Trace"/>.</summary>
    private const long WantsTraces = 1;

    private readonly SemaphoreSlim shaking = new(1);
    private long shaken;
    private volatile bool areOver;

    /// <summary>What the owner has said in the last handshake.</summary>
    public bool TakesTraces { get; private set; }

    /// <summary>The owner's side. Its older streams have ended.</summary>
    public static async Task ServeAsync(OwnerReign reign, BranchFrames frames, BranchStream serving, CancellationToken cancel)
    {
        List<Guid> open = reign.Parts.FindAll(part => part.IsOfHome).ConvertAll(part => part.Id);
        MsgPackWriter question = frames.Open(BranchCall.Prepared);
        open.ForEach(id => question.WriteBinary(id.ToByteArray()));
        await frames.SendAsync(cancel).ConfigureAwait(false);
        if (!await frames.ReadAsync(cancel).ConfigureAwait(false) || frames.Kind != BranchCall.Decided)
        {
            throw new InvalidDataException("the coordinator did not report the outcome of prepared transactions");
        }

        await serving.WaitAsync(SettleAsync(reign, open, OutcomesIn(frames.Body.Span), cancel)).ConfigureAwait(false);
    }

    /// <summary>The owner's last frame of a handshake.</summary>
    public static BranchReply Done() => new(Traces.IsOn ? WantsTraces : 0, 0, 0, default);

    /// <summary>Returns the present epoch, after a handshake unless it has had one. Returns null after the upgrade.</summary>
    /// <param name="after">The handshake must be of a later epoch than this.</param>
    public async ValueTask<long?> ShakeAsync(long after, CancellationToken cancel)
    {
        if (areOver)
        {
            return null;
        }

        await shaking.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            if (areOver = isUpgraded())
            {
                return null;
            }

            if (shaken == links.Epoch && shaken > after)
            {
                return shaken;
            }

            long epoch = links.GiveUp(links.Epoch);
            BranchLink link = await links.OpenAsync(epoch, StreamKind.Handshake, cancel).ConfigureAwait(false);
            try
            {
                await AnswerAsync(link, cancel).ConfigureAwait(false);
            }
            catch
            {
                links.GiveUp(epoch);
                throw;
            }

            shaken = epoch;
            links.Return(link);
            return epoch;
        }
        finally
        {
            shaking.Release();
        }
    }

    private static List<bool> OutcomesIn(ReadOnlySpan<byte> body)
    {
        var reader = new MsgPackReader(body);
        var outcomes = new List<bool>();
        while (!reader.AtEnd)
        {
            outcomes.Add(reader.ReadBoolean());
        }

        return outcomes;
    }

    private static List<Guid> IdsIn(ReadOnlySpan<byte> body)
    {
        var reader = new MsgPackReader(body);
        var ids = new List<Guid>();
        while (!reader.AtEnd)
        {
            ids.Add(new Guid(reader.ReadBinary()));
        }

        return ids;
    }

    private static async ValueTask<bool> SettleAsync(OwnerReign reign, List<Guid> open, List<bool> outcomes, CancellationToken cancel)
    {
        await Task.WhenAll(open.Select((id, i) => reign.Parts.SettleAsync(id, outcomes[i]))).WaitAsync(cancel).ConfigureAwait(false);
        await reign.Database.WaitDurableAsync(reign.Database.AppliedLsn, cancel).ConfigureAwait(false);
        return true;
    }

    private async ValueTask AnswerAsync(BranchLink link, CancellationToken cancel)
    {
        List<Guid> prepared = IdsIn((await link.ExpectAsync(BranchCall.Prepared, cancel).ConfigureAwait(false)).Span);
        bool[] decided = await Task.WhenAll(prepared.Select(id => decisions.WasDecidedAsync(id, cancel).AsTask())).ConfigureAwait(false);
        MsgPackWriter answer = link.Open(BranchCall.Decided);
        Array.ForEach(decided, answer.WriteBoolean);
        link.TakesTraces = TakesTraces = (await link.CallAsync(cancel).ConfigureAwait(false)).First == WantsTraces;
        if (decided.Length > 0)
        {
            log.LogInformation(
                "{Owner} had {Count} prepared transactions, {Committed} of them were committed", link.Replicaset, decided.Length,
                decided.Count(isCommitted => isCommitted));
        }
    }
}
