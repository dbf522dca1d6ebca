using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>One column of a result, as RowDescription needs it.</summary>
/// <param name="Name">Output name; duplicates are allowed.</param>
/// <param name="Type">SQL type.</param>
/// <param name="TypeModifier">pg_attribute.atttypmod, -1 when none.</param>
/// <param name="TableOid">Oid of the table it comes from, 0 for expressions.</param>
/// <param name="ColumnNumber">Attribute number in that table, 0 for expressions.</param>
public sealed record ResultColumn(string Name, SqlType Type, int TypeModifier = -1, uint TableOid = 0, short ColumnNumber = 0)
{
    /// <summary>The column is an integer of another width now than the client was told when it prepared the statement.</summary>
    public bool IsOutdated { get; init; }

    /// <summary>0A000, at which drivers prepare the statement again.</summary>
    public static DbException TypeChanged() =>
        new(SqlStates.FeatureNotSupported, "cached plan must not change result type") { Routine = "RevalidateCachedQuery" };

    /// <summary>Null for the database's default.</summary>
    internal Collation? Collation { get; init; }

    /// <summary>An expression without an alias, which Picodata calls <c>col_N</c>.</summary>
    internal bool IsUnnamed { get; init; }
}
