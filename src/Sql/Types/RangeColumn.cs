using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>A column that a FROM item gives.</summary>
/// <param name="Name">Name by which it can be said.</param>
/// <param name="IsHidden">Left out of <c>*</c>.</param>
/// <param name="TableOid">Table that it comes from, 0 when computed.</param>
/// <param name="ColumnNumber">Attribute number there.</param>
public sealed record RangeColumn(
    string Name, SqlType Type, int TypeModifier = -1, bool IsHidden = false, uint TableOid = 0, short ColumnNumber = 0)
{
    /// <inheritdoc cref="ResultColumn.Collation"/>
    internal Collation? Collation { get; init; }

    /// <inheritdoc cref="ResultColumn.IsUnnamed"/>
    internal bool IsUnnamed { get; init; }
}
