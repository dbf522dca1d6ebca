namespace Picodata.Sql.SystemViews;

/// <summary>PostgreSQL's access methods, which definitions of indexes name.</summary>
internal static class IndexMethods
{
    /// <summary>Rows of pg_am.</summary>
    public static readonly IReadOnlyList<(string Name, uint Oid, uint Function)> All =
        [("btree", 403, 330), ("hash", 405, 331), ("gist", 783, 332), ("gin", 2742, 333), ("spgist", 4000, 334), ("brin", 3580, 335)];

    /// <summary>0 for an unknown method.</summary>
    public static uint Oid(string method) => All.FirstOrDefault(one => one.Name == method).Oid;

    /// <summary>The method finds rows by equal or by ordered values.</summary>
    public static bool IsServedByTree(string method) => method is "btree" or "hash" or "brin";
}
