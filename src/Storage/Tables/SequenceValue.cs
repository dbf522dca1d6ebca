namespace Picodata.Storage;

/// <summary>Where a sequence stands, as the arguments of setval.</summary>
/// <param name="IsCalled">False when <paramref name="Value"/> is still to be given out.</param>
public readonly record struct SequenceValue(long Value, bool IsCalled);
