using System.Net;
using Picodata.Core;
using Picodata.Sql.Functions;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>Functions over sessions and the server: process ids, cancel, addresses, advisory locks.</summary>
internal static class SessionFunctions
{
    private static readonly SqlType I = SqlType.Int8;

    public static void Register()
    {
        Add("pg_backend_pid", SqlType.Int4, [], (_, context) => Datum.Int(context.Session?.ProcessId ?? 0));
        Add("pg_cancel_backend", SqlType.Bool, [I], (arguments, context) => Datum.Bool(context.System().CancelSession((int)arguments[0].AsInt)), Volatility.Volatile);
        AddOverloads("pg_terminate_backend", SqlType.Bool, [[I], [I, I]], (arguments, context) =>
            Datum.Bool(context.System().TerminateSession((int)arguments[0].AsInt)), Volatility.Volatile);
        Add("pg_reload_conf", SqlType.Bool, [], (_, context) => Datum.Bool(context.System().Reload()), Volatility.Volatile);
        Add("version", SqlType.Text, [], (_, context) =>
            Datum.Text($"PostgreSQL {context.Settings?.Get("server_version") ?? "15"} compatible, Picodata.NET {typeof(SessionFunctions).Assembly.GetName().Version?.ToString(3)}"));
        Add("pg_is_in_recovery", SqlType.Bool, [], (_, context) => Datum.Bool(context.Settings?.Get("in_hot_standby") == "on"));
        Add("pg_is_wal_replay_paused", SqlType.Bool, [], (_, _) => Datum.False);
        Add("pg_blocking_pids", SqlType.ArrayOf(SqlType.Int4), [I], (arguments, context) => Datum.Array(
            DatumArray.Of(SqlType.Int4, [.. context.System().BlockersOf((int)arguments[0].AsInt).Select(id => Datum.Int(id))])), Volatility.Volatile);
        NotificationFunctions.Register();
        Addresses();
        AdvisoryLocking();
    }

    private static void Addresses()
    {
        Add("inet_client_addr", SqlType.Text, [], (_, context) => TextOrNull(Remote(context)?.Address.ToString()));
        Add("inet_client_port", SqlType.Int4, [], (_, context) => Remote(context) is IPEndPoint remote ? Datum.Int(remote.Port) : Datum.Null);
        Add("inet_server_addr", SqlType.Text, [], (_, _) => Datum.Null);
        Add("inet_server_port", SqlType.Int4, [], (_, _) => Datum.Null);
        Add("pg_postmaster_start_time", SqlType.TimestampTz, [], (_, context) => Datum.Timestamp(StartedAt(context)));
        Add("pg_conf_load_time", SqlType.TimestampTz, [], (_, context) => Datum.Timestamp(StartedAt(context)));
    }

    private static long StartedAt(EvaluationContext context)
    {
        context.RequireHome();
        using var process = System.Diagnostics.Process.GetCurrentProcess();
        return EvaluationContext.TimestampOf(process.StartTime.ToUniversalTime());
    }

    private static IPEndPoint? Remote(EvaluationContext context) =>
        IPEndPoint.TryParse(context.Session?.RemoteAddress ?? "", out IPEndPoint? remote) ? remote : null;

    private static void AdvisoryLocking()
    {
        // a literal is int8 here, so the two halves of a key are taken as int8 too and checked
        SqlType[][] keys = [[I], [I, I]];
        foreach (bool shared in (bool[])[false, true])
        {
            string mode = shared ? "_shared" : "";
            foreach (bool ofTransaction in (bool[])[false, true])
            {
                string end = (ofTransaction ? "advisory_xact_lock" : "advisory_lock") + mode;
                AdvisoryLocks.LockScope Scope(EvaluationContext context) => new(shared, ofTransaction, ofTransaction ? context.System().TransactionStamp : 0);
                bool Noted(bool isTaken, ReadOnlySpan<Datum> arguments, EvaluationContext context) =>
                    ofTransaction ? isTaken : NoteAdvisory(isTaken, 1, shared, arguments, context);
                AddOverloads("pg_" + end, SqlType.Void, keys, (arguments, context) =>
                {
                    ISystemAccess session = context.System();
                    session.AdvisoryLocks.Lock(
                        Key(arguments, context), Pid(context), Scope(context), session.Memory, session.LockTimeout, context,
                        session.BlockersQuietly);
                    Noted(true, arguments, context);
                    return Datum.Text("");
                }, Volatility.Volatile);
                AddOverloads("pg_try_" + end, SqlType.Bool, keys, (arguments, context) =>
                {
                    ISystemAccess session = context.System();
                    bool isTaken = session.AdvisoryLocks.TryLock(Key(arguments, context), Pid(context), Scope(context), session.Memory);
                    return Datum.Bool(Noted(isTaken, arguments, context));
                }, Volatility.Volatile);
            }

            AddOverloads("pg_advisory_unlock" + mode, SqlType.Bool, keys, (arguments, context) =>
            {
                bool wasHeld = context.System().AdvisoryLocks.Unlock(Key(arguments, context), Pid(context), new(shared));
                return Datum.Bool(NoteAdvisory(wasHeld, -1, shared, arguments, context));
            }, Volatility.Volatile);
        }

        Add("pg_advisory_unlock_all", SqlType.Void, [], (_, context) =>
        {
            if (context.FindFeature<ICarriedSession>() is { } carried)
            {
                carried.Require();
            }
            else
            {
                context.System().AdvisoryLocks.ReleaseSession(Pid(context))
                    .ForEach(held => context.FindFeature<AdvisoryJournal>()?.Note(held.Key, held.IsShared, -held.Count));
            }

            return Datum.Text("");
        }, Volatility.Volatile);
    }

    /// <summary>Notes a change of a session's lock if it is done, and returns whether it is.</summary>
    private static bool NoteAdvisory(bool isDone, int change, bool shared, ReadOnlySpan<Datum> arguments, EvaluationContext context)
    {
        if (isDone)
        {
            context.FindFeature<AdvisoryJournal>()?.Note(Key(arguments, context), shared, change);
        }

        return isDone;
    }

    private static AdvisoryLocks.AdvisoryKey Key(ReadOnlySpan<Datum> arguments, EvaluationContext context) => arguments.Length == 1
        ? new(arguments[0].AsInt, false, context.System().Catalog.Path.Database)
        : new(((long)Half(arguments[0]) << 32) | (uint)Half(arguments[1]), true, context.System().Catalog.Path.Database);

    private static int Half(in Datum key) => key.AsInt is >= int.MinValue and <= int.MaxValue
        ? (int)key.AsInt
        : throw new DbException(SqlStates.NumericValueOutOfRange, "integer out of range");

    private static int Pid(EvaluationContext context) => context.Session?.ProcessId ?? 0;
}
