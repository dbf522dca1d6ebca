using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// A value for each space. Ids are never reused, so the entries of dropped spaces are removed each time the cache has doubled.
/// Thread-safe.
/// </summary>
internal sealed class SpaceCache<T>
{
    private const int LeastAdditions = 256;

    private readonly ConcurrentDictionary<uint, T> entries = new();
    private int additionsLeft = LeastAdditions;

    public bool TryGet(uint spaceId, [MaybeNullWhen(false)] out T value) => entries.TryGetValue(spaceId, out value);

    public void Put(uint spaceId, T value)
    {
        if (entries.TryAdd(spaceId, value))
        {
            Interlocked.Decrement(ref additionsLeft);
        }
        else
        {
            entries[spaceId] = value;
        }
    }

    /// <param name="schemaOf">Called only when a sweep is due.</param>
    public void SweepIfDue<TSource>(TSource source, Func<TSource, DatabaseSchema> schemaOf)
    {
        if (Volatile.Read(ref additionsLeft) > 0)
        {
            return;
        }

        // Higher ids are those of spaces that were created after this schema.
        DatabaseSchema schema = schemaOf(source);
        uint highest = schema.Spaces.Max(space => space.Id);
        foreach (uint spaceId in entries.Keys)
        {
            if (spaceId < highest && schema.Space(spaceId) is null)
            {
                entries.TryRemove(spaceId, out _);
            }
        }

        Volatile.Write(ref additionsLeft, Math.Max(LeastAdditions, entries.Count));
    }
}
