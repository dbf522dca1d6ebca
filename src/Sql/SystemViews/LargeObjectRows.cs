using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>The rows of pg_largeobject_metadata.</summary>
internal static class LargeObjectRows
{
    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows) =>
        rows["pg_largeobject_metadata"] = scan =>
            LargeObjectEntry.All(LargeObjectEntry.TableIn(scan.Catalog), scan.Transaction).Select(entry => Row(scan, entry));

    /// <summary>The privileges of a dropped user are not shown.</summary>
    private static Datum[] Row(SystemScan scan, LargeObjectEntry entry)
    {
        bool Exists(uint role) => scan.Session.Users?.Find(role) is not null;
        uint owner = Exists(entry.Owner) ? entry.Owner : UserCatalog.Admin;
        IEnumerable<(uint, string)> grants = entry.Readers.Union(entry.Writers).Where(Exists)
            .Select(role => (role, (entry.Readers.Contains(role) ? "r" : "") + (entry.Writers.Contains(role) ? "w" : "")));
        return scan.Row().Set("oid", entry.Oid).Set("lomowner", CatalogOids.Role(owner))
            .Set("lomacl", AccessLists.Of(scan, owner, "rw", grants)).Done();
    }
}
