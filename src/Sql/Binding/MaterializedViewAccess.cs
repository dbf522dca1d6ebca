using Picodata.Core;

namespace Picodata.Sql;

/// <summary>What statements other than REFRESH may do with a materialized view.</summary>
internal static class MaterializedViewAccess
{
    /// <summary>Refuses a statement that writes or locks the rows of a materialized view, or reads one that is not populated.</summary>
    /// <param name="filled">The oid of the view that the statement refreshes; else 0.</param>
    public static void Check(RelationAccess access, uint filled)
    {
        if (access.Relation is not TableDef { Materialized: { } view } table || table.Oid == filled)
        {
            return;
        }

        if (access.Writes || access.Locks)
        {
            throw new DbException(
                SqlStates.WrongObjectType, $"cannot {(access.Writes ? "change" : "lock rows in")} materialized view \"{table.Name}\"");
        }

        if (!view.IsPopulated)
        {
            throw new DbException(
                SqlStates.ObjectNotInPrerequisiteState, $"materialized view \"{table.Name}\" has not been populated",
                hint: "Use the REFRESH MATERIALIZED VIEW command.");
        }
    }
}
