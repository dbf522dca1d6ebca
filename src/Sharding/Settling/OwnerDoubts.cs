using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>A prepared part that waits for its decider's word.</summary>
/// <param name="Decider">Empty for the home.</param>
/// <param name="Places">As <see cref="PartNote.Places"/>; empty when they are not known.</param>
/// <param name="Age">At most the age of its owner's reign.</param>
/// <param name="Tables">The names of the tables that it writes.</param>
public sealed record WaitingPart(Guid Id, string Decider, IReadOnlyList<string> Places, TimeSpan Age, IReadOnlyList<string> Tables);

/// <summary>A committed transaction whose decider keeps the decision, because a place may not have applied its part.</summary>
/// <param name="Places">All but the decider.</param>
public sealed record OpenDecision(Guid Id, IReadOnlyList<string> Places);

/// <summary>
/// What one replicaset knows of unfinished transactions: the answer to <see cref="PartCall.Doubts"/>. It is a MessagePack array of
/// the replicaset, the parts [id, decider, places, age in milliseconds, tables], the ids of applied parts, and the decisions [id, places].
/// </summary>
/// <param name="Applied">The blocks of <see cref="AppliedParts"/>.</param>
public sealed record OwnerDoubts(
    string Replicaset, IReadOnlyList<WaitingPart> Parts, IReadOnlyList<Guid> Applied, IReadOnlyList<OpenDecision> Decided)
{
    /// <summary>Of an owner, under <see cref="CommitTurn.Turn"/>.</summary>
    internal static OwnerDoubts Of(OwnerReign reign)
    {
        Database database = reign.Database;
        WaitingPart[] parts = [.. database.PreparedTransactions().Select(id => PartOf(reign, id))];
        return new OwnerDoubts(reign.Wire.Replicaset, parts, [.. AppliedParts.StoredIn(database).Keys], DecisionsIn(database));
    }

    /// <summary>The home has no parts.</summary>
    internal static OwnerDoubts OfHome(string home, Database database) => new(home, [], [], DecisionsIn(database));

    internal static OwnerDoubts Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        reader.ReadArrayHead();
        return new OwnerDoubts(reader.ReadString(), reader.ReadList(ReadPart), reader.ReadIds(), reader.ReadList(ReadDecision));
    }

    internal ReadOnlyMemory<byte> Encode()
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(4);
        writer.WriteString(Replicaset);
        writer.WriteList(Parts, part =>
        {
            writer.WriteArrayHead(5);
            writer.WriteBinary(part.Id.ToByteArray());
            writer.WriteString(part.Decider);
            writer.WriteTexts(part.Places);
            writer.WriteInt64((long)part.Age.TotalMilliseconds);
            writer.WriteTexts(part.Tables);
        });
        writer.WriteIds(Applied);
        writer.WriteList(Decided, decision =>
        {
            writer.WriteArrayHead(2);
            writer.WriteBinary(decision.Id.ToByteArray());
            writer.WriteTexts(decision.Places);
        });
        return writer.WrittenMemory;
    }

    private static List<OpenDecision> DecisionsIn(Database database) =>
        Decisions.StoredIn(database).ConvertAll(decision => new OpenDecision(decision.Id, decision.Places));

    private static WaitingPart PartOf(OwnerReign reign, Guid id)
    {
        Database database = reign.Database;
        PartNote note = PartNote.Of(database, id);
        TimeSpan age = reign.Buckets.Now.Open.GetValueOrDefault(id) is { } open
            ? reign.Time.GetElapsedTime(open.PreparedAt) : default;
        string[] tables = [.. database.TablesOfPrepared(id).Select(space => database.Schema.Space(space)?.Name).OfType<string>()];
        return new WaitingPart(id, note.Decider, note.Places, age, tables);
    }

    private static WaitingPart ReadPart(ref MsgPackReader reader)
    {
        reader.ReadArrayHead();
        var id = new Guid(reader.ReadBinary());
        return new WaitingPart(
            id, reader.ReadString(), reader.ReadTexts(), TimeSpan.FromMilliseconds(reader.ReadInt64()), reader.ReadTexts());
    }

    private static OpenDecision ReadDecision(ref MsgPackReader reader)
    {
        reader.ReadArrayHead();
        return new OpenDecision(new Guid(reader.ReadBinary()), reader.ReadTexts());
    }
}
