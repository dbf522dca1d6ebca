namespace Picodata.Sql;

/// <summary>The relations, stored functions and policies that a statement uses, including those inside views and policies.</summary>
internal sealed class StatementUses
{
    public List<RelationAccess> Accesses { get; } = [];

    /// <summary>The stored functions that are called. Inlined functions are left out.</summary>
    public List<StoredFunction> Called { get; } = [];

    /// <summary>The users' operators and casts. Their functions are in <see cref="Called"/>.</summary>
    public List<StoredNotation> Notations { get; } = [];

    /// <summary>The primary keys that a GROUP BY relies on, outside of views.</summary>
    public List<TableIndex> GroupingKeys { get; } = [];

    /// <summary>The indexes that an ON CONFLICT names.</summary>
    public List<(TableDef Table, TableIndex Index)> Arbiters { get; } = [];

    /// <summary>The number of calls of stored functions, including inlined ones.</summary>
    public int StoredCalls { get; set; }

    /// <summary>True if a view, a parameter's default or a domain's check of a user other than admin was bound.</summary>
    public bool HasTextOfUsers { get; private set; }

    /// <summary>True if a table has row-level security. The bound statement is then valid only until users or rights change.</summary>
    public bool HasAskedPolicies { get; set; }

    /// <summary>True if the bound statement is valid only for the user for whom it was bound.</summary>
    public bool IsPersonal { get; set; }

    /// <summary>A table whose policies restrict the statement, or null.</summary>
    public TableDef? Guarded { get; set; }

    /// <summary>Notes that the statement includes the text of an object, which the object's owner can replace.</summary>
    public void NoteTextOf(uint owner) => HasTextOfUsers |= owner != UserCatalog.Admin;
}
