using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>The end of a session drops the columns that have its temporary types. It has no way to the rows of other replicasets.</summary>
internal static class TemporaryTypes
{
    /// <summary>Throws 0A000 if a column of a sharded table gets such a type.</summary>
    /// <param name="before">The table before the change; null for a new one.</param>
    public static void RefuseNew(IEnumerable<ColumnDef> columns, TableDef? before)
    {
        if (columns.FirstOrDefault(column => !column.IsDropped && IsTemporary(column.DeclaredType)
            && before?.Columns.Any(old => old.DeclaredType.Oid == column.DeclaredType.Oid) != true) is { } found)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"column \"{found.Name}\" cannot have a temporary type in a sharded cluster",
                hint: "Create the type in a permanent schema, or make the table temporary.");
        }
    }

    private static bool IsTemporary(SqlType type)
    {
        StackGuard.Check();
        return UserType.Of(type) is { } own
            && (own.Schema.StartsWith(SchemaDef.TemporaryPrefix, StringComparison.Ordinal) || own.Parts.Any(IsTemporary));
    }
}
