using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>Sequences as SQL functions reach them; implemented by the session (currval and lastval are per session).</summary>
public interface ISequenceAccess
{
    /// <summary>True when the running INSERT or COPY should call <see cref="ExpectRows"/> before it computes its first row.</summary>
    bool WantsRowCount => false;

    /// <summary>Lets the values for so many new rows be drawn in one round trip (docs/internals/leases.md#sequences).</summary>
    void ExpectRows(int count)
    {
    }

    /// <summary>nextval: 42P01 for an unknown sequence, 42809 when the relation is none, 2200H at its end.</summary>
    long NextValue(uint sequenceOid);

    /// <summary>As <see cref="NextValue"/>, for a hidden row id, which needs no privilege. Null for another sequence.</summary>
    long? NextRowId(uint sequenceOid);

    /// <summary>currval: 55000 before the first nextval of the session.</summary>
    long CurrentValue(uint sequenceOid);

    /// <summary>lastval: 55000 before the first nextval of the session.</summary>
    long LastValue();

    void SetValue(uint sequenceOid, long value, bool isCalled);
}

/// <summary>Who runs a statement and where.</summary>
public interface ISessionFacts
{
    /// <summary>Whose rights count (current_user).</summary>
    string User { get; }

    /// <summary>Who has logged in, or was put in that place by SET SESSION AUTHORIZATION.</summary>
    string SessionUser => User;

    string Database { get; }

    int ProcessId { get; }

    /// <summary>Id of the running transaction (txid_current).</summary>
    long TransactionId { get; }

    /// <summary>The transaction has written, or has been asked for its id. In PostgreSQL it then has one.</summary>
    bool NeedsTransactionId { get; }

    /// <summary>Address and port of client and server, null on local sockets.</summary>
    string? RemoteAddress { get; }

    /// <summary>The object whose expression runs as admin although another user may have written it; null for all other code.</summary>
    string? RestrictedObject { get; }
}

/// <summary>
/// What functions may know about the world while a statement runs. One per statement execution (or reused by a session,
/// with the times set anew). Used by one thread.
/// </summary>
public sealed class EvaluationContext
{
    private Dictionary<Type, object>? features;

    /// <summary>A function that is called for each row asks for the same feature each time.</summary>
    private (Type? Type, object? Value) lastFeature;

    public EvaluationContext(TypeContext types) => Types = types;

    /// <summary>Settings for text forms of values; time zone.</summary>
    public TypeContext Types { get; }

    /// <summary>Time for clock_timestamp and pg_sleep.</summary>
    public TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>now(), microseconds since 2000-01-01 UTC.</summary>
    public long TransactionTimestamp { get => Types.TransactionTimestamp; set => Types.TransactionTimestamp = value; }

    /// <summary>statement_timestamp(), microseconds since 2000-01-01 UTC.</summary>
    public long StatementTimestamp { get; set; }

    /// <summary>Source for random(); setseed replaces it.</summary>
    public Random Random { get; set; } = new();

    /// <summary>True after setseed. Only this session can continue its random numbers then.</summary>
    public bool IsSeeded { get; private set; }

    /// <summary>True when the statement runs for a session that is on another instance (docs/internals/direct.md).</summary>
    public bool IsAway { get; init; }

    /// <summary>Set by <see cref="RequireHome"/>, so that code which catches the error cannot hide it.</summary>
    public bool NeedsHome { get; set; }

    /// <summary>Source for uuids, which no seed makes repeat.</summary>
    public Random Chance { get; init; } = new();

    /// <summary>True while RETURNING is computed for a row that ON CONFLICT has updated.</summary>
    internal bool IsReturningConflict { get; set; }

    public ISequenceAccess? Sequences { get; set; }

    public ISettingsAccess? Settings { get; set; }

    public ISessionFacts? Session { get; set; }

    /// <summary>Ends the statement when signalled (cancel request, timeout).</summary>
    public CancellationToken Cancel { get; set; }

    /// <summary>Throws 57014 when the statement was cancelled. What exactly ended it (request or timeout) the session knows.</summary>
    public void ThrowIfCancelled()
    {
        if (Cancel.IsCancellationRequested)
        {
            throw new DbException(SqlStates.QueryCanceled, "canceling statement due to user request");
        }
    }

    /// <summary>Call this before using what only the client's own session has. A statement that runs elsewhere is repeated there.</summary>
    public void RequireHome(bool when = true)
    {
        if (when && IsAway)
        {
            throw LeaveToHome();
        }
    }

    /// <summary>Returns the error of <see cref="RequireHome"/>, which the caller throws.</summary>
    internal DbException LeaveToHome()
    {
        NeedsHome = true;
        return new DbException(SqlStates.FeatureNotSupported, "the statement can run only on the home replicaset");
    }

    /// <summary>Runs setseed.</summary>
    public void Seed(Random seeded)
    {
        RequireHome();
        (Random, IsSeeded) = (seeded, true);
    }

    /// <summary>Gives functions registered by other rooms (pg_catalog's) the object that they work on.</summary>
    public void SetFeature<T>(T feature) where T : class
    {
        (features ??= [])[typeof(T)] = feature;
        lastFeature = default;
    }

    /// <summary>The object put in by <see cref="SetFeature{T}"/>, by its type or by an interface of a lower layer; 0A000 when the session has none.</summary>
    public T Feature<T>() where T : class
    {
        if (lastFeature.Type != typeof(T))
        {
            lastFeature = (typeof(T), FindFeature<T>() ?? FindImplementation<T>() ?? throw Lacks(typeof(T)));
        }

        return (T)lastFeature.Value!;
    }

    private DbException Lacks(Type feature)
    {
        RequireHome();
        return new DbException(SqlStates.FeatureNotSupported, $"{feature.Name} is not available here");
    }

    private T? FindImplementation<T>() where T : class
    {
        foreach ((_, object feature) in features ?? [])
        {
            if (feature is T found)
            {
                return found;
            }
        }

        return null;
    }

    /// <summary>The object put in by <see cref="SetFeature{T}"/>, or null.</summary>
    internal T? FindFeature<T>() where T : class => (T?)features?.GetValueOrDefault(typeof(T));

    /// <summary>Now as microseconds since 2000-01-01 UTC.</summary>
    public long ClockTimestamp() => TimestampOf(Time.GetUtcNow());

    /// <summary>Returns a moment in microseconds since <see cref="Epoch"/>.</summary>
    internal static long TimestampOf(DateTimeOffset moment) => (moment.UtcTicks - Epoch.Ticks) / TimeSpan.TicksPerMicrosecond;

    /// <summary>The inverse of <see cref="TimestampOf"/>.</summary>
    internal static DateTimeOffset MomentOf(long timestamp) => new(Epoch.Ticks + (timestamp * TimeSpan.TicksPerMicrosecond), TimeSpan.Zero);

    internal static readonly DateTime Epoch = new(2000, 1, 1, 0, 0, 0, DateTimeKind.Utc);
}
