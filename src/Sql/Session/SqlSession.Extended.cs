using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>The extended protocol: Parse, Bind, Execute, Sync.</summary>
public sealed partial class SqlSession
{
    /// <inheritdoc/>
    public IPreparedStatement GetStatement(string name)
    {
        if (prepared.TryFind(name)?.Retry is var (text, types))
        {
            Handover.ReplaceStatement(name, text, types);
        }

        return prepared.WithCurrentTypes(prepared.Find(name));
    }

    /// <inheritdoc/>
    public IPortal GetPortal(string name) => portals.Find(name);

    /// <inheritdoc/>
    public void CloseStatement(string name) => prepared.Remove(name);

    /// <inheritdoc/>
    public void ClosePortal(string name) => portals.Close(name);

    /// <inheritdoc/>
    public ValueTask<IPreparedStatement> ParseAsync(string name, string sql, IReadOnlyList<uint> parameterOids, CancellationToken cancel)
    {
        string key = SessionPlans.PlanKeyOf(sql, parameterOids);
        bool isKept = !transaction.HasDdl && plans.Find(key) is not null;
        return isKept || BriefPlans.IsBriefCommand(sql) || Thread.CurrentThread.IsThreadPoolThread
            ? ValueTask.FromResult<IPreparedStatement>(Parse(name, sql, parameterOids, key))
            : ParseLaterAsync(name, sql, parameterOids, key);
    }

    /// <summary>To parse and to plan may take long.</summary>
    private async ValueTask<IPreparedStatement> ParseLaterAsync(string name, string sql, IReadOnlyList<uint> parameterOids, string key)
    {
        await PoolThread.Reach;
        return Parse(name, sql, parameterOids, key);
    }

    private PreparedStatement Parse(string name, string sql, IReadOnlyList<uint> parameterOids, string key)
    {
        work.Begin(null);
        try
        {
            login.Recognize();
            string standard = plans.InStandardForm(sql);
            key = ReferenceEquals(standard, sql) ? key : "\u0005" + key;
            PreparedStatement statement = prepared.Prepare(name, standard, parameterOids, key);
            if (name.Length == 0 && statement.Planned.Plan is { IsOfMoment: true })
            {
                // A literal such as 'now' has taken this time for the start of the transaction.
                transaction.Ensure();
            }

            return WithDriverOptions(statement);
        }
        catch (Exception error)
        {
            throw AfterError(error, sql);
        }
        finally
        {
            work.End();
        }
    }

    private PreparedStatement WithDriverOptions(PreparedStatement statement)
    {
        CachedPlan? plan = statement.Planned.Plan;
        if (settings.SendsMetadata)
        {
            // Parse itself checks no privileges.
            statement.Route = plan is not null && parts.Rights.HasPrivileges(plan) ? StatementRoute.Of(plan) : StatementRoute.Anywhere;
        }

        if (settings.InvalidatesStatements && plan is not null)
        {
            statement.Definitions = DefinitionStamp.Of(plan);
        }

        return statement;
    }

    /// <inheritdoc/>
    public ValueTask<IPortal> BindAsync(
        string portalName, string statementName, IReadOnlyList<Datum> parameters, IReadOnlyList<short> resultFormats,
        CancellationToken cancel) =>
        Thread.CurrentThread.IsThreadPoolThread || IsBriefToBind(statementName)
            ? ValueTask.FromResult<IPortal>(BindNow(portalName, statementName, parameters, resultFormats))
            : BindLaterAsync(portalName, statementName, parameters, resultFormats);

    private async ValueTask<IPortal> BindLaterAsync(
        string portalName, string statementName, IReadOnlyList<Datum> parameters, IReadOnlyList<short> resultFormats)
    {
        await PoolThread.Reach;
        return BindNow(portalName, statementName, parameters, resultFormats);
    }

    /// <summary>True when the statement is unlikely to need a new plan, and a new plan would be quick to make.</summary>
    private bool IsBriefToBind(string statementName) => !portals.HasRunning
        && prepared.TryFind(statementName) is { Planned: var planned }
        && (planned.Plan is { } plan
            ? plan.IsBrief && ReferenceEquals(plan.Catalog, transaction.Catalog)
            : !StatementKinds.IsData(planned.Statement));

    private Portal BindNow(string portalName, string statementName, IReadOnlyList<Datum> parameters, IReadOnlyList<short> resultFormats)
    {
        work.Begin(null);
        try
        {
            login.Recognize();
            return Bind(portalName, statementName, parameters, resultFormats);
        }
        catch (Exception error)
        {
            throw AfterError(error, null);
        }
        finally
        {
            work.End();
        }
    }

    private Portal Bind(string portalName, string statementName, IReadOnlyList<Datum> parameters, IReadOnlyList<short> formats)
    {
        PreparedStatement statement = prepared.Find(statementName);
        control.CheckNotFailed(statement.Planned.Statement);
        if (parameters.Count != statement.ParameterTypes.Count)
        {
            throw new DbException(
                SqlStates.ProtocolViolation,
                $"bind message supplies {parameters.Count} parameters, but prepared statement \"{statementName}\" requires "
                    + $"{statement.ParameterTypes.Count}");
        }

        if (portalName.Length > 0 && portals.Contains(portalName))
        {
            throw new DbException(SqlStates.DuplicateCursor, $"portal \"{portalName}\" already exists");
        }

        portals.Close(portalName);
        var portal = new Portal(portalName, statement, parameters as Datum[] ?? [.. parameters], formats)
        {
            Columns = prepared.Revalidate(statement, formats),
            Stamp = transaction.Stamp,
        };
        work.ThrowIfCancelWasMissed();
        RunningStatement.CheckHeapOfCall();
        statement.Runs++;
        portals.Add(portal);
        return portal;
    }

    /// <inheritdoc/>
    public async ValueTask ExecuteAsync(IPortal portal, int maxRows, ISessionOutput output, CancellationToken cancel)
    {
        var own = (Portal)portal;
        if (own.State == PortalState.New)
        {
            clock.Begin();
        }
        else
        {
            clock.Resume();
        }

        work.Begin(own.Statement.Text);
        try
        {
            login.Recognize();
            await runner.EnterAsync(own);
            PlannedStatement planned = own.Statement.Planned;
            control.CheckNotFailed(planned.Statement);
            bool wasDone = own.State == PortalState.Done;
            bool startsPlan = own.State == PortalState.New && StatementKinds.IsData(planned.Statement);
            if (startsPlan)
            {
                own.State = PortalState.Running;
                portals.Attach(own, await runner.StartAsync(planned, own.Parameters));
            }

            if (startsPlan || !await TryAnswerAsync(own, output).ConfigureAwait(false))
            {
                await runner.SendRowsAsync(own, maxRows <= 0 ? int.MaxValue : maxRows, output, wasDone).ConfigureAwait(false);
            }

            notices.SendTo(output);
            await transaction.WaitShownAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            throw await AfterErrorAsync(error, own.Statement.Text).ConfigureAwait(false);
        }
        finally
        {
            work.End(keepsText: HasWorkAtSync);
            clock.Pause();
        }
    }

    /// <summary>Runs the command of a new portal. Returns false when the portal's rows and tag have yet to be sent.</summary>
    private async ValueTask<bool> TryAnswerAsync(Portal portal, ISessionOutput output)
    {
        PlannedStatement planned = portal.Statement.Planned;
        if (planned.Statement is EmptyStatement)
        {
            output.EmptyQuery();
            return true;
        }

        if (portal.State != PortalState.New)
        {
            return portal is { State: PortalState.Done, Columns: null }
                ? throw new DbException(SqlStates.ObjectNotInPrerequisiteState, $"portal \"{portal.Name}\" cannot be run")
                : false;
        }

        if (planned.Statement is CopyStatement copy)
        {
            portal.State = PortalState.Done;
            transaction.IsAlone = false;
            string tag = await (await CommandsFor(copy)).Copy.RunAsync(copy, output).ConfigureAwait(false);
            clock.Complete(portal.Statement.NameInStatistics(tag), tag);
            notices.SendTo(output);
            output.CommandComplete(tag);
            return true;
        }

        portal.State = PortalState.Running;
        if (planned.Statement is DeclareCursorStatement declare)
        {
            transaction.IsAlone = true;
            portal.Tag = await (await CommandsFor(declare)).Cursors.DeclareAsync(
                declare, portal.Statement.Text, [.. portal.Statement.ParameterTypes], portal.Parameters).ConfigureAwait(false);
            return false;
        }

        transaction.IsAlone = transaction.Storage is null && !transaction.InBlock;
        control.IsLast = true;
        UtilityResult result = portal.Statement.Block is not null
            ? await (await CommandsFor(planned.Statement)).Blocks.RunAsync(portal.Statement, portal.Parameters).ConfigureAwait(false)
            : planned.Arguments is not null
                ? await (await CommandsFor(planned.Statement)).Calls.CallStoredAsync(planned, portal.Parameters, portal.Statement)
                    .ConfigureAwait(false)
                : await RunUtilityAsync(planned.Statement, portal.Statement.Text, portal.Parameters).ConfigureAwait(false);
        portal.Tag = result.Tag;
        portals.KeepRows(portal, result.Columns is null ? null : result.Rows);
        return false;
    }

    private bool HasWorkAtSync => !transaction.InBlock && control.HasDeferredWork;

    /// <inheritdoc/>
    public async ValueTask SyncAsync(ISessionOutput output, CancellationToken cancel)
    {
        // Deferred triggers and checks are a statement's work: they can be cancelled, and have its limits.
        bool hasWork = HasWorkAtSync;
        if (hasWork)
        {
            work.Begin(null);
        }

        try
        {
            if (!transaction.InBlock)
            {
                clock.Resume();
                if (transaction.HasBegun || settings.Mark > 0 || portals.Count > 0)
                {
                    await control.CommitAsync().ConfigureAwait(false);
                }
            }

            await transaction.WaitDurableLastAsync().ConfigureAwait(false);
        }
        catch (Exception error)
        {
            throw await AfterErrorAsync(error, null).ConfigureAwait(false);
        }
        finally
        {
            if (hasWork)
            {
                work.End();
            }

            work.Thread.End();
            clock.End();
            TellClient(output);
        }
    }
}
