using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Deparsing;

/// <summary>
/// Chooses the names of one query's FROM items and of their columns, as PostgreSQL does: a name that is taken gets <c>_1</c>, <c>_2</c>.
///
/// An item differs from all items of its query and of those around. A column differs from the others of its item. Both sides of USING
/// call a column alike, and no other column below that join has the name. A merged column that must be said by its bare name
/// makes all names of USING unique in the query.
/// </summary>
internal sealed class FromNames
{
    private const int LongestName = 63;

    private readonly HashSet<string> reserved = [];
    private readonly Dictionary<FromItem, IReadOnlyList<string>> mergedAbove = [];
    private readonly bool hasBareNames;

    private FromNames(bool hasBareNames) => this.hasBareNames = hasBareNames;

    /// <param name="roots">The list of FROM.</param>
    /// <param name="all">Those and the items inside of them, each join behind its sides.</param>
    /// <param name="taken">Names of items around; it gets the new ones.</param>
    public static void Choose(IReadOnlyList<FromItem> roots, IReadOnlyList<FromItem> all, HashSet<string> taken)
    {
        var names = new FromNames(all.Any(item => item.Alias is null && item.Columns.Take(item.Using.Count).Any(column => column.Same is null)));
        foreach (FromItem root in roots)
        {
            names.NameMerged(root, []);
        }

        foreach (FromItem item in all)
        {
            RunningStatement.ThrowIfCancelled();
            item.Name = (item.Alias ?? item.Relation?.Name ?? item.WrittenName) is { } name ? Free(name, taken.Add) : null;
            names.NameColumns(item);
        }
    }

    private static string Free(string name, Func<string, bool> isFree)
    {
        string free = name;
        for (int number = 1; !isFree(free); number++)
        {
            while (Encoding.UTF8.GetByteCount(free = $"{name}_{number}") > LongestName)
            {
                name = name[..^(char.IsLowSurrogate(name[^1]) ? 2 : 1)];
            }
        }

        return free;
    }

    private void NameMerged(FromItem item, IReadOnlyList<string> above)
    {
        StackGuard.Check();
        mergedAbove[item] = above;
        if (item.Sides is not var (left, right))
        {
            return;
        }

        FromColumn[] merged = [.. item.Columns.Take(item.Using.Count)];
        foreach ((FromColumn column, string written) in merged.Zip(item.Using).Where(pair => pair.First.Name is null))
        {
            column.Name = Free(column.Alias ?? written, name => IsFree(item, name) && item.Columns.All(other => other.Name != name));
            reserved.UnionWith(hasBareNames ? [column.Name] : []);
        }

        // without an alias the join has no list of names, so its sides must have them
        foreach (FromColumn column in (item.Alias is null ? item.Columns : merged).Where(column => column.Name is not null))
        {
            column.Left?.Name = column.Name;
            column.Right?.Name = column.Name;
        }

        above = [.. above.Union(merged.Select(column => column.Name!))];
        NameMerged(left, above);
        NameMerged(right, above);
    }

    /// <summary>The columns that the query knows choose first.</summary>
    private void NameColumns(FromItem item)
    {
        HashSet<string?> names = [.. item.Columns.Select(column => column.Name)];
        foreach (FromColumn column in item.Columns.OrderBy(column => column.Value is null))
        {
            column.Name = item is { Sides: not null, Alias: null } ? column.OwnName : column.Name ?? Free(column.Alias ?? column.OwnName, name => IsFree(item, name) && names.Add(name));
        }
    }

    private bool IsFree(FromItem item, string name) => !reserved.Contains(name) && !mergedAbove[item].Contains(name);
}
