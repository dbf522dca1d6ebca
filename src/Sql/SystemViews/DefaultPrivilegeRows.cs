using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>pg_default_acl: a row for each owner, schema and kind of object.</summary>
internal static class DefaultPrivilegeRows
{
    /// <summary>The rows are numbered from here, behind the oids of databases.</summary>
    private const uint FirstOid = CatalogOids.FirstUser + (1u << 30) + (15u << 24);

    /// <summary>The default privileges of the session's database, by the rows that show them.</summary>
    public static IEnumerable<(uint Oid, IGrouping<(uint Owner, uint Place, string Type), PrivilegeEntry> Held)> Lists(SystemScan scan) => (scan.Session.Users?.Defaults ?? [])
        .GroupBy(entry => (Owner: DefaultPrivileges.OwnerOf(entry), Place: DefaultPrivileges.PlaceOf(entry), Type: entry.ObjectType))
        .Where(held => held.Key.Place == scan.Catalog.Database.Oid || scan.Catalog.Holds(held.Key.Place))
        .Select((held, i) => (FirstOid + (uint)i, held));

    public static IEnumerable<Datum[]> Rows(SystemScan scan)
    {
        foreach ((uint oid, IGrouping<(uint Owner, uint Place, string Type), PrivilegeEntry> held) in Lists(scan))
        {
            bool isOfDatabase = held.Key.Place == scan.Catalog.Database.Oid;
            (string kind, string all) = held.Key.Type switch
            {
                DefaultPrivileges.Tables => ("r", AccessLists.OfTables),
                DefaultPrivileges.Sequences => ("S", AccessLists.OfSequences),
                DefaultPrivileges.Routines => ("f", "X"),
                DefaultPrivileges.Types => ("T", "U"),
                _ => ("n", "UC"),
            };
            Dictionary<uint, string> letters = held.GroupBy(entry => entry.GranteeId, entry => entry.Privilege).ToDictionary(one => one.Key, one => AccessLists.Letters(all, [.. one]));

            // a database's row stands in place of what a new object has; a schema's adds to it
            if (isOfDatabase)
            {
                letters[held.Key.Owner] = all;
                letters.TryAdd(UserCatalog.Public, kind is "f" or "T" ? all : "");
            }

            yield return scan.Row()
                .Set("oid", oid)
                .Set("defaclrole", CatalogOids.Role(held.Key.Owner))
                .Set("defaclnamespace", isOfDatabase ? 0 : held.Key.Place)
                .Set("defaclobjtype", kind)
                .Set("defaclacl", AccessLists.Sorted(scan, held.Key.Owner, letters))
                .Done();
        }
    }
}
