namespace Picodata.Sql;

/// <summary>The types that the description of a statement has told its client.</summary>
/// <param name="Columns">Empty for a statement without a result.</param>
public sealed record ToldTypes(uint[] ParameterOids, IReadOnlyList<(string Name, uint Oid)> Columns)
{
    /// <summary>Stands for types of which only <see cref="DirectText.Shape"/> is known. The statement fails when it gets others.</summary>
    internal static ToldTypes OnlyShape { get; } = new([], []);
}
