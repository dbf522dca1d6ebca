namespace Picodata.Cluster;

/// <summary>For who has nothing else to do before a proposal is decided, as an instance that starts.</summary>
public static class InsistentProposal
{
    /// <summary>Proposes until a leader has answered, or the caller gives up: on a busy machine that may take longer than the catalog's own patience.</summary>
    public static async ValueTask<ProposalResult> InsistAsync(this ICatalog catalog, CatalogProposal proposal, CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                return await catalog.ProposeAsync(proposal, cancel);
            }
            catch (CatalogUnavailableException) when (!cancel.IsCancellationRequested)
            {
                // that one has waited; the same id makes it safe (K3 of ICatalog)
            }
        }
    }
}
