using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Where a text names types of users, and where it has literals of them: what has to follow when a type or a label gets another name.</summary>
internal sealed class TypeUses
{
    private readonly Dictionary<BoundConstant, int> untyped = new(ReferenceEqualityComparer.Instance);

    public List<(ObjectName Name, SqlType Type)> Names { get; } = [];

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
