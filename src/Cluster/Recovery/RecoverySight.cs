using System.Collections.Immutable;
using Picodata.Core;
using Picodata.Replication;
using Picodata.Storage.Files;

namespace Picodata.Cluster;

/// <summary>
/// What a living instance tells an operator whose cluster has lost its majority. Answer of <c>.proc_recovery_sight</c>: array of name s, uuid s, catalog (bin, see
/// <see cref="CatalogSnapshot"/>), voters [s], majority b, term u, LSN u (both nil: no open data), newest commit in milliseconds since 1970 u or nil, vote b, rows are old b, heard [s],
/// directory (bin), boot of the clean stop u or nil, leads b, shares rows b, layout (bin). 8ec39f3 ends with heard, 114953f with leads.
/// </summary>
/// <param name="Image">The catalog as it knows it.</param>
/// <param name="Voters">iproto addresses of the Raft voters, as it knows them.</param>
/// <param name="HasMajority">It has just had a word with a majority of voters: the cluster lives.</param>
/// <param name="Position">Where its rows end, or null while they are not open.</param>
/// <param name="NewestCommit">When its newest shared row was written, or null when its log does not go back so far.</param>
public sealed record RecoverySight(
    string Name,
    Guid Uuid,
    CatalogImage Image,
    ImmutableArray<string> Voters,
    bool HasMajority,
    ReplicaPosition? Position,
    DateTimeOffset? NewestCommit)
{
    public const string Procedure = ".proc_recovery_sight";

    /// <summary>Arguments <c>[true]</c>: leave out <see cref="NewestCommit"/> and <see cref="Layout"/>. Older releases ignore them.</summary>
    public static ReadOnlyMemory<byte> WithoutNewestCommit { get; } = new byte[] { 0x91, 0xc3 };

    public ClusterModel Model => ClusterModel.From(Image);

    /// <summary>It is one of the voters: not when its directory was put back from a copy.</summary>
    public bool HasVote { get; init; } = true;

    /// <summary>Its directory was put back from a copy, and may lack rows that it has acknowledged.</summary>
    public bool AreRowsOld { get; init; }

    /// <summary>Only from the leader: instances that it hears, and whose rows are whole.</summary>
    public ImmutableArray<string> Heard { get; init; } = [];

    /// <summary>The directory that it lives in (<see cref="InstanceIdentity.Place"/>); empty when it does not tell.</summary>
    public Guid Place { get; init; }

    /// <summary>Its rows are whole as they were when it was stopped cleanly in this boot of its directory; null when it was not, or they are not.</summary>
    public long? StoppedInBoot { get; init; }

    /// <summary>It is the leader and hears somebody, with whole rows or not. Version 0.1.0 tells it by <see cref="Heard"/> alone.</summary>
    public bool Leads { get => field || !Heard.IsEmpty; init; }

    /// <summary>
    /// At the home: its maps give buckets to other replicasets. Elsewhere: it has rows of sharded tables. Null before version 0.3.0.
    /// </summary>
    public bool? SharesRows { get; init; }

    /// <summary>The definitions and bucket maps of its sharded tables, encoded. Empty when it does not tell them.</summary>
    public ReadOnlyMemory<byte> Layout { get; init; }

    /// <summary>
    /// The voters, by the most reliable of at least one sight. Voters compare their sets with each other. Other instances repeat the last
    /// set that they heard, which may be an old one.
    /// </summary>
    public static ImmutableArray<string> VotersAmong(IEnumerable<RecoverySight> sights) =>
        sights.MaxBy(sight => (sight.HasMajority, sight.HasVote, sight.Image.Index))!.Voters;

    public byte[] Encode()
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(16);
        writer.WriteString(Name);
        writer.WriteString(Uuid.ToString("D"));
        writer.WriteBinary(CatalogSnapshot.Encode(Image, []));
        RowCodec.WriteTexts(writer, Voters);
        writer.WriteBoolean(HasMajority);
        Write(writer, Position?.Term);
        Write(writer, Position?.Lsn);
        Write(writer, NewestCommit?.ToUnixTimeMilliseconds());
        writer.WriteBoolean(HasVote);
        writer.WriteBoolean(AreRowsOld);
        RowCodec.WriteTexts(writer, Heard);
        writer.WriteBinary(Place.ToByteArray());
        Write(writer, StoppedInBoot);
        writer.WriteBoolean(Leads);
        writer.WriteBoolean(SharesRows != false);
        writer.WriteBinary(Layout.Span);
        return writer.ToArray();
    }

    /// <summary>Asks an instance for its sight, without <see cref="NewestCommit"/>.</summary>
    public static async Task<RecoverySight> AskAsync(IPeerNetwork network, string address, CancellationToken cancel) =>
        Decode((await network.CallAsync(address, Procedure, WithoutNewestCommit, cancel).ConfigureAwait(false)).Span);

    public static RecoverySight Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        int parts = reader.ReadArrayHead();
        string name = reader.ReadString();
        Guid uuid = Guid.Parse(reader.ReadString());
        CatalogImage image = CatalogSnapshot.DecodeImage(reader.ReadBinary());
        ImmutableArray<string> voters = RowCodec.ReadTexts(ref reader);
        bool hasMajority = reader.ReadBoolean();
        long? term = Read(ref reader), lsn = Read(ref reader), newest = Read(ref reader);
        return new RecoverySight(
            name, uuid, image, voters, hasMajority, term is null || lsn is null ? null : new ReplicaPosition(term.Value, lsn.Value),
            newest is { } time ? DateTimeOffset.FromUnixTimeMilliseconds(time) : null)
        {
            HasVote = reader.ReadBoolean(),
            AreRowsOld = reader.ReadBoolean(),
            Heard = RowCodec.ReadTexts(ref reader),
            Place = parts > 11 ? CatalogCommand.ReadId(ref reader) : Guid.Empty,
            StoppedInBoot = parts > 12 ? Read(ref reader) : null,
            Leads = parts > 13 && reader.ReadBoolean(),
            SharesRows = parts > 14 ? reader.ReadBoolean() : null,
            Layout = parts > 15 ? reader.ReadBinary().ToArray() : default,
        };
    }

    private static void Write(MsgPackWriter writer, long? number)
    {
        if (number is { } present)
        {
            writer.WriteInt64(present);
        }
        else
        {
            writer.WriteNil();
        }
    }

    private static long? Read(ref MsgPackReader reader) => reader.TryReadNil() ? null : reader.ReadInt64();
}

/// <summary>
/// The operator's order to an instance of a cluster that is lost. Arguments of <c>.proc_recovery_order</c>: array of cluster uuid s, address s or nil, kept names [s], rows alone b, places of the kept [s], strayed [s]. The answer is nil, and
/// comes before the instance has begun with it.
/// </summary>
/// <param name="Cluster">The cluster that is given up; an instance of another one refuses.</param>
/// <param name="Follow">
/// Null: begin a new cluster with the rows that are here. Else iproto address of the instance that has done so: give up vote and rows, and join it as a new member.
/// </param>
/// <param name="Kept">Instances that come along with their rows (S7 of <see cref="RescueRules"/>); one that follows and is among them keeps its own.</param>
public sealed record RecoveryOrder(Guid Cluster, string? Follow, IReadOnlyList<string> Kept)
{
    public const string Procedure = ".proc_recovery_order";

    /// <summary>The cluster lives, and stays: the instance goes on as primary of its replicaset with the rows that it has (<see cref="ReplicasetRecovery"/>).</summary>
    public bool RowsAlone { get; init; }

    /// <summary>Of each kept one its UUID and directory, see <see cref="RescueRules.PlaceOf"/>.</summary>
    public IReadOnlyList<string> Places { get; init; } = [];

    /// <summary>The replicasets whose rows of other replicasets' buckets are to be deleted.</summary>
    public IReadOnlyList<string> Strayed { get; init; } = [];

    public byte[] Encode()
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(6);
        writer.WriteString(Cluster.ToString("D"));
        RowCodec.WriteText(writer, Follow);
        RowCodec.WriteTexts(writer, Kept);
        writer.WriteBoolean(RowsAlone);
        RowCodec.WriteTexts(writer, Places);
        RowCodec.WriteTexts(writer, Strayed);
        return writer.ToArray();
    }

    public static RecoveryOrder Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        int parts = reader.ReadArrayHead();
        Guid cluster = Guid.Parse(reader.ReadString());
        string? follow = RowCodec.ReadTextOrNull(ref reader);
        return new RecoveryOrder(cluster, follow, parts > 2 ? RowCodec.ReadTexts(ref reader) : [])
        {
            RowsAlone = parts > 3 && reader.ReadBoolean(),
            Places = parts > 4 ? RowCodec.ReadTexts(ref reader) : [],
            Strayed = parts > 5 ? RowCodec.ReadTexts(ref reader) : [],
        };
    }
}
