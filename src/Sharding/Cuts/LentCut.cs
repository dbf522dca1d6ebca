using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The home's own view of a cut that it has lent, for direct statements. No bucket is closed in it.</summary>
internal sealed class LentCut(CutDesk desk, long number) : IOpenCut
{
    public ValueTask<bool> TryUseAsync(ReadScope scope, Action<SharedView> use, CancellationToken cancel) => new(TryUse(use) is not null);

    public CutLease? TryGive(Transaction transaction) =>
        TryUse(transaction.RenewView) is { } moment ? new CutLease(number, moment.Lease, moment.Lease) : null;

    private HomeMoment? TryUse(Action<SharedView> use)
    {
        using CutLoan? loan = desk.Keep(number);
        if (loan?.Moment.Home is not { } moment)
        {
            return null;
        }

#if PLANTED_BUGS
        if (!PlantedBugs.HomeReadsOutsideCut)
#endif
        {
            use(moment.View);
        }

        return moment;
    }
}
