using Picodata.Core;

namespace Picodata.Sql;

/// <summary>The types of users that a text names, and where it has literals of them, which have to follow when a label is renamed.</summary>
internal sealed class TypeUses
{
    private readonly Dictionary<BoundConstant, int> untyped = new(ReferenceEqualityComparer.Instance);

    public List<SqlType> Names { get; } = [];

    /// <summary>Positions count from 1.</summary>
    public List<(int Position, SqlType Type, Datum Value)> Literals { get; } = [];

    /// <summary>A literal of the text itself was bound; it gets its type later.</summary>
    public void Met(BoundConstant literal, int position) => untyped[literal] = position;

    /// <summary>A literal was read as a value of a type.</summary>
    public void Read(BoundConstant literal, SqlType type, in Datum value)
    {
        if (type.IsUserDefined && untyped.TryGetValue(literal, out int position))
        {
            Literals.Add((position, type, value));
        }
    }
}
