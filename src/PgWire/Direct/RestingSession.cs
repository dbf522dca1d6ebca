using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>What a direct statement needs to know about its client's session.</summary>
/// <param name="Profile">The session's <see cref="DirectHandover.Profile"/>.</param>
/// <param name="HasBlocks">False when its blocks must begin at the home.</param>
/// <param name="Key">The session's <see cref="DirectHandover.Key"/>.</param>
/// <param name="ProcessId">The one that the client was told.</param>
internal readonly record struct RestingSession(SessionProfile Profile, bool HasBlocks, long Key, int ProcessId)
{
    /// <summary>Its <see cref="SessionState.Settings"/>. Null unless rounds may change the session without it.</summary>
    public byte[]? Settings { get; init; }

    /// <summary>True unless it is known to hold no cursor. A round must not name a portal then.</summary>
    public bool MayHaveCursors { get; init; }
}
