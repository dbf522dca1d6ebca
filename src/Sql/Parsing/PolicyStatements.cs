namespace Picodata.Sql.Parsing;

/// <summary>CREATE POLICY. Roles empty: PUBLIC. Texts are the conditions' sources without the brackets.</summary>
public sealed record CreatePolicyStatement(string Name, ObjectName Table, bool IsPermissive, PolicyCommand Command, IReadOnlyList<string> Roles, string? Using, string? Check) : Statement;

/// <summary>ALTER POLICY. NewName: RENAME TO, and nothing else then. What is null stays.</summary>
public sealed record AlterPolicyStatement(string Name, ObjectName Table, string? NewName, IReadOnlyList<string>? Roles, string? Using, string? Check) : Statement;

/// <summary>DROP POLICY.</summary>
public sealed record DropPolicyStatement(string Name, ObjectName Table, bool IfExists) : Statement;

/// <summary>ENABLE, DISABLE (IsEnabled), FORCE, NO FORCE (IsForced) ROW LEVEL SECURITY; null: not said.</summary>
public sealed record RowSecurityAction(bool? IsEnabled, bool? IsForced) : AlterAction;
