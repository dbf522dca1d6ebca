namespace Picodata.Sql;

/// <summary>What a direct block has done at one replicaset.</summary>
/// <param name="Statements">Those that were answered.</param>
/// <param name="HasWritten">One of them may have written or locked a row.</param>
public readonly record struct BlockPart(string Owner, int Statements, bool HasWritten);
