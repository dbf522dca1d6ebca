namespace Picodata.ClusterUnit.Models;

/// <summary>A set of the numbers 0 to 7, in one byte.</summary>
internal readonly record struct Bits(byte Mask)
{
    public bool Any => Mask != 0;

    public bool IsEmpty => Mask == 0;

    public bool this[int member] => (Mask & (1 << member)) != 0;

    public static Bits operator +(Bits set, int member) => new((byte)(set.Mask | (1 << member)));

    public static Bits operator -(Bits set, int member) => new((byte)(set.Mask & ~(1 << member)));

    public static Bits operator +(Bits left, Bits right) => new((byte)(left.Mask | right.Mask));

    public static Bits operator -(Bits left, Bits right) => new((byte)(left.Mask & ~right.Mask));

    public static Bits operator &(Bits left, Bits right) => new((byte)(left.Mask & right.Mask));

    public static Bits Below(int count) => new((byte)((1 << count) - 1));

    public static Bits Of(params IEnumerable<int> members) => members.Aggregate(default(Bits), (set, member) => set + member);

    public bool Includes(Bits other) => (other.Mask & ~Mask) == 0;
}
