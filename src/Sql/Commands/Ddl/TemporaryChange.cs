using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>
/// Recognizes the common DDL that changes only temporary objects. Other replicasets need not wait for it, and no restore needs the state
/// just before it.
/// </summary>
internal static class TemporaryChange
{
    /// <summary>Call this after the statement has run. False when in doubt.</summary>
    /// <param name="before">The catalog at the statement's beginning.</param>
    public static bool Is(Statement statement, DdlContext context, CatalogSnapshot before) => statement switch
    {
        CreateTableStatement or CreateViewStatement or CreateSequenceStatement => context.Schema.IsTemporary,
        DiscardStatement => true,
        CreateIndexStatement or TruncateStatement or DropStatement { Kind: ObjectKind.Table } => LocksOnlyTemporary(context, before),
        _ => false,
    };

    /// <summary>These statements lock each table that they change. A table that is gone was judged with its statement.</summary>
    private static bool LocksOnlyTemporary(DdlContext context, CatalogSnapshot before) => context.Transaction.TableLocks()
        .Where(held => held.Mode is TableLockMode.ShareWrite or TableLockMode.Exclusive)
        .Select(held => before.FindTableBySpace(held.SpaceId))
        .OfType<TableDef>()
        .Select(table => before.SchemaOf(table).IsTemporary)
        .Distinct()
        .SequenceEqual([true]);
}
