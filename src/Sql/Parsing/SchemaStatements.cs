namespace Picodata.Sql.Parsing;

/// <summary>
/// CREATE TABLE. Constraints of columns are in their column. Picodata's clauses are kept; on one instance they are checked and stored only.
/// </summary>
public sealed record CreateTableStatement(ObjectName Name, bool IfNotExists, IReadOnlyList<ColumnDefinition> Columns, IReadOnlyList<TableConstraint> Constraints) : Statement
{
    public bool IsTemporary { get; init; }

    public bool IsUnlogged { get; init; }

    /// <summary>ON COMMIT of a temporary table: <c>drop</c>, <c>delete rows</c>, <c>preserve rows</c>, or null.</summary>
    public string? OnCommit { get; init; }

    /// <summary>Storage engine of USING in lower case (<c>memtx</c>, <c>vinyl</c>), or null.</summary>
    public string? Engine { get; init; }

    /// <summary>WITH (...), names in lower case.</summary>
    public IReadOnlyList<(string Name, string? Value)> Storage { get; init; } = [];

    public Distribution? Distribution { get; init; }

    public IReadOnlyList<LikeClause> Likes { get; init; } = [];

    public PartitionByClause? PartitionBy { get; init; }

    /// <summary>With it, Columns has names and constraints only (Type null).</summary>
    public PartitionOfClause? PartitionOf { get; init; }

    /// <summary>CREATE TABLE ... AS query, else null. Columns then has names only (Type null).</summary>
    public Query? AsQuery { get; init; }

    /// <summary>WITH NO DATA.</summary>
    public bool WithNoData { get; init; }

    /// <summary>CREATE TABLE AS EXECUTE.</summary>
    public ExecuteStatement? AsExecute { get; init; }

    /// <summary>For CREATE MATERIALIZED VIEW, the source of <see cref="AsQuery"/>. Null for a table.</summary>
    public string? ViewText { get; init; }
}

/// <summary>DISTRIBUTED GLOBALLY (no columns, IsGlobal) or BY (columns) [IN TIER tier].</summary>
public sealed record Distribution(bool IsGlobal, IReadOnlyList<Identifier> Columns, string? Tier) : SyntaxNode;

/// <summary>A column. Type null only in CREATE TABLE AS.</summary>
public sealed record ColumnDefinition(string Name, TypeName? Type, IReadOnlyList<ColumnConstraint> Constraints) : SyntaxNode
{
    public string? Collation { get; init; }
}

public abstract record ColumnConstraint : SyntaxNode
{
    /// <summary>CONSTRAINT name, or null.</summary>
    public string? Name { get; init; }
}

/// <summary>NOT NULL (true) or NULL (false).</summary>
public sealed record NotNullConstraint(bool IsNotNull) : ColumnConstraint;

/// <summary>Text is the expression's source.</summary>
public sealed record DefaultConstraint(Expr Value, string Text) : ColumnConstraint;

/// <summary>GENERATED ALWAYS|BY DEFAULT AS IDENTITY.</summary>
public sealed record IdentityConstraint(bool IsAlways, SequenceOptions Options) : ColumnConstraint;

/// <summary>GENERATED ALWAYS AS (expression) STORED.</summary>
public sealed record GeneratedConstraint(Expr Value, string Text) : ColumnConstraint;

public sealed record PrimaryKeyConstraint(bool IsDescending, KeyClauses? Clauses = null) : ColumnConstraint;

public sealed record UniqueConstraint(KeyClauses? Clauses = null) : ColumnConstraint;

/// <summary>Text is the expression's source without the brackets.</summary>
public sealed record CheckConstraint(Expr Condition, string Text) : ColumnConstraint;

public sealed record ReferencesConstraint(ForeignKeyTarget Target) : ColumnConstraint;

public abstract record TableConstraint : SyntaxNode
{
    /// <summary>CONSTRAINT name, or null.</summary>
    public string? Name { get; init; }
}

public sealed record TablePrimaryKey(IReadOnlyList<IndexItem> Columns, KeyClauses? Clauses = null) : TableConstraint;

public sealed record TableUnique(IReadOnlyList<IndexItem> Columns, KeyClauses? Clauses = null) : TableConstraint;

/// <summary>Text is the expression's source without the brackets.</summary>
public sealed record TableCheck(Expr Condition, string Text, bool IsNotValid = false) : TableConstraint;

public sealed record TableForeignKey(IReadOnlyList<Identifier> Columns, ForeignKeyTarget Target, bool IsNotValid = false) : TableConstraint;

/// <summary>PRIMARY KEY or UNIQUE USING INDEX name.</summary>
public sealed record TableUsingIndex(string Index, bool IsPrimary, Deferral Deferral = Deferral.None) : TableConstraint;

/// <summary>An index part: a column, or an expression.</summary>
public sealed record IndexItem(string? Column, Expr? Expression, bool IsDescending, NullsOrder Nulls) : SyntaxNode
{
    /// <summary>The expression as it was written; null for a column.</summary>
    public string? Text { get; init; }

    public string? Collation { get; init; }

    public string? OperatorClass { get; init; }
}

public sealed record CreateIndexStatement(string? Name, bool IsUnique, bool IfNotExists, ObjectName Table, string? Method, IReadOnlyList<IndexItem> Items) : Statement
{
    public KeyClauses? Clauses { get; init; }

    public IReadOnlyList<(string Name, string? Value)> Storage { get; init; } = [];

    /// <summary>Predicate of a partial index, or null.</summary>
    public Expr? Where { get; init; }

    public string? WhereText { get; init; }

    public bool IsConcurrent { get; init; }
}

/// <summary>DROP of one or more objects of one kind.</summary>
public sealed record DropStatement(ObjectKind Kind, IReadOnlyList<ObjectName> Names, bool IfExists, bool IsCascade) : Statement
{
    public bool IsConcurrent { get; init; }

    /// <summary>Argument types of the procedures and functions that were named with a list.</summary>
    public IReadOnlyDictionary<ObjectName, List<TypeName>> ArgumentTypes { get; init; } = new Dictionary<ObjectName, List<TypeName>>();
}

public sealed record TruncateStatement(IReadOnlyList<ObjectName> Tables, bool RestartIdentity, bool IsCascade) : Statement;

/// <summary>ALTER TABLE (also ALTER INDEX, VIEW, SEQUENCE for RENAME, OWNER, SET SCHEMA; Kind tells).</summary>
public sealed record AlterTableStatement(ObjectKind Kind, ObjectName Name, bool IfExists, IReadOnlyList<AlterAction> Actions) : Statement;

public abstract record AlterAction : SyntaxNode;

public sealed record AddColumnAction(ColumnDefinition Column, bool IfNotExists) : AlterAction;

public sealed record DropColumnAction(string Column, bool IfExists, bool IsCascade) : AlterAction;

public sealed record RenameColumnAction(string Column, string NewName) : AlterAction;

public sealed record RenameAction(string NewName) : AlterAction;

public sealed record RenameConstraintAction(string Constraint, string NewName) : AlterAction;

/// <summary>ALTER COLUMN c [SET DATA] TYPE t [USING e].</summary>
public sealed record AlterTypeAction(string Column, TypeName Type, Expr? Using) : AlterAction
{
    public string? Collation { get; init; }
}

/// <summary>SET DEFAULT e (Value and Text) or DROP DEFAULT (null).</summary>
public sealed record AlterDefaultAction(string Column, Expr? Value, string? Text) : AlterAction;

public sealed record AlterNotNullAction(string Column, bool IsNotNull) : AlterAction;

/// <summary>ADD GENERATED ... AS IDENTITY; Options null with DROP IDENTITY.</summary>
public sealed record AlterIdentityAction(string Column, bool IsDrop, bool IfExists, bool IsAlways, SequenceOptions? Options) : AlterAction;

public sealed record AddConstraintAction(TableConstraint Constraint) : AlterAction;

public sealed record DropConstraintAction(string Constraint, bool IfExists, bool IsCascade) : AlterAction;

public sealed record OwnerAction(string Owner) : AlterAction;

public sealed record SetSchemaAction(string Schema) : AlterAction;

/// <summary>REPLICA IDENTITY, with its letter in <c>pg_class.relreplident</c>; without one CLUSTER ON, or SET WITHOUT CLUSTER.</summary>
public sealed record MarkAction(string? ReplicaIdentity, string? Index) : AlterAction;

/// <summary>Actions that change nothing here: SET (storage), SET STATISTICS, ENABLE RULE, ...</summary>
public sealed record IgnoredAction(string Text, string? Column = null) : AlterAction;

/// <summary>CREATE VIEW. QueryText is the query's source.</summary>
public sealed record CreateViewStatement(ObjectName Name, bool OrReplace, IReadOnlyList<Identifier> Columns, Query Query, string QueryText) : Statement
{
    public bool IsTemporary { get; init; }

    /// <summary>WITH (...), and WITH CHECK OPTION as <c>check_option</c>.</summary>
    public IReadOnlyList<(string Name, string? Value)> Parameters { get; init; } = [];

    public bool IfNotExists { get; init; }
}

/// <summary>What was said about a sequence; null: not said.</summary>
public sealed record SequenceOptions
{
    public static readonly SequenceOptions None = new();

    public string? Name { get; init; }

    public TypeName? Type { get; init; }

    public long? Start { get; init; }

    public long? Increment { get; init; }

    public long? Minimum { get; init; }

    public long? Maximum { get; init; }

    public bool NoMinimum { get; init; }

    public bool NoMaximum { get; init; }

    public long? Cache { get; init; }

    public bool? IsCycle { get; init; }

    /// <summary>RESTART given (ALTER only).</summary>
    public bool IsRestart { get; init; }

    /// <summary>RESTART WITH, or null.</summary>
    public long? Restart { get; init; }

    /// <summary>OWNED BY table.column; empty for OWNED BY NONE; null when not said.</summary>
    public IReadOnlyList<string>? OwnedBy { get; init; }
}

public sealed record CreateSequenceStatement(ObjectName Name, bool IfNotExists, SequenceOptions Options) : Statement
{
    public bool IsTemporary { get; init; }
}

public sealed record AlterSequenceStatement(ObjectName Name, bool IfExists, SequenceOptions Options) : Statement;

/// <summary>COMMENT ON. Text null removes it.</summary>
public sealed record CommentStatement(string Kind, ObjectName Name, string? Text) : Statement
{
    /// <summary>Of a function; null when there is no list.</summary>
    public IReadOnlyList<TypeName>? ArgumentTypes { get; init; }
}

/// <summary>CREATE PROCEDURE: Body is the parsed statement, BodyText its source.</summary>
public sealed record CreateProcedureStatement(ObjectName Name, bool IfNotExists, bool OrReplace, IReadOnlyList<ProcedureParameter> Parameters, Statement Body, string BodyText) : Statement;

public sealed record ProcedureParameter(string? Name, TypeName Type);

/// <summary>Statements that are understood but not done on this product (CREATE EXTENSION, CREATE TYPE, ...): the session answers 0A000 with What.</summary>
public sealed record UnsupportedStatement(string What) : Statement;
