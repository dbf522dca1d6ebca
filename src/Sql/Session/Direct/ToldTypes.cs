namespace Picodata.Sql;

/// <summary>The types that the description of a statement has told its client.</summary>
/// <param name="Columns">Empty for a statement without a result.</param>
public sealed record ToldTypes(uint[] ParameterOids, IReadOnlyList<(string Name, uint Oid)> Columns);
