using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>The home's end of one stream of <see cref="PermitWire"/>. When the stream ends, its permit stays until its time has run out.</summary>
/// <param name="mayGive">False while a reader may rely on the gate, or a transaction may have row locks at the home alone.</param>
internal sealed class PermitStream(Coordinator coordinator, PermitHolder owner, BranchFrames frames, Func<bool> mayGive)
{
    /// <summary>Rows of the maps of the permitted tables, by the ids of their spaces.</summary>
    private readonly Dictionary<uint, byte[]> maps = [];

    private GivenPermit? permit;
    private bool isRecalled;

    /// <summary>The home's log when the last table was added: its LSN, and the number of its commit.</summary>
    private (long Lsn, long Number) definitions;

    private Database Database => coordinator.Database;

    public async Task RunAsync(CancellationToken cancel)
    {
        coordinator.Permits.EndThoseBefore(owner);
        while (true)
        {
            Task<bool> next = frames.ReadAhead(keepsBody: false, cancel);
            if (permit is not null && !isRecalled && await Task.WhenAny(permit.Wanted, next).WaitAsync(cancel).ConfigureAwait(false) != next)
            {
                isRecalled = true;
                coordinator.Permits.LetRest(await permit.Wanted.ConfigureAwait(false));
                frames.Open(BranchCall.Recall);
                await frames.SendAsync(cancel).ConfigureAwait(false);
            }

            if (!await frames.ReadAsync(cancel).AsTask().WaitAsync(cancel).ConfigureAwait(false))
            {
                return;
            }

            await (frames.Kind switch
            {
                BranchCall.Ask => AnswerAsync(SpacesIn(frames.Body.Span), cancel),
                BranchCall.Returned => TakeBack(),
                _ => throw new InvalidDataException($"unexpected frame {frames.Kind}"),
            }).ConfigureAwait(false);
        }
    }

    private static List<uint> SpacesIn(ReadOnlySpan<byte> body)
    {
        var reader = new MsgPackReader(body);
        var spaces = new List<uint>();
        while (!reader.AtEnd)
        {
            spaces.Add(reader.ReadUInt32());
        }

        return spaces;
    }

    private Task TakeBack()
    {
        permit?.End();
        (permit, isRecalled) = (null, false);
        maps.Clear();
        return Task.CompletedTask;
    }

    private async Task AnswerAsync(List<uint> spaces, CancellationToken cancel)
    {
        if (permit is null || permit.Ended.IsCompleted)
        {
            await TakeBack().ConfigureAwait(false);
            permit = mayGive() ? coordinator.Permits.TryGive(owner) : null;
        }

        bool isGiven = permit?.TryRenew() == true;
        if (isGiven)
        {
            spaces.FindAll(space => !maps.ContainsKey(space)).ForEach(TryAdd);

            // this waits for the lease too: a primary that may have been deposed gives nothing
            await Database.WaitDurableAsync(definitions.Number, cancel).ConfigureAwait(false);
        }

        MsgPackWriter grant = frames.Open(BranchCall.Grant);
        grant.WriteBinary(coordinator.Process.ToByteArray());
        grant.WriteInt64(definitions.Lsn);
        foreach (byte[] map in maps.Values.Where(_ => isGiven))
        {
            grant.WriteBinary(map);
        }

        if (isGiven && maps.Count == 0)
        {
            await TakeBack().ConfigureAwait(false);
        }

        await frames.SendAsync(cancel).ConfigureAwait(false);
    }

    private void TryAdd(uint space)
    {
        // looked at twice: a move that begins behind the lock has to recall it
        if (coordinator.Permits.IsResting(space) || IsMoving(space) || !permit!.TryAdd(space) || IsMoving(space))
        {
            return;
        }

        using Transaction look = Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        if (coordinator.Maps.OwnersOf(look, space).Contains(owner.Replicaset) && look.TryGet(SystemSpaces.Schema, 0, ShardMap.KeyOf(space), out ReadOnlySpan<byte> map))
        {
            maps.Add(space, map.ToArray());
            definitions = (Database.LogLsn, Database.AppliedLsn);
        }
    }

    /// <summary>The mover has to hear of each new row.</summary>
    private bool IsMoving(uint space) =>
#if PLANTED_BUGS
        !PlantedBugs.PermitsMovingTable &&
#endif
        coordinator.KeysOf(space) is not null;
}
