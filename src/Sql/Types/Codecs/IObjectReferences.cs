using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>Translates between the oids of regclass, regtype, regproc and similar types, and the names of their objects.</summary>
internal interface IObjectReferences
{
    /// <summary>Throws when there is no such object, or several.</summary>
    /// <param name="names">Null where only built-in objects are known.</param>
    uint Get(SqlType type, string text, IObjectNames? names);

    /// <summary>Returns null when there is no such object.</summary>
    string? NameOf(SqlType type, uint oid, IObjectNames? names);
}
