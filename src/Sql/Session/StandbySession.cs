using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// A session where somebody else writes (docs/internals/global-rows.md): before anything that reads, it waits until the rows here are as new as all that was acknowledged, unless the
/// client has allowed older ones (<c>read_preference</c>).
/// </summary>
internal sealed class StandbySession(SqlSession session, Func<CancellationToken, ValueTask> waitCurrent) : ISqlSession
{
    public TransactionStatus Status => session.Status;

    public IReadOnlyDictionary<string, string> ReportedParameters => session.ReportedParameters;

    public int ProcessId => session.ProcessId;

    /// <inheritdoc/>
    public MemoryShare Memory => session.Memory;

    /// <inheritdoc/>
    public void Enter() => session.Enter();

    public TypeContext Types => session.Types;

    public TimeSpan IdleTimeLimit => session.IdleTimeLimit;

    /// <summary>0A000 for relations whose rows are elsewhere, or some of them.</summary>
    /// <param name="isHome">On the home replicaset, where only spread tables have rows elsewhere.</param>
    /// <param name="isSpread">Tells of a table whether it has a map, in the statement's view.</param>
    public static void RequireHere(IInstance instance, Relation relation, bool isHome, Func<uint, bool> isSpread)
    {
        if (relation is TableDef { IsUnlogged: true })
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"rows of UNLOGGED table \"{relation.Name}\" exist only on the primary", hint: instance.ReadOnlyHint());
        }

        bool isHere = relation switch
        {
            TableDef { Spread: { } table } when isHome => !isSpread(table.SpaceId),
            _ when isHome => true,
            SequenceDef => false,
            TableDef table => table.IsSystem ? table.SpaceId != SystemSpaces.SequenceData : table.Distribution.Kind == DistributionKind.Global,
            _ => true,
        };
        if (!isHere)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, "cannot satisfy \"forward = off\": buckets span multiple nodes and are not present on the current node",
                detail: $"\"{relation.Name}\" is not a global table, and this instance may not have all its rows",
                hint: Refusals.StandbyHint + "; with read_preference = any, a replica may serve its reads");
        }
    }

    public void SetStartupParameter(string name, string value) => session.SetStartupParameter(name, value);

    public async ValueTask SimpleQueryAsync(string sql, ISessionOutput output, CancellationToken cancel)
    {
        await PrepareAsync(session.WantsCurrentRows(sql), cancel).ConfigureAwait(false);
        await session.SimpleQueryAsync(sql, output, cancel).ConfigureAwait(false);
    }

    public async ValueTask<IPreparedStatement> ParseAsync(string name, string sql, IReadOnlyList<uint> parameterOids, CancellationToken cancel)
    {
        await PrepareAsync(session.WantsCurrentRows(sql), cancel).ConfigureAwait(false);
        return await session.ParseAsync(name, sql, parameterOids, cancel).ConfigureAwait(false);
    }

    public IPreparedStatement GetStatement(string name) => session.GetStatement(name);

    public ValueTask<IPortal> BindAsync(string portalName, string statementName, IReadOnlyList<Datum> parameters, IReadOnlyList<short> resultFormats, CancellationToken cancel) =>
        session.BindAsync(portalName, statementName, parameters, resultFormats, cancel);

    public IPortal GetPortal(string name) => session.GetPortal(name);

    public async ValueTask ExecuteAsync(IPortal portal, int maxRows, ISessionOutput output, CancellationToken cancel)
    {
        await PrepareAsync(session.WantsCurrentRows(portal), cancel).ConfigureAwait(false);
        await session.ExecuteAsync(portal, maxRows, output, cancel).ConfigureAwait(false);
    }

    public void CloseStatement(string name) => session.CloseStatement(name);

    public void ClosePortal(string name) => session.ClosePortal(name);

    public ValueTask SyncAsync(ISessionOutput output, CancellationToken cancel) => session.SyncAsync(output, cancel);

    public void Fail() => session.Fail();

    public void Cancel() => session.Cancel();

    public void Abandon() => session.Abandon();

    public void SetTerminator(Action<DbException> terminate) => session.SetTerminator(terminate);

    public ValueTask DisposeAsync() => session.DisposeAsync();

    private async ValueTask PrepareAsync(bool wantsCurrentRows, CancellationToken cancel)
    {
        if (!wantsCurrentRows)
        {
            return;
        }

        try
        {
            await waitCurrent(cancel).ConfigureAwait(false);
        }
        catch (DbException)
        {
            session.Fail();
            throw;
        }
    }
}
