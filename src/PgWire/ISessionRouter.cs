namespace Picodata.PgWire;

/// <summary>Where a client wants its session to run.</summary>
public enum SessionPlace
{
    /// <summary>Where the rows are.</summary>
    Anywhere,

    /// <summary>On the instance that it has connected to (<c>forward = off</c>).</summary>
    Here,

    /// <summary>There, and what it reads may be a little old (<c>read_preference</c> is not <c>leader</c>).</summary>
    HereMaybeOld,
}

/// <summary>What an instance that passes a connection on wants beside its session.</summary>
public enum RelayKind
{
    /// <summary>Nothing.</summary>
    Plain,

    /// <summary>The state of the session between its messages. An older instance does not tell it.</summary>
    WithNotes,

    /// <summary>The same, of a session that takes the place of one that has ended. Its client has logged in before.</summary>
    Resumed,
}

/// <summary>
/// Says where sessions run: in this process, or at another instance that is reached by a stream which speaks the same protocol
/// (start-up packet first). Thread-safe.
/// </summary>
public interface ISessionRouter
{
    /// <summary>
    /// The stream of a new connection, or null when the session runs here. Waits for a while when nobody can run sessions at the moment, then throws
    /// <see cref="Core.DbException"/> 57P03. Throws 0A000 when the session cannot run where the client wants it.
    /// </summary>
    /// <param name="place">The client's wish.</param>
    /// <param name="trustedUser">The user that the other side is to take for proved (admin socket); null: it asks for a proof.</param>
    /// <param name="client">The client's address, and whether its connection is private.</param>
    /// <param name="kind">For a resumed session there is a stream also when it runs here.</param>
    ValueTask<Stream?> OpenAsync(
        SessionPlace place, string? trustedUser, Sql.LoginOrigin client, CancellationToken cancel, RelayKind kind = RelayKind.Plain);
}
