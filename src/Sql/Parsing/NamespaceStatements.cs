namespace Picodata.Sql.Parsing;

/// <param name="Name">Null when the schema is called as its owner.</param>
/// <param name="Owner">Of AUTHORIZATION, or null.</param>
public sealed record CreateSchemaStatement(string? Name, bool IfNotExists, string? Owner = null) : Statement
{
    /// <summary>The CREATE and GRANT statements that stand in it.</summary>
    public IReadOnlyList<Statement> Elements { get; init; } = [];

    /// <summary>The product itself creates it, so its name may begin with <c>pg_</c>.</summary>
    internal bool IsReserved { get; init; }
}

/// <param name="Action">A <see cref="RenameAction"/>, <see cref="OwnerAction"/> or <see cref="PlacementAction"/>.</param>
public sealed record AlterSchemaStatement(string Name, AlterAction Action) : Statement;

/// <param name="Options">By names in lower case (<c>connection_limit</c>); DEFAULT is left out.</param>
public sealed record CreateDatabaseStatement(string Name, IReadOnlyDictionary<string, string> Options) : Statement;

/// <param name="Action">As for a schema, or a <see cref="DatabaseOptionsAction"/> or <see cref="DatabaseSettingAction"/>.</param>
public sealed record AlterDatabaseStatement(string Name, AlterAction Action) : Statement;

/// <summary>SET REPLICASET.</summary>
/// <param name="Replicaset">Null for RESET REPLICASET.</param>
public sealed record PlacementAction(string? Replicaset) : AlterAction;

public sealed record DatabaseOptionsAction(IReadOnlyDictionary<string, string> Options) : AlterAction;

/// <summary>SET and RESET of what sessions begin with.</summary>
/// <param name="Name"><c>all</c> for RESET ALL.</param>
/// <param name="Values">None for RESET and TO DEFAULT.</param>
public sealed record DatabaseSettingAction(string Name, IReadOnlyList<string> Values) : AlterAction;

/// <param name="IsForced">Its sessions are ended.</param>
public sealed record DropDatabaseStatement(string Name, bool IfExists, bool IsForced) : Statement;
