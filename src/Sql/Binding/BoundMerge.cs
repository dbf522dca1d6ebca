using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>MERGE.</summary>
public sealed class BoundMerge : BoundStatement
{
    public required BoundTableSource Target { get; init; }

    /// <summary>The source joined with the target; a left join when a clause is about rows without a match.</summary>
    public required BoundJoin From { get; init; }

    public required IReadOnlyList<BoundMergeClause> Clauses { get; init; }

    public override IReadOnlyList<ResultColumn>? ResultColumns => null;
}

/// <summary>One WHEN of MERGE.</summary>
/// <param name="Condition">Over the joined row.</param>
/// <param name="Assignments">Over the joined row; for INSERT one for each column of the table, in their order.</param>
/// <param name="Checks">Over a row of the table: the old one for <see cref="CheckKind.TakenRow"/>, else the new one.</param>
public sealed record BoundMergeClause(
    bool IsMatched, BoundExpression? Condition, MergeAction Action, IReadOnlyList<BoundAssignment> Assignments, IReadOnlyList<BoundCheck> Checks);
