using System.Collections.Immutable;

namespace Picodata.Sql;

/// <summary>
/// What <c>currval</c> and <c>lastval</c> return in a session. A copy costs nothing, and neither do repeated draws from one sequence.
/// </summary>
internal readonly struct CurrentValues
{
    private readonly ImmutableDictionary<uint, long>? earlier;

    /// <summary>The sequence that was noted last, or 0. This value overrides the one in <see cref="earlier"/>.</summary>
    private readonly (uint Oid, long Value) newest;

    private CurrentValues(ImmutableDictionary<uint, long>? earlier, (uint, long) newest) => (this.earlier, this.newest) = (earlier, newest);

    /// <summary>The sequence of <c>lastval</c>.</summary>
    public uint? Last { get; init; }

    public ImmutableDictionary<uint, long> All =>
        newest.Oid == 0 ? [] : (earlier ?? []).SetItem(newest.Oid, newest.Value);

    public long? Of(uint oid) => oid != 0 && oid == newest.Oid ? newest.Value
        : earlier is not null && earlier.TryGetValue(oid, out long value) ? value
        : null;

    public CurrentValues With(uint oid, long value) => new(oid == newest.Oid ? earlier : All, (oid, value)) { Last = Last };
}
