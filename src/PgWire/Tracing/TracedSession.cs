using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>
/// A session whose statements get spans. It stands in front of the session only where traces are on. The span of an Execute outside of a block lasts to the end of the Sync that commits it.
/// </summary>
internal sealed class TracedSession(ISqlSession session, SessionOptions options, TraceChoice choice) : ISqlSession
{
    private readonly ConditionalWeakTable<IPreparedStatement, string> texts = [];
    private (IPortal Portal, string Text)? bound;

    /// <summary>The span of the last Execute, while its Sync has not come.</summary>
    private Activity? open;

    private bool hasRelayDecided;
    private ActivityContext? relayed;

    public TransactionStatus Status => session.Status;

    public IReadOnlyDictionary<string, string> ReportedParameters => session.ReportedParameters;

    public int ProcessId => session.ProcessId;

    public MemoryShare Memory => session.Memory;

    public TypeContext Types => session.Types;

    public TimeSpan IdleTimeLimit => session.IdleTimeLimit;

    public Task? NotificationsArrive => session.NotificationsArrive;

    public DirectHandover? Handover => session.Handover;

    /// <summary>For the direct statements of a client that is connected to this instance.</summary>
    public DirectSpans NewDirectSpans() => new(choice, options.Database);

    /// <summary>Takes the body of a CopyFail outside of a COPY, which may be the decision of a <see cref="TracedRelay"/> for the next statement.</summary>
    public void Hear(ReadOnlySpan<byte> body)
    {
        if (body.StartsWith(TracedRelay.Mark))
        {
            ReadOnlySpan<byte> parent = body[TracedRelay.Mark.Length..].TrimEnd((byte)0);
            hasRelayDecided = true;
            relayed = !parent.IsEmpty && ActivityContext.TryParse(Encoding.ASCII.GetString(parent), null, isRemote: true, out ActivityContext context) ? context : null;
        }
    }

    public ValueTask SimpleQueryAsync(string sql, ISessionOutput output, CancellationToken cancel) =>
        Begin(choice.OfQuery(sql), sql) is { } span ? QueryAsync(span, sql, output, cancel) : session.SimpleQueryAsync(sql, output, cancel);

    public async ValueTask<IPreparedStatement> ParseAsync(string name, string sql, IReadOnlyList<uint> parameterOids, CancellationToken cancel)
    {
        choice.Parsed(name, sql);
        IPreparedStatement statement = await session.ParseAsync(name, sql, parameterOids, cancel).ConfigureAwait(false);
        texts.AddOrUpdate(statement, sql);
        return statement;
    }

    public async ValueTask<IPortal> BindAsync(string portalName, string statementName, IReadOnlyList<Datum> parameters, IReadOnlyList<short> resultFormats, CancellationToken cancel)
    {
        choice.Bound(statementName);
        IPortal portal = await session.BindAsync(portalName, statementName, parameters, resultFormats, cancel).ConfigureAwait(false);
        bound = (portal, texts.TryGetValue(session.GetStatement(statementName), out string? sql)
            ? sql
            : session.Handover?.TextOf(statementName)?.Text.Sql ?? "");
        return portal;
    }

    public ValueTask ExecuteAsync(IPortal portal, int maxRows, ISessionOutput output, CancellationToken cancel) =>
        Begin(choice.OfExecute(), bound is { } last && ReferenceEquals(last.Portal, portal) ? last.Text : "") is { } span
            ? ExecuteAsync(span, portal, maxRows, output, cancel)
            : session.ExecuteAsync(portal, maxRows, output, cancel);

    public ValueTask SyncAsync(ISessionOutput output, CancellationToken cancel)
    {
        hasRelayDecided = false;
        choice.ForgetRepetition();
        return open is { } span ? WithinAsync(span, () => session.SyncAsync(output, cancel), ends: true) : session.SyncAsync(output, cancel);
    }

    public void SetStartupParameter(string name, string value) => session.SetStartupParameter(name, value);

    public IPreparedStatement GetStatement(string name) => session.GetStatement(name);

    public IPortal GetPortal(string name) => session.GetPortal(name);

    public void CloseStatement(string name) => session.CloseStatement(name);

    public void ClosePortal(string name) => session.ClosePortal(name);

    public void Fail() => session.Fail();

    public void Enter() => session.Enter();

    public void Cancel() => session.Cancel();

    public void Abandon() => session.Abandon();

    public IEnumerable<Notification> TakeNotifications() => session.TakeNotifications();

    public void SetTerminator(Action<DbException> terminate) => session.SetTerminator(terminate);

    public ValueTask DisposeAsync()
    {
        End();
        return session.DisposeAsync();
    }

    private ValueTask QueryAsync(Activity span, string sql, ISessionOutput output, CancellationToken cancel) =>
        WithinAsync(span, () => session.SimpleQueryAsync(sql, output, cancel), ends: true);

    private ValueTask ExecuteAsync(Activity span, IPortal portal, int maxRows, ISessionOutput output, CancellationToken cancel) =>
        WithinAsync(span, () => session.ExecuteAsync(portal, maxRows, output, cancel), ends: false);

    /// <param name="parent">The own decision, which that of a relay overrules.</param>
    private Activity? Begin(ActivityContext? parent, string sql)
    {
        End();
        parent = hasRelayDecided ? relayed : parent;
        hasRelayDecided = false;
        return open = StatementSpan.Begin(parent, sql, options.Database, ProcessId);
    }

    /// <param name="ends">False: the span stays open when a Sync is going to commit.</param>
    private async ValueTask WithinAsync(Activity span, Func<ValueTask> call, bool ends)
    {
        Traces.Current = span;
        try
        {
            await call().ConfigureAwait(false);
            ends |= Status != TransactionStatus.Idle;
        }
        catch (Exception error)
        {
            Traces.Fail(span, error);
            ends = true;
            throw;
        }
        finally
        {
            if (ends)
            {
                End();
            }
        }
    }

    private void End()
    {
        open?.Stop();
        open = null;
    }
}
