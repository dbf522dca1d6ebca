namespace Picodata.Sql.Parsing;

/// <summary>What a WHEN clause of MERGE does.</summary>
public enum MergeAction { Nothing, Insert, Update, Delete }

/// <summary>MERGE INTO table USING source ON condition, and its WHEN clauses in their order.</summary>
public sealed record MergeStatement(ObjectName Table, string? Alias, TableSource Source, Expr On, IReadOnlyList<MergeClause> Clauses) : Statement
{
    public WithClause? With { get; init; }
}

/// <summary>WHEN [NOT] MATCHED [AND condition] THEN action.</summary>
public sealed record MergeClause(bool IsMatched, Expr? Condition, MergeAction Action) : SyntaxNode
{
    /// <summary>Of UPDATE.</summary>
    public IReadOnlyList<Assignment> Set { get; init; } = [];

    /// <summary>Of INSERT: one row of VALUES, or DEFAULT VALUES.</summary>
    public InsertStatement? Insert { get; init; }
}
