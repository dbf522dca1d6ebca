using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>What ReadyForQuery tells.</summary>
public enum TransactionStatus : byte
{
    Idle = (byte)'I',
    InTransaction = (byte)'T',
    Failed = (byte)'E',
}

/// <summary>
/// Where a session puts what the client must see. Implemented by PgWire (frames) and by the admin console (tables).
/// Calls are made by one thread at a time, in the order in which the client must see them. Nothing that is written
/// may reach the client before the session calls <see cref="FlushAsync"/> or the call into the session returns: the
/// session waits for durability first.
/// </summary>
public interface ISessionOutput : ICommandOutput
{
    /// <summary>A setting that clients are told about has a new value.</summary>
    void ParameterStatus(string name, string value);

    /// <summary>Simple query only: the result of a statement with rows begins.</summary>
    void RowDescription(IReadOnlyList<ResultColumn> columns);

    void Row(ReadOnlySpan<Datum> values);

    /// <summary>A statement is done; the command tag with its count (<c>INSERT 0 1</c>).</summary>
    void CommandComplete(string tag);

    void EmptyQuery();

    void PortalSuspended();
}

/// <summary>A parsed and bound statement, named or not.</summary>
public interface IPreparedStatement
{
    string Name { get; }

    /// <summary>Types of $1..$n, inferred where the client left them open.</summary>
    IReadOnlyList<SqlType> ParameterTypes { get; }

    /// <summary>Result columns, or null when the statement returns no rows.</summary>
    IReadOnlyList<ResultColumn>? Columns { get; }

    /// <summary>Null unless it was parsed under <c>pico_query_metadata</c>.</summary>
    StatementRoute? Route => null;
}

/// <summary>A bound statement that can be executed in steps.</summary>
public interface IPortal
{
    string Name { get; }

    /// <summary>Result columns, or null when the statement returns no rows.</summary>
    IReadOnlyList<ResultColumn>? Columns { get; }

    /// <summary>Formats asked for in Bind (0 text, 1 binary): none, one for all, or one a column. Kept for Describe and rows.</summary>
    IReadOnlyList<short> ResultFormats { get; }
}

/// <summary>
/// One client's session: transaction state, prepared statements, portals, settings. Errors are thrown as
/// <see cref="DbException"/>; the session has then already put its transaction into the right state, the caller reports
/// the error (and in the extended protocol skips to Sync). Calls never overlap, except <see cref="Cancel"/>.
/// </summary>
public interface ISqlSession : IAsyncDisposable
{
    /// <summary>The memory that each byte of a long text takes while it runs, as measured with many short literals.</summary>
    const int BytesOfText = 12;

    TransactionStatus Status { get; }

    /// <summary>Settings that are reported at the start of a session, section 4 of the protocol: name to value.</summary>
    IReadOnlyDictionary<string, string> ReportedParameters { get; }

    /// <summary>Number that clients know this session by (pg_backend_pid).</summary>
    int ProcessId { get; }

    /// <summary>Sets a start-up parameter as if by SET: 42704 for unknown names, 22023 for bad values.</summary>
    void SetStartupParameter(string name, string value);

    /// <summary>
    /// Runs a whole Query message: all statements of the string, one implicit transaction unless it holds transaction
    /// commands. Writes everything but ReadyForQuery to <paramref name="output"/>.
    /// </summary>
    ValueTask SimpleQueryAsync(string sql, ISessionOutput output, CancellationToken cancel);

    /// <summary>Parse: a named statement must not exist yet (42P05), the unnamed one is replaced.</summary>
    ValueTask<IPreparedStatement> ParseAsync(string name, string sql, IReadOnlyList<uint> parameterOids, CancellationToken cancel);

    /// <summary>26000 when there is none.</summary>
    IPreparedStatement GetStatement(string name);

    /// <summary>Bind: makes a portal; 42P03 when a named one exists.</summary>
    ValueTask<IPortal> BindAsync(string portalName, string statementName, IReadOnlyList<Datum> parameters, IReadOnlyList<short> resultFormats, CancellationToken cancel);

    /// <summary>34000 when there is none.</summary>
    IPortal GetPortal(string name);

    /// <summary>Execute: up to <paramref name="maxRows"/> rows (0 or less: all), then CommandComplete, PortalSuspended or EmptyQuery.</summary>
    ValueTask ExecuteAsync(IPortal portal, int maxRows, ISessionOutput output, CancellationToken cancel);

    void CloseStatement(string name);

    void ClosePortal(string name);

    /// <summary>Sync: commits or ends the implicit transaction. A commit that fails throws.</summary>
    ValueTask SyncAsync(ISessionOutput output, CancellationToken cancel);

    /// <summary>
    /// The caller met an error outside of the session (a bad message, bad parameter bytes): an open transaction becomes
    /// failed, an implicit one is rolled back.
    /// </summary>
    void Fail();

    /// <summary>To be called once by the flow of work that makes all calls to the session: it spares each of them from saying whom it serves.</summary>
    void Enter()
    {
    }

    /// <summary>Ends the running statement with 57014; does nothing when idle. May be called from any thread.</summary>
    void Cancel();

    /// <summary>As <see cref="Cancel"/>, and also for statements that begin later: the connection is ending.</summary>
    void Abandon() => Cancel();

    /// <summary>What messages of the session's client are counted in before they are kept.</summary>
    MemoryShare Memory => MemoryShare.Free;

    /// <summary>Settings that text forms of values depend on, for parameters and rows. The same object for the session's life.</summary>
    TypeContext Types => TypeContext.Default;

    /// <summary>
    /// How long the session may stay idle in its present <see cref="Status"/> (idle_session_timeout, or
    /// idle_in_transaction_session_timeout in a block); zero for ever. Asked each time the connection begins to wait.
    /// </summary>
    TimeSpan IdleTimeLimit => TimeSpan.Zero;

    /// <summary>Completes when <see cref="TakeNotifications"/> may have some. Null in a transaction, and while the session listens on no channel.</summary>
    Task? NotificationsArrive => null;

    /// <summary>
    /// The notifications that wait for the client, oldest first; none in a transaction. Asked between the other calls.
    /// Each one leaves the queue when it is enumerated.
    /// </summary>
    IEnumerable<Notification> TakeNotifications() => [];

    /// <summary>Lets other instances act for the session. Null when its statements can never be direct ones.</summary>
    DirectHandover? Handover => null;

    /// <summary>
    /// Gives the session the means to end its own connection from outside of a call (pg_terminate_backend, DROP USER): the
    /// error goes to the client as FATAL. May be called from any thread.
    /// </summary>
    void SetTerminator(Action<DbException> terminate)
    {
    }
}

/// <summary>Who connects.</summary>
/// <param name="User">Name of the authenticated user.</param>
/// <param name="Database">Name that the client asked for; all names are the one database.</param>
/// <param name="IsAdminSocket">True for the admin console: acts as admin without a password.</param>
/// <param name="RemoteAddress">For pg_stat_activity and logs; null for local sockets.</param>
public sealed record SessionOptions(string User, string Database, bool IsAdminSocket = false, string? RemoteAddress = null)
{
    /// <summary>The connection was routed to a primary, and must not get a replica's read-only session instead.</summary>
    public bool NeedsPrimary { get; init; }

    /// <summary>False leaves the session's statements out of <c>pg_stat_statements</c> and the metrics of statement durations.</summary>
    public bool IsCounted { get; init; } = true;
}

/// <summary>What a client must prove, and what to check it against.</summary>
public enum AuthenticationMethod { Md5, ScramSha256, ClearText }

/// <summary>How a user proves who he is. Who is unknown or cannot log in gets a method and a verifier that no password fits.</summary>
/// <param name="Method">Clear text is for LDAP, and has no secret.</param>
/// <param name="Secret">
/// md5: <c>md5</c> + 32 hex digits of md5(password + user). scram: <c>SCRAM-SHA-256$iterations:salt$StoredKey:ServerKey</c>.
/// </param>
public sealed record AuthenticationRequirement(AuthenticationMethod Method, string Secret)
{
    /// <summary>The hint for a client that fails. It is the same for all names.</summary>
    public string? Hint { get; init; }
}

/// <summary>Where a log-in comes from.</summary>
/// <param name="Address">The client's address; null for a local socket.</param>
/// <param name="IsPrivate">Every connection between the client and this instance uses TLS or loopback.</param>
public readonly record struct LoginOrigin(string? Address, bool IsHttp = false, bool IsPrivate = false);

/// <summary>The SQL engine over one database: makes sessions, knows the users.</summary>
public interface ISqlEngine : IAsyncDisposable
{
    /// <summary>The connections that may be logging in at the same time. Never waits, and never throws.</summary>
    int LoginsAtOnce { get; }

    AuthenticationRequirement GetAuthentication(string user, LoginOrigin origin = default);

    /// <summary>Judges the password itself, as <see cref="JudgeAsync"/> does; 57P03 if the LDAP server gives no verdict.</summary>
    ValueTask<bool> ProveAsync(string user, string password, LoginOrigin origin);

    /// <summary>Judges the answer to <see cref="GetAuthentication"/>: counts failures and locks users out (auth_login_attempt_max). False: refused, and the client is not told why.</summary>
    /// <param name="fits">Whether the answer fits the requirement; called once.</param>
    ValueTask<bool> JudgeAsync(string user, Func<bool> fits, LoginOrigin origin = default);

    /// <summary>Opens a session for an authenticated user; 28000 when it has no LOGIN privilege, 53300 when there are too many.</summary>
    ISqlSession OpenSession(SessionOptions options);

    /// <summary>Ends the statement of the session with this process id when the secret key fits; else nothing happens.</summary>
    void CancelSession(int processId);
}
