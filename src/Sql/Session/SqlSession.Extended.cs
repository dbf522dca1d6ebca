using System.Globalization;
using Picodata.Core;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>The extended protocol: Parse, Bind, Execute, Sync.</summary>
public sealed partial class SqlSession
{
    /// <inheritdoc/>
    public ValueTask<IPreparedStatement> ParseAsync(string name, string sql, IReadOnlyList<uint> parameterOids, CancellationToken cancel)
    {
        string key = PlanKeyOf(sql, parameterOids);
        bool isKept = !transaction.HasDdl && Plans.Find(key, Catalog, Reader) is not null;
        return isKept || BriefPlans.IsTransactionControl(sql) || Thread.CurrentThread.IsThreadPoolThread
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
            Recognize();
            string standard = InStandardForm(sql);
            return Prepare(name, standard, parameterOids, ReferenceEquals(standard, sql) ? key : "\u0005" + key);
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

    private PreparedStatement Prepare(string name, string sql, IReadOnlyList<uint> oids, string key)
    {
        if (name.Length > 0 && statements.Contains(name))
        {
            throw new DbException(SqlStates.DuplicatePreparedStatement, $"prepared statement \"{name}\" already exists");
        }

        CachedPlan? cached = transaction.HasDdl ? null : Plans.Find(key, Catalog, Reader);
        counts.Count(SqlEvent.PlanFound, cached is null ? 0 : 1);
        isParsing = true;
        Statement statement = cached?.Statement ?? SqlParser.ParseStatement(sql);
        isParsing = false;
        CheckNotFailed(statement);
        var planned = new PlannedStatement(statement, Declared(oids, statement), IsData(statement) ? key : null) { Plan = cached };
        var prepared = new PreparedStatement(name, sql, planned) { PreparedAt = evaluation.StatementTimestamp, ReadUnder = transaction.HasDdl ? null : Plans };
        Analyze(prepared);
        CheckStatementCount();
        statements.Put(prepared);
        return prepared;
    }

    private void CheckStatementCount()
    {
        const int mostStatements = 100_000;
        if (statements.Count >= mostStatements)
        {
            throw new DbException(SqlStates.ConfigurationLimitExceeded, $"a session may have at most {mostStatements} prepared statements");
        }
    }

    private SqlType?[] Declared(IReadOnlyList<uint> oids, Statement statement)
    {
        var types = new SqlType?[Math.Max(oids.Count, 0)];
        for (int i = 0; i < types.Length; i++)
        {
            types[i] = oids[i] is 0 or 705 ? null : SqlType.ByOid(oids[i]) ?? Catalog.Catalog.FindType(oids[i])
                ?? throw new DbException(SqlStates.UndefinedObject, $"type with OID {oids[i].ToString(CultureInfo.InvariantCulture)} does not exist", position: statement.Position);
        }

        return types;
    }

    /// <summary>Finds out the statement's parameters and columns.</summary>
    private void Analyze(PreparedStatement prepared)
    {
        PlannedStatement planned = prepared.Planned;
        if (planned.Statement is DeclareCursorStatement { ParameterCount: > 0 } declare)
        {
            prepared.ParameterTypes = PlanOf(new PlannedStatement(declare.Query, planned.Declared, null)).ParameterTypes;
            return;
        }

        if (IsData(planned.Statement))
        {
            CachedPlan plan = PlanOf(planned);
            prepared.ParameterTypes = plan.ParameterTypes;
            prepared.Columns = plan.Columns;
            planned.Declared = [.. plan.ParameterTypes.Select((type, i) => planned.Declared.ElementAtOrDefault(i) is { IsUserDefined: true } declared ? declared : type)];
            return;
        }

        if (planned.Statement is CallStatement procedure && !IsOfPicodata(procedure))
        {
            AnalyzeCall(prepared);
            return;
        }

        if (BlockPlan.BlockOf(planned.Statement) is not null)
        {
            AnalyzeBlock(prepared);
            return;
        }

        prepared.ParameterTypes = [.. Enumerable.Range(0, planned.Statement.ParameterCount).Select(i => (i < planned.Declared.Length ? planned.Declared[i] : null) ?? SqlType.Text)];
        prepared.Columns = UtilityColumns(planned.Statement);
    }

    /// <inheritdoc/>
    public ValueTask<IPortal> BindAsync(string portalName, string statementName, IReadOnlyList<Datum> parameters, IReadOnlyList<short> resultFormats, CancellationToken cancel) =>
        Thread.CurrentThread.IsThreadPoolThread || IsBriefToBind(statementName)
            ? ValueTask.FromResult<IPortal>(BindNow(portalName, statementName, parameters, resultFormats))
            : BindLaterAsync(portalName, statementName, parameters, resultFormats);

    private async ValueTask<IPortal> BindLaterAsync(string portalName, string statementName, IReadOnlyList<Datum> parameters, IReadOnlyList<short> resultFormats)
    {
        await PoolThread.Reach;
        return BindNow(portalName, statementName, parameters, resultFormats);
    }

    /// <summary>The statement will hardly have to be planned anew, and would be planned quickly.</summary>
    private bool IsBriefToBind(string statementName) => running is null
        && statements.TryGet(statementName, out PreparedStatement? prepared)
        && (prepared.Planned.Plan is { } plan ? plan.IsBrief && ReferenceEquals(plan.Catalog, Catalog) : !IsData(prepared.Planned.Statement));

    private Portal BindNow(string portalName, string statementName, IReadOnlyList<Datum> parameters, IReadOnlyList<short> resultFormats)
    {
        work.Begin(null);
        try
        {
            Recognize();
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
        PreparedStatement prepared = FindStatement(statementName);
        CheckNotFailed(prepared.Planned.Statement);
        if (parameters.Count != prepared.ParameterTypes.Count)
        {
            throw new DbException(SqlStates.ProtocolViolation, $"bind message supplies {parameters.Count} parameters, but prepared statement \"{statementName}\" requires {prepared.ParameterTypes.Count}");
        }

        if (portalName.Length > 0 && portals.ContainsKey(portalName))
        {
            throw new DbException(SqlStates.DuplicateCursor, $"portal \"{portalName}\" already exists");
        }

        ClosePortal(portalName);
        var portal = new Portal(portalName, prepared, parameters as Datum[] ?? [.. parameters], formats) { Columns = Revalidate(prepared, formats), Stamp = transaction.Stamp };
        prepared.Runs++;
        portals[portalName] = portal;
        counts.Count(SqlEvent.PortalOpened);
        return portal;
    }

    /// <summary>N4: plans again after DDL; 0A000 when the columns are others now. Gives the columns of a result in these formats.</summary>
    private IReadOnlyList<ResultColumn>? Revalidate(PreparedStatement prepared, IReadOnlyList<short> formats)
    {
        if (!IsData(prepared.Planned.Statement))
        {
            return prepared.Columns;
        }

        CachedPlan plan = PlanOf(prepared.Planned);
        return ReferenceEquals(plan.Columns, prepared.Columns) || SameColumns(plan.Columns, prepared.Columns)
            ? prepared.Columns = plan.Columns
            : WidenedResult(prepared.Columns, plan.Columns, formats);
    }

    private static bool SameColumns(IReadOnlyList<ResultColumn>? left, IReadOnlyList<ResultColumn>? right)
    {
        if (left is null || right is null || left.Count != right.Count)
        {
            return left is null && right is null;
        }

        for (int i = 0; i < left.Count; i++)
        {
            if (left[i].Name != right[i].Name || left[i].Type.Oid != right[i].Type.Oid)
            {
                return false;
            }
        }

        return true;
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
            Recognize();
            if (own.State != PortalState.New || running is not null)
            {
                await Reach;
            }

            await ExecuteAsync(own, maxRows <= 0 ? int.MaxValue : maxRows, output).ConfigureAwait(false);
            TellClientNotices(output);
            await transaction.WaitShownAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            throw await AfterErrorAsync(error, own.Statement.Text).ConfigureAwait(false);
        }
        finally
        {
            work.End();
            clock.Pause();
        }
    }

    private async ValueTask ExecuteAsync(Portal portal, int maxRows, ISessionOutput output)
    {
        Statement statement = portal.Statement.Planned.Statement;
        if (statement is EmptyStatement)
        {
            output.EmptyQuery();
            return;
        }

        CheckNotFailed(statement);
        if (portal.State == PortalState.New)
        {
            if (statement is CopyStatement copy)
            {
                await Reach;
                portal.State = PortalState.Done;
                isAlone = false;
                string tag = await RunCopyAsync(copy, output).ConfigureAwait(false);
                TellClientNotices(output);
                output.CommandComplete(tag);
                return;
            }

            await StartPortalAsync(portal, output).ConfigureAwait(false);
        }
        else if (portal.State == PortalState.Done && portal.Columns is null)
        {
            throw new DbException(SqlStates.ObjectNotInPrerequisiteState, $"portal \"{portal.Name}\" cannot be run");
        }

        await GiveRowsAsync(portal, maxRows, output).ConfigureAwait(false);
    }

    private async ValueTask StartPortalAsync(Portal portal, ISessionOutput output)
    {
        PlannedStatement planned = portal.Statement.Planned;
        portal.State = PortalState.Running;
        if (planned.Statement is DeclareCursorStatement declare)
        {
            await Reach;
            isAlone = true;
            portal.Tag = await DeclareAsync(declare, portal.Statement.Text, [.. portal.Statement.ParameterTypes], portal.Parameters).ConfigureAwait(false);
            return;
        }

        if (!IsData(planned.Statement))
        {
            if (planned.Statement is not TransactionStatement)
            {
                await Reach;
            }

            isAlone = transaction.Storage is null && !transaction.InBlock;
            isLast = true;
            UtilityResult result = portal.Statement.Block is not null
                ? await RunBlockAsync(portal.Statement, portal.Parameters).ConfigureAwait(false)
                : planned.Arguments is not null ? await CallStoredAsync(planned, portal.Parameters, portal.Statement).ConfigureAwait(false)
                : await RunUtilityAsync(planned.Statement, portal.Statement.Text, portal.Parameters).ConfigureAwait(false);
            portal.Tag = result.Tag;
            portal.Kept = result.Columns is null ? null : result.Rows;
            return;
        }

        transaction.Ensure();
        ExecutionContext context = TakeContext();
        (CachedPlan plan, StatementOutcome outcome) = await StartAsync(planned, portal.Parameters, context).ConfigureAwait(false);
        CheckKinds(portal.Columns, plan.Columns, outcome);
        portal.Tag = plan.Tag;
        portal.Affected = outcome.AffectedRows;
        portal.Source = outcome.Rows;
        portal.Context = context;
        if (outcome.Rows is null)
        {
            transaction.EndStatement();
            Release(context);
            portal.Context = null;
        }
        else
        {
            running = portal;
        }
    }

    private async ValueTask GiveRowsAsync(Portal portal, int maxRows, ISessionOutput output)
    {
        await ReachRows;
        int sent = 0;
        if (portal.Kept is { } kept)
        {
            while (sent < maxRows && portal.At < kept.Count)
            {
                output.Row(kept[portal.At++]);
                sent++;
            }
        }
        else if (portal.Source is { } source)
        {
            while (sent < maxRows && source.MoveNext())
            {
                output.Row(source.Current);
                sent++;
                if (output.PendingBytes > FlushAt)
                {
                    await FlushAsync(output).ConfigureAwait(false);
                    await ReachRows;
                }
            }
        }

        // PostgreSQL suspends also when the limit is the exact number of rows that were left
        if (sent == maxRows && portal.State == PortalState.Running && portal.Columns is not null)
        {
            output.PortalSuspended();
            return;
        }

        bool isWrite = portal.Tag is "INSERT 0 " or "UPDATE " or "DELETE " or "MERGE ";
        string tag = portal.Tag.EndsWith(' ') ? Tag(portal.Tag, isWrite ? portal.Affected : sent) : portal.Tag;
        Finish(portal);
        TellClientNotices(output);
        output.CommandComplete(tag);
    }

    /// <summary>The portal has given its last row.</summary>
    private void Finish(Portal portal)
    {
        portal.State = PortalState.Done;
        if (ReferenceEquals(running, portal))
        {
            running = null;
            portal.Source?.Dispose();
            transaction.EndStatement();
            if (portal.Context is { } context)
            {
                Release(context);
            }
        }

        portal.Source = null;
        portal.Context = null;
    }

    /// <summary>N2: takes the rest of the running portal's rows into memory, so that another statement can begin.</summary>
    private void SettleRunning()
    {
        if (running is not { } portal)
        {
            return;
        }

        var rest = new List<Datum[]>();
        while (portal.Source!.MoveNext())
        {
            Datum[] row = portal.Source.Current.ToArray();
            memory.Charge(StatementMemory.SizeOf(row));
            rest.Add(row);
        }

        portal.Source.Dispose();
        portal.Source = null;
        portal.Kept = rest;
        portal.At = 0;
        running = null;
        transaction.EndStatement();
        portal.Context?.End();
        portal.Context = null;
    }

    private void Close(Portal portal)
    {
        if (ReferenceEquals(running, portal))
        {
            running = null;
            portal.Source?.Dispose();
            portal.Context?.End();
            transaction.EndStatement();
        }
    }

    private void CloseAllPortals(bool holdToo)
    {
        if (portals.Count == 0)
        {
            return;
        }

        foreach (Portal portal in portals.Values)
        {
            if (holdToo || !portal.IsHold || portal.Kept is null)
            {
                ClosePortal(portal.Name);
            }
        }
    }

    /// <summary>Cursors WITH HOLD outlive the transaction; their rows are in memory already.</summary>
    private void KeepHoldCursors()
    {
        foreach (Portal portal in portals.Values)
        {
            if (!portal.IsHold)
            {
                portal.State = PortalState.Done;
            }
        }
    }

    /// <inheritdoc/>
    public async ValueTask SyncAsync(ISessionOutput output, CancellationToken cancel)
    {
        try
        {
            if (!transaction.InBlock)
            {
                clock.Resume();
                if (transaction.HasBegun || settings.Mark > 0 || portals.Count > 0)
                {
                    await BeforeCommitAsync().ConfigureAwait(false);
                    await CommitAsync().ConfigureAwait(false);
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
            clock.End();
            TellClient(output);
        }
    }
}
