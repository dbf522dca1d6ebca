using Picodata.Cluster;

namespace Picodata.ClusterUnit;

/// <summary>Proposals may stay on their way.</summary>
internal sealed class LateCatalog(ClusterBuilder cluster) : ICatalog
{
    public bool IsLate { get; set; }

    public CatalogProposal? Held { get; private set; }

    public CatalogImage Image => cluster.Model.Image;

    public bool IsLeader => true;

    public long Term => 1;

    public string? LeaderAddress => null;

    public ValueTask<CatalogImage> WaitBeyondAsync(long index, CancellationToken cancel) => throw new NotSupportedException();

    public ValueTask<ProposalResult> ProposeAsync(CatalogProposal proposal, CancellationToken cancel)
    {
        if (IsLate)
        {
            Held = proposal;
            throw new CatalogUnavailableException("nobody knows");
        }

        return ValueTask.FromResult(new ProposalResult(cluster.Offer(proposal), Image.Index));
    }

    public ValueTask<CatalogImage> ReadBarrierAsync(CancellationToken cancel) => ValueTask.FromResult(Image);

    public ValueTask<CancellationToken> WaitForLeadershipAsync(CancellationToken cancel) => throw new NotSupportedException();
}
