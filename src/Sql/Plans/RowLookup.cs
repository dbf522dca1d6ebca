namespace Picodata.Sql.Plans;

/// <summary>
/// A way to find candidates for a scan's filter in other indexes. The scan keeps its filter and its order, so a lookup changes no answer.
/// Its expressions read no slots.
/// </summary>
internal abstract record RowLookup
{
    public abstract IEnumerable<BoundExpression?> Operands { get; }

    /// <summary>The same lookup with each expression changed.</summary>
    public abstract RowLookup Map(Func<BoundExpression, BoundExpression> change);

    /// <summary>The text for EXPLAIN.</summary>
    public abstract string Describe(TableDef table);
}

/// <summary>The rows that may pass <c>key sign operand</c>, from a search index.</summary>
internal sealed record TermLookup(SearchKey Key, string Sign, BoundExpression Operand) : RowLookup
{
    public override IEnumerable<BoundExpression?> Operands => [Operand];

    public override RowLookup Map(Func<BoundExpression, BoundExpression> change) => this with { Operand = change(Operand) };

    public override string Describe(TableDef table) => $"{Key.Index.Name} ({Sign} {PlanText.Of(Operand)})";
}

/// <summary>The rows in a range of a tree.</summary>
internal sealed record RangeLookup(TableIndex Index, IndexRange Range) : RowLookup
{
    public override IEnumerable<BoundExpression?> Operands => Range.Operands;

    public override RowLookup Map(Func<BoundExpression, BoundExpression> change) => this with { Range = Range.Map(change) };

    public override string Describe(TableDef table) => $"{Index.Name} {ScanText.Range(table, Index, Range)}";
}

/// <summary>Several lookups.</summary>
/// <param name="IsUnion">True when a row may be in any of them. Otherwise it is in each, so the smallest one is enough.</param>
internal sealed record LookupGroup(bool IsUnion, IReadOnlyList<RowLookup> Parts) : RowLookup
{
    public override IEnumerable<BoundExpression?> Operands => Core.StackGuard.Checked(Parts).SelectMany(part => part.Operands);

    public override RowLookup Map(Func<BoundExpression, BoundExpression> change) =>
        this with { Parts = [.. Core.StackGuard.Checked(Parts).Select(part => part.Map(change))] };

    public override string Describe(TableDef table)
    {
        Core.StackGuard.Check();
        return $"{(IsUnion ? "union" : "smallest")} of [{string.Join(", ", Parts.Select(part => part.Describe(table)))}]";
    }
}
