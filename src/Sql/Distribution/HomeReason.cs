namespace Picodata.Sql;

/// <summary>Why a transaction runs at the home. A metric shows these names, and docs/operate/sharding.md explains them.</summary>
public enum HomeReason
{
    /// <summary>The owner has no lease, is away, or has lost the block. A reply that says nothing means this.</summary>
    Unavailable,
    Session,
    Command,
    HomeTable,
    GlobalWrite,
    NoKey,
    NoTable,
    HomeBucket,
    OtherRows,
    Function,
    Error,
    LockWait,
    TooLong,
    Idle,
    Repeated,
}
