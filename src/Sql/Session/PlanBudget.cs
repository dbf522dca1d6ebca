using System.Runtime.CompilerServices;
using Picodata.Core;

namespace Picodata.Sql;

/// <summary>A cache whose plans count against a <see cref="PlanBudget"/>.</summary>
internal interface IBudgetedCache
{
    void Clear();
}

/// <summary>
/// Limits the bytes of all cached plans together. Their number is no bound, because a short text can fold into a huge constant.
/// When the budget is spent, every cache is emptied. Thread-safe.
/// </summary>
/// <param name="clients">The budget is a third of this share's limit, and is not taken from it.</param>
internal sealed class PlanBudget(MemoryShare clients)
{
    /// <summary>For the text and its syntax tree.</summary>
    private const int BytesPerCharacter = 32;

    private readonly long limit = clients.Limit > 0 ? clients.Limit / 3 : 256L << 20;

    /// <summary>The references are weak, because a session abandons its private cache without notice.</summary>
    private readonly ConditionalWeakTable<IBudgetedCache, object?> caches = [];
    private long spent;

    /// <summary>Makes room for a plan. Returns false if the plan is too large to cache.</summary>
    /// <param name="planningBytes">What planning has allocated, which is an upper bound of what the plan retains.</param>
    public bool TryAdmit(IBudgetedCache cache, string text, long planningBytes)
    {
        long bytes = planningBytes + ((long)BytesPerCharacter * text.Length);
        if (bytes > limit / 4)
        {
            return false;
        }

        lock (caches)
        {
            caches.TryAdd(cache, null);
            if (spent + bytes > limit)
            {
                Clear();
            }

            spent += bytes;
        }

        return true;
    }

    public void Clear()
    {
        lock (caches)
        {
            spent = 0;
            foreach ((IBudgetedCache cache, _) in caches)
            {
                cache.Clear();
            }
        }
    }
}
