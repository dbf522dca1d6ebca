namespace Picodata.Sql.Parsing;

/// <summary>What happens to the rows that refer to a key when that goes. The letters are pg_constraint's, and are stored.</summary>
public enum KeyAction : byte
{
    /// <summary>They must be gone, or have another row with that key, when the constraint is checked.</summary>
    NoAction = (byte)'a',

    /// <summary>They must be gone when the statement ends.</summary>
    Restrict = (byte)'r',
    Cascade = (byte)'c',
    SetNull = (byte)'n',
    SetDefault = (byte)'d',
}

/// <summary>REFERENCES and what follows it.</summary>
/// <param name="Columns">Empty for the primary key.</param>
public sealed record ForeignKeyTarget(ObjectName Table, IReadOnlyList<Identifier> Columns) : SyntaxNode
{
    public bool IsMatchFull { get; init; }

    public KeyAction OnDelete { get; init; } = KeyAction.NoAction;

    public KeyAction OnUpdate { get; init; } = KeyAction.NoAction;

    /// <summary>The list of ON DELETE SET NULL or SET DEFAULT; empty for all columns of the key.</summary>
    public IReadOnlyList<Identifier> SetColumns { get; init; } = [];

    public Deferral Deferral { get; init; }
}

/// <summary>ALTER CONSTRAINT of a foreign key.</summary>
public sealed record AlterConstraintAction(string Constraint, Deferral Deferral) : AlterAction;

/// <summary>ENABLE or DISABLE TRIGGER ALL, which concerns foreign keys too.</summary>
public sealed record SwitchAllTriggersAction(bool IsEnabled) : AlterAction;
