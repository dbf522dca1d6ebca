namespace Picodata.Core;

/// <summary>
/// A value that compares and hashes by the rule of its own type (<see cref="DatumKind.Custom"/>).
/// Immutable: plans share their constants between threads.
/// </summary>
public abstract class CustomValue
{
    public abstract SqlType Type { get; }

    /// <summary>Estimated bytes of memory, for the limit of a statement.</summary>
    public virtual long Size => 48;

    /// <summary>A total order among values of this class. The planner needs it even where SQL gives the type no order.</summary>
    public abstract int CompareTo(CustomValue other);

    /// <summary>Equal for values that compare as equal. It may differ between processes.</summary>
    public abstract int Hash();
}
