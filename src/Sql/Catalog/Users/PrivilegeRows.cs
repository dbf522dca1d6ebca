using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Grants and revokes in <c>_pico_privilege</c>. On a table or view, the row <c>write</c> stands for four privileges.
/// It is split when one of them is revoked, and the four rows are merged when the last one is granted.
/// </summary>
internal static class PrivilegeRows
{
    public const string Write = "write";

    public static IReadOnlyList<string> WriteParts { get; } = ["insert", "update", "delete", "truncate"];

    /// <summary>Whether a stored privilege includes another one. ALL gives <c>alter</c>, which serves for REFERENCES too.</summary>
    public static bool Includes(string stored, string wanted) =>
        stored == wanted || (stored == Write && WriteParts.Contains(wanted)) || (stored, wanted) is ("alter", "references");

    /// <summary>The entry, or its four parts.</summary>
    public static IEnumerable<PrivilegeEntry> PartsOf(PrivilegeEntry entry) =>
        entry.Privilege == Write ? WriteParts.Select(part => entry with { Privilege = part }) : [entry];

    /// <summary>Returns false if the grantee had the privilege already, or lacked it already.</summary>
    public static bool Change(Transaction transaction, PrivilegeEntry entry, bool isRevoke, long version)
    {
        if (entry.Column != 0 || (entry.Privilege != Write && !WriteParts.Contains(entry.Privilege)))
        {
            bool wasThere = UserRows.Has(transaction, entry);
            Set(entry, !isRevoke);
            return wasThere == isRevoke;
        }

        PrivilegeEntry whole = entry with { Privilege = Write };
        PrivilegeEntry[] parts = [.. PartsOf(whole)];
        PrivilegeEntry[] before = UserRows.Has(transaction, whole) ? parts : Array.FindAll(parts, part => UserRows.Has(transaction, part));
        PrivilegeEntry[] after = [.. isRevoke ? before.Except(PartsOf(entry)) : before.Union(PartsOf(entry))];
        bool isWhole = after.Length == parts.Length;
        Set(whole, isWhole);
        Array.ForEach(parts, part => Set(part, !isWhole && after.Contains(part)));
        return after.Length != before.Length;

        void Set(PrivilegeEntry row, bool isThere)
        {
            if (isThere)
            {
                UserRows.Put(transaction, row, version);
            }
            else
            {
                UserRows.Delete(transaction, row);
            }
        }
    }
}
