using Picodata.Sql.Execution;

namespace Picodata.Sql;

/// <summary>The indexes, constraints and schema that clients see of a relation.</summary>
internal static class ClientView
{
    /// <summary>Indexes that clients may see: not the one over a hidden row id, nor those that work for partitions.</summary>
    public static IEnumerable<TableIndex> IndexesOf(TableDef table) => table.AllIndexes.Where(index => !IsHidden(table, index));

    public static bool IsHidden(TableDef table, TableIndex index) =>
        IndexShapes.IsHidden(index) || index.Parts.Any(part => table.Columns[part.Ordinal] is { IsHidden: true, IsKeyField: false });

    public static string SchemaOf(Relation relation) => relation is TableDef { IsSystem: true } ? "pg_catalog" : relation.Schema;

    /// <summary>True when the index stands for a PRIMARY KEY, UNIQUE or exclusion constraint.</summary>
    public static bool IsConstraint(TableDef table, TableIndex index) => index.IsPrimary || index.IsConstraint;

    /// <summary>True when a constraint of any kind has the name.</summary>
    public static bool HasConstraint(TableDef table, string name) =>
        table.ForeignKeys.Any(key => key.Name == name) || table.Checks.Any(check => check.Name == name)
        || table.PrimaryKeyName == name || table.Indexes.Any(index => index.IsConstraint && index.Name == name);
}
