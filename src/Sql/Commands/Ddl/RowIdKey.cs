namespace Picodata.Sql.Commands;

/// <summary>
/// Chooses the parts of index 0 for a table without a primary key (docs/internals/buckets.md).
///
/// The row id comes first, so rows stay in the order of their insertion and <c>ctid</c> finds them. The distribution key follows where it
/// can, because a table is spread only if index 0 tells each row's bucket.
/// </summary>
internal static class RowIdKey
{
    /// <param name="rowId">The ordinal of the hidden row id.</param>
    /// <param name="distribution">The ordinals of the distribution key.</param>
    public static IndexPart[] Parts(DdlContext context, IReadOnlyList<ColumnDef> columns, int rowId, IReadOnlyList<int> distribution)
    {
        bool takesKey = distribution.Count > 0 && distribution.All(ordinal => CanBePart(columns[ordinal]))
            && context.MembersKnow(ClusterFeature.SpreadWithoutKey);
        return [.. (takesKey ? distribution : []).Prepend(rowId).Distinct().Select(ordinal => new IndexPart(ordinal, false))];
    }

    /// <summary>Tarantool refuses a primary index with a part that may be NULL or absent.</summary>
    private static bool CanBePart(ColumnDef column) =>
        column is { IsHidden: false, IsNullable: false, Missing: null } && SpreadTable.CanDistribute(column);
}
