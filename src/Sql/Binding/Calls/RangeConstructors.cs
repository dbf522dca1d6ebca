using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Resolves a call by the name of a user's range or multirange.</summary>
internal static class RangeConstructors
{
    /// <summary>Returns null when no such type has the name, or the arguments do not fit.</summary>
    public static (UserRange Type, ResolvedFunction Function)? Find(ObjectName name, SqlType[] arguments, CatalogSnapshot catalog) =>
        TypeNames.FindUserType(name, catalog)?.Definition is UserRange range
        && Overloads.Choose([.. range.Functions[range.Name]], arguments, out ResolvedFunction? chosen) == Overloads.Verdict.Found
            ? (range, chosen!)
            : null;
}
