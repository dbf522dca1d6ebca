namespace Picodata.Sql.Parsing;

/// <summary>CREATE TYPE and CREATE DOMAIN. Just one of the three properties is there.</summary>
public sealed record CreateTypeStatement(ObjectName Name) : Statement
{
    /// <summary>Of an enum.</summary>
    public IReadOnlyList<string>? Labels { get; init; }

    /// <summary>Of a composite type; they have no constraints.</summary>
    public IReadOnlyList<ColumnDefinition>? Attributes { get; init; }

    /// <summary>A domain's base type and constraints, written as a column's.</summary>
    public ColumnDefinition? Domain { get; init; }

    public RangeOptions? Range { get; init; }
}

/// <summary>ALTER TYPE and ALTER DOMAIN. Attributes are changed by the actions of columns, and so is a domain, where the column's name is empty.</summary>
public sealed record AlterTypeStatement(ObjectName Name, bool IsDomain, IReadOnlyList<AlterAction> Actions) : Statement;

/// <summary>ADD VALUE.</summary>
/// <param name="Neighbour">The label behind BEFORE or AFTER; null for the end.</param>
public sealed record AddLabelAction(string Label, bool IfNotExists, string? Neighbour, bool IsBefore) : AlterAction;

/// <summary>RENAME VALUE.</summary>
public sealed record RenameLabelAction(string Label, string NewLabel) : AlterAction;
