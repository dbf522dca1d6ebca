using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>
/// The calls of nextval of an INSERT whose number is known before the first of them. Their values can be drawn together without leaving
/// a gap (docs/internals/leases.md#sequences). It names only sequences that <see cref="KeyedPlan.AsksOften"/>.
/// </summary>
/// <param name="OfEachRow">The sequence of each call that is made once for every new row.</param>
/// <param name="Listed">The sequence of each call that is a value in VALUES, as DEFAULT is.</param>
internal sealed record CountedDraws(uint[] OfEachRow, uint[] Listed)
{
    public static CountedDraws None { get; } = new([], []);

    /// <summary>Null when the statement has other calls of nextval too.</summary>
    /// <param name="calls">The number of all its calls.</param>
    public static CountedDraws? Of(InsertNode insert, int calls, CatalogSnapshot catalog)
    {
        uint[] ofEachRow = SequencesOf(insert.Values);
        uint[] listed = SequencesOf((insert.Source as ValuesNode)?.Rows.SelectMany(row => row) ?? []);
        return ofEachRow.Length + listed.Length == calls
            ? new(Array.FindAll(ofEachRow, AsksOften), Array.FindAll(listed, AsksOften))
            : null;

        bool AsksOften(uint oid) => KeyedPlan.AsksOften(catalog.FindRelation(oid) as SequenceDef);
    }

    private static uint[] SequencesOf(IEnumerable<BoundExpression> values) =>
        [.. values.Select(KeyedPlan.SequenceOf).Where(oid => oid != 0)];
}
