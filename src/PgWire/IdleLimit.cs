using Picodata.Core;

namespace Picodata.PgWire;

/// <summary>How long a client may send nothing before its connection is ended.</summary>
/// <param name="Time">Zero for no limit.</param>
internal readonly record struct IdleLimit(TimeSpan Time, bool InBlock = false)
{
    public bool Exists => Time > TimeSpan.Zero;

    public DbException Error() => InBlock
        ? new(SqlStates.IdleInTransactionSessionTimeout, "terminating connection due to idle-in-transaction timeout")
        : new(SqlStates.IdleSessionTimeout, "terminating connection due to idle-session timeout");
}
