using System.Text.Json;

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

/// <summary>The names that users see for a <see cref="HomeReason"/>.</summary>
public static class HomeReasons
{
    public static string NameOf(HomeReason reason) => JsonNamingPolicy.SnakeCaseLower.ConvertName(reason.ToString());
}
