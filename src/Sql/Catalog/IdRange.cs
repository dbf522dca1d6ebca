namespace Picodata.Sql;

/// <summary>Objects that are numbered together, across all databases.</summary>
internal enum IdKind { Space, Sequence, View, Type, Function, Procedure, Trigger, Schema, Database }

/// <summary>The ids of one kind. An id beyond them would have the OID of another kind (<see cref="CatalogOids"/>).</summary>
/// <param name="End">The first id after the range.</param>
internal readonly record struct IdRange(IdKind Kind, uint First, uint End)
{
    private const uint Width = 1 << 24;

    public static IdRange Sequences => new(IdKind.Sequence, 1, Width);

    public static IdRange Views => new(IdKind.View, 1, Width);

    public static IdRange Procedures => new(IdKind.Procedure, 1, BuiltInRoutines.Triggers.Min(function => function.Id));

    public static IdRange Functions => new(IdKind.Function, StoredFunction.FirstId, StoredTrigger.FirstId);

    public static IdRange Triggers => new(IdKind.Trigger, StoredTrigger.FirstId, Width);

    /// <summary>The ids of schemas and databases are their OIDs.</summary>
    public static IdRange Schemas => new(IdKind.Schema, CatalogOids.Schema(1), CatalogOids.Schema(Width));

    /// <inheritdoc cref="Schemas"/>
    public static IdRange Databases => new(IdKind.Database, CatalogOids.Database(1), CatalogOids.Database(Width));
}
