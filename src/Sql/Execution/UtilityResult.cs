using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>Result of a statement that is not planned: its tag, and rows when it has any.</summary>
internal sealed record UtilityResult(string Tag, IReadOnlyList<ResultColumn>? Columns, List<Datum[]> Rows)
{
    public static UtilityResult Of(string tag) => new(tag, null, []);

    /// <inheritdoc cref="CalledFunction.OutputArguments"/>
    public IReadOnlyList<int>? OutputArguments { get; init; }
}
