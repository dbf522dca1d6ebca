using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>Result of a statement that is not planned: its tag, and rows when it has any.</summary>
/// <param name="Rows">Those of FETCH are a <see cref="ResultRange"/>, which is valid until its cursor is closed.</param>
internal sealed record UtilityResult(string Tag, IReadOnlyList<ResultColumn>? Columns, IReadOnlyList<Datum[]> Rows)
{
    public static UtilityResult Of(string tag) => new(tag, null, []);

    /// <inheritdoc cref="CalledFunction.OutputArguments"/>
    public IReadOnlyList<int>? OutputArguments { get; init; }
}
