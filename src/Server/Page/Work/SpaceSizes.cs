using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>What one replicaset holds of a space.</summary>
internal sealed record SpaceSize(uint Space, long Rows, long RowBytes, long IndexBytes);

/// <param name="Spaces">Those with rows. Null when the replicaset's primary has not answered.</param>
internal sealed record ReplicasetSizes(string Replicaset, SpaceSize[]? Spaces);

/// <summary>Gathers the sizes of the users' spaces from the primaries of all replicasets that hold rows. Thread-safe.</summary>
internal sealed class SpaceSizes(InstanceContext here, Membership member, InstanceRows rows)
{
    public const string Procedure = ".proc_page_sizes";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    /// <summary>Called at the home's primary.</summary>
    public async Task<ReplicasetSizes[]> GatherAsync(CancellationToken cancel) =>
    [
        new(member.Self.ReplicasetName, Measure()),
        .. await Task.WhenAll(member.Model.OtherHolders.Order(StringComparer.Ordinal).Select(name => AskAsync(name, cancel))),
    ];

    /// <summary>This instance's spaces. Every replicaset has a copy of a global table, so only the home reports it.</summary>
    public SpaceSize[] Measure()
    {
        Database database = rows.Data?.Database ?? throw HttpRefusal.Unavailable($"{member.Self.Name} has not loaded its rows");
        bool isHome = member.IsHome;
        return
        [
            .. from space in database.Schema.Spaces
               where space.Id >= SystemSpaces.FirstUserSpace && !space.IsView && (isHome || !database.IsGlobalTable(space.Id))
               let size = database.Statistics(space.Id)
               where size.Rows > 0
               select new SpaceSize(space.Id, size.Rows, size.RowBytes, size.IndexBytes + database.SearchIndexes.SizeOf(space.Id)),
        ];
    }

    private async Task<ReplicasetSizes> AskAsync(string replicaset, CancellationToken cancel)
    {
        try
        {
            return new ReplicasetSizes(replicaset, member.PrimaryAddress(_ => replicaset) is { } address
                ? await PeerJson.CallAsync<bool, SpaceSize[]>(here.Network, address, Procedure, true, Limit, cancel)
                : null);
        }
        catch (Exception silent) when (silent is PeerException or HttpRefusal)
        {
            return new ReplicasetSizes(replicaset, null);
        }
    }
}
