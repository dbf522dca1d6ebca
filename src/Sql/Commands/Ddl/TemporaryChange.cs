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

    /// <summary>
    /// Call this before the statement runs. True when it creates, indexes or drops only temporary tables that depend on no other object,
    /// so that no DDL of another session concerns it. A column of a user's type locks the database by itself.
    /// </summary>
    public static bool IsPrivate(Statement statement, DdlContext context) => statement switch
    {
        CreateTableStatement { IsTemporary: true, Likes: [], PartitionBy: null, PartitionOf: null } create =>
            context.MembersKnow(ClusterFeature.TemporaryObjects)
            && create.Constraints.All(constraint => constraint is TablePrimaryKey or TableUnique)
            && create.Columns.SelectMany(column => column.Constraints).All(NamesNothing),
        CreateIndexStatement { Where: null } create =>
            create.Items.All(item => item.Column is not null) && IsSelfContained(context, create.Table),
        DropStatement { Kind: ObjectKind.Table } drop =>
            drop.Names.All(name => IsSelfContained(context, name)) && !(drop.IsCascade && MayHaveDependents(context.Catalog)),
        _ => false,
    };

    /// <summary>A temporary view or function may also depend on shared objects.</summary>
    private static bool MayHaveDependents(CatalogSnapshot catalog) => catalog.Path.Temporary?.Oid is { } own
        && (catalog.AllRelations.Any(relation => relation is ViewDef && relation.SchemaOid == own)
            || catalog.StoredRoutines.Functions.Any(function => function.SchemaOid == own));

    private static bool NamesNothing(ColumnConstraint constraint) => constraint
        is NotNullConstraint or PrimaryKeyConstraint or UniqueConstraint or IdentityConstraint or DefaultConstraint { Value: LiteralExpr };

    private static bool IsSelfContained(DdlContext context, ObjectName name) =>
        context.Find(name) is TableDef { IsInTree: false, HasKeys: false, Checks: [], Triggers: [], RowSecurity.Policies: [] } table
        && context.Catalog.SchemaOf(table).IsTemporary
        && table.AllIndexes.All(index => !index.Definition.IsComputed)
        && table.Columns.All(column => column.GeneratedText is null && !column.DeclaredType.IsUserDefined && (column.DefaultText is null
            || SequenceDefaults.SourceOf(column)?.Schema == table.Schema || SqlParser.ParseExpression(column.DefaultText) is LiteralExpr));

    /// <summary>These statements lock each table that they change. A table that is gone was judged with its statement.</summary>
    private static bool LocksOnlyTemporary(DdlContext context, CatalogSnapshot before) => context.Transaction.TableLocks()
        .Where(held => held.Mode is TableLockMode.ShareWrite or TableLockMode.Exclusive)
        .Select(held => before.FindTableBySpace(held.SpaceId))
        .OfType<TableDef>()
        .Select(table => before.SchemaOf(table).IsTemporary)
        .Distinct()
        .SequenceEqual([true]);
}
