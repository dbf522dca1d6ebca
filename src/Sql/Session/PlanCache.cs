using System.Collections.Concurrent;
using Picodata.Sql.Execution;

namespace Picodata.Sql;

/// <summary>
/// Plans by statement text, shared by all sessions whose settings give literals the same meaning. A plan is good as long as the catalog is
/// the one it was made with.
/// </summary>
internal sealed class PlanCache : IBudgetedCache
{
    private const int MostPlans = 4096;

    private readonly ConcurrentDictionary<string, CachedPlan> plans = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, CachedPlan>.AlternateLookup<ReadOnlySpan<char>> bySpan;
    private readonly SqlStripe? counts;
    private readonly PlanBudget budget;

    /// <param name="counts">Null for the cache of a single session.</param>
    public PlanCache(PlanBudget budget, SqlStripe? counts = null) =>
        (bySpan, this.budget, this.counts) = (plans.GetAlternateLookup<ReadOnlySpan<char>>(), budget, counts);

    public CachedPlan? Find(ReadOnlySpan<char> key, CatalogState catalog, RowPolicies reader)
    {
        if (!bySpan.TryGetValue(key, out CachedPlan? plan))
        {
            return null;
        }

        if (plan.IsPersonal && !plan.IsFor(reader) && !plans.TryGetValue(Personal(key.ToString(), reader.Actor), out plan))
        {
            return null;
        }

        return ReferenceEquals(plan.Catalog, catalog) && plan.IsFor(reader) ? plan : null;
    }

    private static string Personal(string key, uint actor) => $"{key}\u0004{actor}";

    public void Add(string key, CachedPlan plan)
    {
        if (!budget.TryAdmit(this, key, plan.Memory.PlanningBytes))
        {
            return;
        }

        if (plans.Count >= MostPlans)
        {
            Clear();
        }

        Put(key, plan);
        if (plan.IsPersonal)
        {
            Put(Personal(key, plan.Reader!.Actor), plan);
        }
    }

    public void Clear()
    {
        counts?.Count(SqlEvent.PlanEvicted, plans.Count);
        plans.Clear();
    }

    private void Put(string key, CachedPlan plan)
    {
        counts?.Count(SqlEvent.PlanAdded);
        if (!plans.TryAdd(key, plan))
        {
            counts?.Count(SqlEvent.PlanEvicted);
            plans[key] = plan;
        }
    }
}

/// <summary>One plan cache for each combination of the settings that literals depend on.</summary>
internal sealed class PlanCaches(PlanBudget budget, SqlStripe counts)
{
    /// <summary>Each tenant with a database or a search path of its own has one. The budget limits their plans.</summary>
    private const int MostCaches = 4096;

    private readonly ConcurrentDictionary<string, PlanCache> caches = new(StringComparer.Ordinal);

    /// <summary>A cache for one session alone.</summary>
    public PlanCache NewPrivate() => new(budget);

    public PlanCache For(string settings)
    {
        if (caches.Count >= MostCaches && !caches.ContainsKey(settings))
        {
            Clear();
        }

        return caches.GetOrAdd(settings, static (_, of) => new PlanCache(of.budget, of.counts), (budget, counts));
    }

    /// <summary>Empties every cache of the budget, including those of single sessions and of fragments.</summary>
    public void ClearForNewCatalog()
    {
        budget.Clear();
        caches.Clear();
    }

    private void Clear()
    {
        foreach (PlanCache cache in caches.Values)
        {
            cache.Clear();
        }

        caches.Clear();
    }
}
