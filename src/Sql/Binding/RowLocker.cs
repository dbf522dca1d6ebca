using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>
/// The system column <c>xmax</c>. Applications read it in RETURNING, to tell a row that ON CONFLICT has updated from an inserted one.
/// It is 0 everywhere else, because rows do not store the transaction that locks them.
/// </summary>
internal static class RowLocker
{
    public const string Column = "xmax";

    /// <summary>PostgreSQL's first ordinary transaction id.</summary>
    private const long SomeTransaction = 3;

    private static readonly ResolvedFunction InReturning = new()
    {
        Definition = new FunctionDef { Name = Column, Parameters = [], Result = SqlType.Xid, Volatility = Volatility.Volatile },
        ArgumentTypes = [],
        ResultType = SqlType.Xid,
        Body = (_, context) => Datum.Int(context.IsReturningConflict ? SomeTransaction : 0),
    };

    /// <summary>The system column of a table's range; null for any other range.</summary>
    public static BoundExpression? ColumnOf(BoundRange range) =>
        range.Table is null ? null
        : range.IsUpserted ? new BoundCall(InReturning, [], SqlType.Xid)
        : new BoundConstant(Datum.Int(0), SqlType.Xid);
}
