namespace Picodata.Sql;

/// <summary>What a batch of new rows does with a row that has one of their unique keys.</summary>
/// <param name="Arbiter">The index whose duplicates are expected; null for all.</param>
/// <param name="Locks">The row is locked and returned. Otherwise the new row is only left out.</param>
public readonly record struct UpsertRule(uint? Arbiter, bool Locks);

/// <summary>What has come of one row of such a batch.</summary>
/// <param name="Taken">The newest version of the row that has the key, if it was locked.</param>
public readonly record struct UpsertOutcome(bool IsInserted, ReadOnlyMemory<byte> Taken);
