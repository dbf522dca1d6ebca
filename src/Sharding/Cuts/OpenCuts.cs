using System.Collections.Concurrent;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The views that the branches at a primary can adopt by a number: those of cuts, and exported ones. Thread-safe.</summary>
/// <param name="lent">Null except at the home, whose views are those of the cuts that it has lent.</param>
internal sealed class OpenCuts(CutDesk? lent = null)
{
    private readonly ConcurrentDictionary<long, PlaceCut> cuts = new();
    private readonly Lock gate = new();
    private readonly Dictionary<long, (Transaction Exporter, SharedView View)> exported = [];

    public IOpenCut? Find(long number) => lent is null ? cuts.GetValueOrDefault(number) : new LentCut(lent, number);

    public void Add(long number, PlaceCut cut) => cuts[number] = cut;

    public void Remove(long number) => cuts.TryRemove(number, out _);

    public void Export(long number, Transaction exporter, SharedView view)
    {
        lock (gate)
        {
            exported.Add(number, (exporter, view));
        }
    }

    public bool TryUseExported(long number, Action<SharedView> use)
    {
        lock (gate)
        {
            bool isFound = exported.TryGetValue(number, out (Transaction Exporter, SharedView View) found);
            if (isFound)
            {
                use(found.View);
            }

            return isFound;
        }
    }

    public void Withdraw(Transaction exporter)
    {
        lock (gate)
        {
            foreach ((long number, (_, SharedView view)) in exported.Where(one => one.Value.Exporter == exporter).ToArray())
            {
                exported.Remove(number);
                view.Dispose();
            }
        }
    }
}
