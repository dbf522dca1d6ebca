using System.Collections.Concurrent;

namespace Picodata.Sharding;

/// <summary>A coordinator's one <see cref="Owner"/> for each replicaset, made at its first use. Thread-safe.</summary>
internal sealed class KnownOwners(IOwners streams, CoordinatorEnvironment environment, CancellationToken life)
{
    private readonly ConcurrentDictionary<string, Owner> known = new();

    public Owner Get(string name) => known.GetOrAdd(name, static (name, self) => self.Create(name), this);

    private Owner Create(string name) => new(name, streams, environment, life);
}
