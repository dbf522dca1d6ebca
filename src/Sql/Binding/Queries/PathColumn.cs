using Picodata.Core;

namespace Picodata.Sql;

/// <summary>A column that SEARCH or CYCLE adds to a recursive query.</summary>
/// <param name="Keys">The positions of the columns that it is computed from.</param>
/// <param name="First">Its value in a first row, from the values of those columns.</param>
/// <param name="Next">Its value in a later row, from those values and the added columns of the previous row.</param>
internal sealed record PathColumn(
    string Name, SqlType Type, int[] Keys, Func<BoundExpression[], BoundExpression> First,
    Func<BoundExpression[], BoundExpression[], BoundExpression> Next)
{
    /// <summary>A row with this value has no successors.</summary>
    public BoundExpression? Stop { get; init; }
}
