using System.Buffers.Binary;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>What the last of a session's <see cref="SessionNotes"/> has told.</summary>
/// <param name="Read">Bytes that the session had read when it came to rest.</param>
/// <param name="Key">For what is told to the session.</param>
/// <param name="HasBlocks">Its blocks may be direct ones.</param>
/// <param name="MayResume">Another session could take its place with <paramref name="State"/>.</param>
/// <param name="Profile">Null when it has no direct statements.</param>
/// <param name="CancelKey">The body of the BackendKeyData that its client has got.</param>
internal sealed record SessionRest(
    long Read, long Key, bool HasBlocks, bool MayResume, SessionProfile? Profile, byte[] CancelKey, SessionState State)
{
    /// <summary>Null when the session has no direct statements.</summary>
    public RestingSession? Session => Profile is null
        ? null
        : new(Profile, HasBlocks, Key, BinaryPrimitives.ReadInt32BigEndian(CancelKey))
        {
            Settings = MayResume ? State.Settings : null,
            MayHaveCursors = !MayResume,
        };
}
