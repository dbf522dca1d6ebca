namespace Picodata.Sql;

/// <summary>Checks the privileges that a bound statement needs on a relation: on all of it, or on each column that it uses.</summary>
internal static class RelationRights
{
    /// <summary>Throws 42501 for the first privilege that is missing.</summary>
    public static void Require(AccessGate gate, RelationAccess access, BoundStatement statement)
    {
        var target = AccessObject.Of(access.Relation);
        if (access.Reads && !gate.May(AccessCommand.Select, target))
        {
            IReadOnlyCollection<int> columns = access.ReadColumns ??= ColumnReads.Of(statement, access);

            // A write that looks at no column needs no SELECT.
            if (columns.Count > 0 || !access.Writes)
            {
                gate.RequireColumns(AccessCommand.Select, target, columns);
            }
        }

        if (access.Locks)
        {
            gate.RequireColumns(AccessCommand.SelectForUpdate, target, []);
        }

        foreach ((AccessCommand command, int[] columns) in access.Changes)
        {
            gate.RequireColumns(command, target, columns);
        }
    }

    /// <summary>Whether an error may show a column's value: the user could read it, or the statement has given it.</summary>
    /// <param name="number">The attribute number; 0 for all columns.</param>
    public static bool MayShow(UserCatalog users, uint user, TableDef table, int number, IEnumerable<RelationAccess> accesses) =>
        AccessGate.MayColumns(users, user, AccessCommand.Select, AccessObject.Of(table), [number])
        || (number > 0 && accesses.Any(access =>
            access.Relation.Oid == table.Oid && access.Changes.Exists(change => change.Columns.Contains(number))));
}
