using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>Answers the calls of <see cref="PartWire"/> at one primary. Thread-safe.</summary>
/// <param name="owner">Null at the home, which prepares no parts.</param>
/// <param name="cuts">Null at an owner, as is <paramref name="deadlocks"/>.</param>
internal sealed class PartDesk(ReignWork work, Decider decider, OwnerReign? owner, CutDesk? cuts, DirectDeadlocks? deadlocks)
{
    private OwnerReign Reign => owner ?? throw new PeerException(PeerFailure.Refused, "the home replicaset has no prepared parts");

    private CutDesk Cuts => cuts ?? throw new PeerException(PeerFailure.Refused, "only the home replicaset opens cuts");

    /// <summary>Throws <see cref="PeerException"/> when this reign cannot tell, or is over.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> arguments)
    {
        try
        {
            return await work.RunAsync(() => TakeAsync(new MsgPackReader(arguments.Span))).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is DbException or OperationCanceledException)
        {
            throw new PeerException(PeerFailure.Refused, failure is DbException ? failure.Message : "the instance is no longer primary");
        }
    }

    private static async Task<ReadOnlyMemory<byte>> AnswerOf(Task<bool> call) => PartWire.Answer(await call.ConfigureAwait(false));

    private static async Task<ReadOnlyMemory<byte>> AnswerOf(Task<bool?[]> call) => PartWire.Answer(await call.ConfigureAwait(false));

    private Task<ReadOnlyMemory<byte>> TakeAsync(MsgPackReader arguments)
    {
        arguments.ReadArrayHead();
        var call = (PartCall)arguments.ReadInt64();
        return call switch
        {
            PartCall.Prepare => AnswerOf(Reign.Parts.PrepareAsync(
                new Guid(arguments.ReadBinary()), (int)arguments.ReadInt64(), arguments.ReadString(),
                arguments.AtEnd ? [] : arguments.ReadTexts())),
            PartCall.Commit => AnswerOf(Reign.Parts.CommitAsync(new Guid(arguments.ReadBinary()))),
            PartCall.BackOut => AnswerOf(Task.FromResult(Reign.Parts.Undo(new Guid(arguments.ReadBinary()), keepsBlock: true))),
            PartCall.Ask => AnswerOf(decider.AnswerAsync(PartWire.ReadQuestion(ref arguments))),
            PartCall.Doubts => TellDoubtsAsync(arguments.ReadString()),
            PartCall.Settle => AnswerOf(Reign.Parts.SettleAsync(new Guid(arguments.ReadBinary()), arguments.ReadBoolean())),
            PartCall.LendCut => Cuts.LendAsync(
                arguments.ReadTexts(), arguments.ReadTexts(), TimeSpan.FromMicroseconds(arguments.ReadInt64())),
            PartCall.ReturnCut => AnswerOf(Task.FromResult(Cuts.Return(arguments.ReadInt64()))),
            PartCall.ReportWaits when deadlocks is not null => Task.FromResult(deadlocks.Answer(arguments)),
            _ => throw new PeerException(PeerFailure.Refused, $"call {call} of {PartWire.Procedure} is not supported by this instance"),
        };
    }

    private async Task<ReadOnlyMemory<byte>> TellDoubtsAsync(string expelled)
    {
        if (expelled.Length > 0 && Reign.Wire.FateOf(expelled) == ReplicasetFate.Member)
        {
            throw new PeerException(PeerFailure.Refused, $"it does not know yet that {expelled} is expelled");
        }

        long generation = Reign.Database.Generation;
        OwnerDoubts doubts;
        lock (Reign.Commits.Turn)
        {
            doubts = OwnerDoubts.Of(Reign);
        }

        // This waits for the lease too: a primary that may have been deposed does not know all parts.
        await Reign.Database.ConfirmReadAsync(generation, work.Life).ConfigureAwait(false);
        return doubts.Encode();
    }
}
