using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>What expressions may ask their session about the catalog. Valid within one statement.</summary>
public interface ISessionCatalog
{
    /// <summary>The statement's catalog.</summary>
    CatalogSnapshot Catalog { get; }

    /// <summary>The context of the session's expressions; null without a session.</summary>
    EvaluationContext? Evaluation => null;

    /// <summary>The current users and privileges; null without a session.</summary>
    internal UserCatalog? Users => null;

    /// <summary>The user whom the catalog's functions answer; null without a session.</summary>
    internal UserEntry? Viewer => null;

    /// <summary>The comment of an object (COMMENT ON), null when there is none.</summary>
    /// <param name="classOid">Oid of the catalog that the object is in (1259 for relations).</param>
    /// <param name="objectOid">The object.</param>
    /// <param name="column">Attribute number, 0 for the object itself.</param>
    string? Comment(uint classOid, uint objectOid, int column) => null;

    /// <summary>True when policies of the table apply to the user.</summary>
    bool HasPolicies(TableDef table) => false;

    /// <summary>One value of the primary key of a cursor's current row. 34000 without the cursor, 24000 without such a row.</summary>
    Datum CursorKey(string cursor, TableDef table, int part) =>
        throw new DbException(SqlStates.InvalidCursorName, $"cursor \"{cursor}\" does not exist");
}
