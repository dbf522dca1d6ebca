using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The rows <c>["pico:applied:ID", decider]</c> of <c>_schema</c>: this owner has applied its part of a block with three places or more.
/// If the decider is lost, they tell an applied part from one that was never prepared (docs/internals/settling.md).
/// A row is deleted when the decider has forgotten its decision, or is settled. Thread-safe.
/// </summary>
internal sealed class AppliedParts
{
    private static readonly string Prefix = KeyFamily.Applied.Text;

    /// <summary>A sweep waits for so many of <see cref="PartWire.Pause"/>, so that one question covers many blocks.</summary>
    private const int SweepPauses = 10;

    private readonly ConcurrentDictionary<Guid, string> deciders;
    private readonly Database database;
    private readonly PartWire wire;
    private readonly ReignWork work;
    private readonly ILogger log;
    private int isSweeping;

    /// <summary>Takes up the rows of earlier reigns.</summary>
    public AppliedParts(Database database, PartWire wire, ReignWork work, ILogger log)
    {
        (this.database, this.wire, this.work, this.log) = (database, wire, work, log);
        deciders = new ConcurrentDictionary<Guid, string>(StoredIn(database));
        BeginSweep();
    }

    /// <summary>The deciders by the blocks.</summary>
    public static Dictionary<Guid, string> StoredIn(Database database) => SchemaRows.Read(database, Prefix).Select(Read).ToDictionary();

    /// <summary>Gives the row that the part's commit has to write.</summary>
    public byte[] Add(Guid block, string decider)
    {
        deciders[block] = decider;
        BeginSweep();
        var row = new MsgPackWriter(80);
        row.WriteArrayHead(2);
        row.WriteString($"{Prefix}{block:N}");
        row.WriteString(decider);
        return row.ToArray();
    }

    private static (Guid Block, string Decider) Read(byte[] row)
    {
        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        return (Guid.ParseExact(reader.ReadString()[Prefix.Length..], "N"), reader.ReadString());
    }

    private void BeginSweep()
    {
        if (!deciders.IsEmpty && Interlocked.Exchange(ref isSweeping, 1) == 0)
        {
            _ = work.Begin(() => Supervision.RunAsync("removing the records of applied parts", SweepAsync, wire.Time, log, work.Life));
        }
    }

    private async Task SweepAsync()
    {
        await wire.Time.WaitAsync(wire.Pause * SweepPauses, work.Life).ConfigureAwait(false);
        IEnumerable<Task<Guid[]>> answers = deciders.GroupBy(pair => pair.Value, pair => pair.Key).Select(ForgottenAsync);
        Guid[] forgotten = [.. (await Task.WhenAll(answers).ConfigureAwait(false)).SelectMany(blocks => blocks)];
        try
        {
            long number = await SchemaRows.DeleteAsync(database, Prefix, forgotten).ConfigureAwait(false);
            await database.WaitDurableAsync(number, work.Life).ConfigureAwait(false);
            Array.ForEach(forgotten, block => deciders.TryRemove(block, out _));
        }
        catch (DbException failure)
        {
            log.LogDebug(
                "the records of {Count} applied transaction parts could not be removed yet: {Reason}", forgotten.Length, failure.Message);
        }

        Interlocked.Exchange(ref isSweeping, 0);
        BeginSweep();
    }

    private async Task<Guid[]> ForgottenAsync(IGrouping<string, Guid> blocks)
    {
        if (wire.FateOf(blocks.Key) == ReplicasetFate.Settled)
        {
            return [.. blocks];
        }

        List<(Guid, bool)> question = [.. blocks.Select(block => (block, false))];
        bool?[]? outcomes = await wire.AskAsync(blocks.Key, question).ConfigureAwait(false);
        return [.. blocks.Where((_, at) => outcomes?[at] == false)];
    }
}
