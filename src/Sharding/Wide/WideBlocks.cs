using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// One reign of an owner in direct blocks that write at several owners (docs/internals/direct.md). It decides some, and has prepared parts of others.
/// Made before anybody else can write. Thread-safe.
/// </summary>
internal sealed class WideBlocks : IAsyncDisposable
{
    private readonly ReignWork work = new();
    private readonly PreparedBranches prepared;
    private readonly PartWire wire;

    public WideBlocks(PreparedBranches prepared, PermitOptions options, ILogger log)
    {
        (this.prepared, wire) = (prepared, new PartWire(options, prepared.Time, work.Life));
        (Decider, Parts) = (new Decider(prepared, wire, work, log), new PreparedParts(prepared, wire, work, log));
    }

    public Decider Decider { get; }

    public PreparedParts Parts { get; }

    /// <summary>The other end of <see cref="PartWire"/>.</summary>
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

    public async ValueTask DisposeAsync()
    {
        await work.EndAsync().ConfigureAwait(false);
        await Decider.StopAsync().ConfigureAwait(false);
        Parts.Leave();
    }

    private static async Task<ReadOnlyMemory<byte>> AnswerOf(Task<bool> call) => PartWire.Answer(await call.ConfigureAwait(false));

    private static async Task<ReadOnlyMemory<byte>> AnswerOf(Task<bool?[]> call) => PartWire.Answer(await call.ConfigureAwait(false));

    private static List<(Guid Block, bool Refuses)> BlocksIn(ref MsgPackReader arguments)
    {
        var blocks = new List<(Guid, bool)>();
        while (!arguments.AtEnd)
        {
            blocks.Add((new Guid(arguments.ReadBinary()), arguments.ReadBoolean()));
        }

        return blocks;
    }

    private Task<ReadOnlyMemory<byte>> TakeAsync(MsgPackReader arguments)
    {
        arguments.ReadArrayHead();
        var call = (PartCall)arguments.ReadInt64();
        return call switch
        {
            PartCall.Prepare => AnswerOf(Parts.PrepareAsync(
                new Guid(arguments.ReadBinary()), (int)arguments.ReadInt64(), arguments.ReadString(),
                arguments.AtEnd ? [] : arguments.ReadTexts())),
            PartCall.Commit => AnswerOf(Parts.CommitAsync(new Guid(arguments.ReadBinary()))),
            PartCall.BackOut => AnswerOf(Task.FromResult(Parts.Undo(new Guid(arguments.ReadBinary()), keepsBlock: true))),
            PartCall.Ask => AnswerOf(Decider.AnswerAsync(arguments.ReadString(), TimeSpan.FromMicroseconds(arguments.ReadInt64()), BlocksIn(ref arguments))),
            PartCall.Doubts => TellDoubtsAsync(arguments.ReadString()),
            PartCall.Settle => AnswerOf(Parts.SettleAsync(new Guid(arguments.ReadBinary()), arguments.ReadBoolean())),
            _ => throw new PeerException(PeerFailure.Refused, $"call {call} of {PartWire.Procedure} is not supported by this instance"),
        };
    }

    private async Task<ReadOnlyMemory<byte>> TellDoubtsAsync(string expelled)
    {
        if (expelled.Length > 0 && wire.FateOf(expelled) == ReplicasetFate.Member)
        {
            throw new PeerException(PeerFailure.Refused, $"it does not know yet that {expelled} is expelled");
        }

        OwnerDoubts doubts;
        lock (prepared.Commits.Turn)
        {
            doubts = OwnerDoubts.Of(wire.Replicaset, prepared);
        }

        // this waits for the lease too: a primary that may have been deposed does not know all parts
        await prepared.Database.WaitDurableAsync(prepared.Database.AppliedLsn, work.Life).ConfigureAwait(false);
        return doubts.Encode();
    }
}
