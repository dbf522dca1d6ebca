namespace Picodata.Sql.Parsing;

/// <summary>When a key is checked. The numbers are stored.</summary>
public enum Deferral : byte
{
    /// <summary>Row by row.</summary>
    None = 0,

    /// <summary>DEFERRABLE: at the end of the statement.</summary>
    Immediate = 1,

    /// <summary>INITIALLY DEFERRED: at commit.</summary>
    Deferred = 2,
}

/// <summary>What is said of a key or an index besides its columns.</summary>
/// <param name="NullsAreEqual">NULLS NOT DISTINCT.</param>
public sealed record KeyClauses(IReadOnlyList<Identifier> Include, bool NullsAreEqual, Deferral Deferral);

/// <summary>LIKE in CREATE TABLE.</summary>
/// <param name="At">How many columns are written before it.</param>
/// <param name="Including">In lower case: <c>defaults</c>, <c>indexes</c>, ...</param>
public sealed record LikeClause(ObjectName Source, int At, IReadOnlyList<string> Including) : SyntaxNode;

/// <summary>SET GENERATED (else <paramref name="IsAlways"/> is null), RESTART and SET of options of an identity column.</summary>
public sealed record SetIdentityAction(string Column, bool? IsAlways, SequenceOptions Options) : AlterAction;

public sealed record DropExpressionAction(string Column, bool IfExists) : AlterAction;

public sealed record ValidateConstraintAction(string Constraint) : AlterAction;

/// <summary>SET LOGGED, or SET UNLOGGED.</summary>
public sealed record SetLoggedAction(bool IsLogged) : AlterAction;

/// <summary>SET (...) or RESET (...).</summary>
public sealed record SetParametersAction(IReadOnlyList<(string Name, string? Value)> Parameters, bool IsReset) : AlterAction;

/// <summary>REINDEX of a table, an index, a schema or the database.</summary>
public sealed record ReindexStatement(ObjectKind Kind, ObjectName Name) : Statement;

/// <summary>DROP ... IF EXISTS of a kind that users cannot make here.</summary>
/// <param name="Kind">In upper case, as <c>TRIGGER</c>.</param>
public sealed record DropAbsentStatement(string Kind) : Statement;
