using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>What the binder has made of each node of a syntax tree, for those who print the tree with its types and names resolved. Nodes are keys by identity.</summary>
internal sealed class BindingNotes
{
    /// <summary>Expressions before they are converted for their place: a quoted literal has the type <c>unknown</c>. A key of ORDER BY or GROUP BY that names an output is not here.</summary>
    public Dictionary<Expr, BoundExpression> Values { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>The names of the written calls that are not of stored functions. A constant may have taken such a call's place.</summary>
    public List<string> BuiltInCalls { get; } = [];

    /// <summary>The same for the built-in operators, apart from the comparisons of integers and texts.</summary>
    public List<Functions.FunctionDef> BuiltInOperators { get; } = [];

    /// <summary>The written operators that are users' ones, with the types that their operands are brought to.</summary>
    public Dictionary<Expr, (StoredOperator Operator, IReadOnlyList<SqlType> Operands)> Operators { get; } =
        new(ReferenceEqualityComparer.Instance);

    /// <summary>What <c>*</c>, <c>t.*</c> and <c>(e).*</c> stand for in a list.</summary>
    public Dictionary<Expr, List<BoundTarget>> Stars { get; } = new(ReferenceEqualityComparer.Instance);

    public Dictionary<TableSource, BoundSource> Sources { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>The columns that USING or NATURAL merges, each with its values in the two sides; empty for other joins.</summary>
    public Dictionary<JoinSource, List<(ScopeColumn Column, BoundExpression Left, BoundExpression Right)>> Merged { get; } = new(ReferenceEqualityComparer.Instance);

    public Dictionary<Query, BoundQuery> Queries { get; } = new(ReferenceEqualityComparer.Instance);

    public Dictionary<SetBody, BoundSetOperation> SetOperations { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>The types that the distances in frames are brought to.</summary>
    public Dictionary<FrameBound, SqlType> OffsetTypes { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>Those of common tables.</summary>
    public Dictionary<Statement, BoundStatement> Statements { get; } = new(ReferenceEqualityComparer.Instance);
}
