using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>pg_default_acl: a row for each owner, schema and kind of object.</summary>
internal static class DefaultPrivilegeRows
{
    /// <summary>The rows are numbered from here, behind the oids of databases.</summary>
    private const uint FirstOid = CatalogOids.FirstUser + (1u << 30) + (15u << 24);

    public static IEnumerable<Datum[]> Rows(SystemScan scan)
    {
        uint oid = FirstOid;
        foreach (IGrouping<(uint Owner, uint Place, string Type), PrivilegeEntry> held in
            (scan.Session.Users?.Defaults ?? []).GroupBy(entry => (DefaultPrivileges.OwnerOf(entry), DefaultPrivileges.PlaceOf(entry), entry.ObjectType)))
        {
            bool isOfDatabase = held.Key.Place == scan.Catalog.Database.Oid;
            if (!isOfDatabase && !scan.Catalog.Holds(held.Key.Place))
            {
                continue;
            }

            (string kind, string all) = held.Key.Type switch
            {
                DefaultPrivileges.Tables => ("r", AccessLists.OfTables),
                DefaultPrivileges.Sequences => ("S", AccessLists.OfSequences),
                DefaultPrivileges.Routines => ("f", "X"),
                _ => ("n", "UC"),
            };
            Dictionary<uint, string> letters = held.GroupBy(entry => entry.GranteeId, entry => entry.Privilege).ToDictionary(one => one.Key, one => AccessLists.Letters(all, [.. one]));

            // a database's row stands in place of what a new object has; a schema's adds to it
            if (isOfDatabase)
            {
                letters[held.Key.Owner] = all;
                letters.TryAdd(UserCatalog.Public, kind == "f" ? all : "");
            }

            yield return scan.Row()
                .Set("oid", oid++)
                .Set("defaclrole", CatalogOids.Role(held.Key.Owner))
                .Set("defaclnamespace", isOfDatabase ? 0 : held.Key.Place)
                .Set("defaclobjtype", kind)
                .Set("defaclacl", AccessLists.Sorted(scan, held.Key.Owner, letters))
                .Done();
        }
    }
}
