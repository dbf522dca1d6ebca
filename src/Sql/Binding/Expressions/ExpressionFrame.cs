using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>What the expressions of one clause may contain, and what they were found to contain.</summary>
/// <param name="scope">The visible names.</param>
/// <param name="place">The clause as messages name it: <c>WHERE</c>, <c>JOIN conditions</c>.</param>
internal sealed class ExpressionFrame(Scope scope, string place)
{
    public Scope Scope { get; } = scope;

    public BindingContext Context => Scope.Context;

    public string Place { get; } = place;

    public bool AllowAggregates { get; init; }

    public bool AllowWindows { get; init; }

    /// <summary>True if set-returning calls are allowed.</summary>
    public bool AllowSets { get; init; }

    /// <summary>The named windows of the SELECT.</summary>
    public IReadOnlyDictionary<string, WindowSpec>? Windows { get; init; }

    public bool HasAggregates { get; set; }

    public bool HasWindows { get; set; }

    public bool HasSets { get; set; }
}
