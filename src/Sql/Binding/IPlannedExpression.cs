namespace Picodata.Sql;

/// <summary>An expression that only plans have, and whose operands <see cref="ExpressionRewriter"/> enters like any others.</summary>
internal interface IPlannedExpression
{
    /// <summary>Rewrites each operand. Returns this very expression if none has changed.</summary>
    BoundExpression RewriteOperands(Func<BoundExpression, BoundExpression?> replace);
}
