using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>
/// The errors that depend only on a statement and the rows that it has read. Every replicaset would raise them. Other errors may come
/// from an instance's limits, locks or peers, or must be audited at the home.
/// </summary>
internal static class DataErrors
{
    /// <summary>
    /// The classes are: case not found, cardinality, data, integrity, triggered change, SQL routine, check option, and PL/pgSQL.
    /// </summary>
    public static bool Include(Exception error) =>
        error is DbException { SqlState: ['2', '0' or '1' or '2' or '3' or '7' or 'F', ..] or ['4', '4', ..] or ['P', '0', ..] };

    /// <summary>The same, but an error may know better than its code: that of a routine, of a policy, or of a missing time zone.</summary>
    public static bool AreSameEverywhere(Exception error) => (error as DbException)?.IsOfRows ?? Include(error);
}
