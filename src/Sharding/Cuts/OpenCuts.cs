using System.Collections.Concurrent;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The views that the branches at an owner can adopt by a number: those of cuts, and exported ones. Thread-safe.</summary>
internal sealed class OpenCuts
{
    private readonly ConcurrentDictionary<long, PlaceCut> cuts = new();
    private readonly Lock gate = new();
    private readonly Dictionary<long, (Transaction Exporter, SharedView View)> exported = [];

    public PlaceCut? Find(long number) => cuts.GetValueOrDefault(number);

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
