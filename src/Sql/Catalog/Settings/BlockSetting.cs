namespace Picodata.Sql;

/// <summary>The result of a SET in a transaction, with its value in stored form.</summary>
/// <param name="IsLocal">False when it outlasts the commit.</param>
public readonly record struct BlockSetting(string Name, string Value, bool IsLocal = true);
