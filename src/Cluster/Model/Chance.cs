using Picodata.Core;

namespace Picodata.Cluster;

/// <summary>Random numbers that were given from outside, so that a simulation repeats them. Thread-safe.</summary>
public sealed class Chance(Random random)
{
    private readonly Lock gate = new();

    /// <summary>A random UUID (version 4).</summary>
    public Guid NextUuid()
    {
        lock (gate)
        {
            return random.NextUuid();
        }
    }

    /// <summary>From 0 up to, without, 1.</summary>
    public double NextShare()
    {
        lock (gate)
        {
            return random.NextDouble();
        }
    }
}
