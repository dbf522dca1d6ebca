namespace Picodata.Sql;

/// <summary>What a statement's conditions say about the partition keys of a row.</summary>
internal abstract record KeyCondition;

/// <summary>Holds when all parts hold, or when one does.</summary>
internal sealed record KeyGroup(bool NeedsAll, KeyCondition[] Parts) : KeyCondition;

/// <param name="Key">A position in <see cref="PartitionRouter.Keys"/>.</param>
internal sealed record NullKey(int Key) : KeyCondition;

/// <param name="Key">A position in <see cref="PartitionRouter.Keys"/>.</param>
/// <param name="Operand">A position in <see cref="PartitionPruning.Operands"/>.</param>
/// <param name="IsArray">The operand is an array, and the key equals one of its elements.</param>
internal sealed record ComparedKey(int Key, ComparisonOperator Operator, int Operand, bool IsArray = false) : KeyCondition;
