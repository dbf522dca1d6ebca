using System.Collections.Immutable;

namespace Picodata.Sql;

/// <summary>
/// What <c>currval</c> and <c>lastval</c> return in a session. A copy allocates nothing. Neither do repeated draws from two sequences,
/// such as a serial column and a row id.
/// </summary>
internal readonly struct CurrentValues
{
    /// <summary>The sequence of <c>lastval</c>.</summary>
    public uint? Last { get; init; }

    public ImmutableDictionary<uint, long> All => Store(Store(Earlier, Second), Newest);

    /// <summary>The two sequences that were noted last, or 0. Their values override those in <see cref="Earlier"/>.</summary>
    private (uint Oid, long Value) Newest { get; init; }

    private (uint Oid, long Value) Second { get; init; }

    private ImmutableDictionary<uint, long> Earlier { get => field ?? []; init; }

    public long? Of(uint oid) => oid == 0 ? null
        : oid == Newest.Oid ? Newest.Value
        : oid == Second.Oid ? Second.Value
        : Earlier.TryGetValue(oid, out long value) ? value
        : null;

    public CurrentValues With(uint oid, long value) => oid == Newest.Oid
        ? this with { Newest = (oid, value) }
        : this with { Newest = (oid, value), Second = Newest, Earlier = oid == Second.Oid ? Earlier : Store(Earlier, Second) };

    private static ImmutableDictionary<uint, long> Store(ImmutableDictionary<uint, long> values, (uint Oid, long Value) one) =>
        one.Oid == 0 ? values : values.SetItem(one.Oid, one.Value);
}
