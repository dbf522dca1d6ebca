using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>The simple protocol: one string, which is one implicit transaction unless it has transaction commands.</summary>
public sealed partial class SqlSession
{
    /// <inheritdoc/>
    public async ValueTask SimpleQueryAsync(string sql, ISessionOutput output, CancellationToken cancel)
    {
        clock.Begin();
        work.Begin(sql);
        try
        {
            login.Recognize();
            await runner.EnterAsync(sql);
            sql = plans.InStandardForm(sql);
            prepared.Remove("");
            portals.Close("");
            if (transaction.IsFailed || !await TryRunNormalizedAsync(sql, output).ConfigureAwait(false))
            {
                await RunScriptAsync(sql, output).ConfigureAwait(false);
            }

            await control.EndImplicitAsync().ConfigureAwait(false);
            await transaction.WaitDurableLastAsync().ConfigureAwait(false);
        }
        catch (Exception error)
        {
            throw await AfterErrorAsync(error, sql).ConfigureAwait(false);
        }
        finally
        {
            work.End();
            clock.End();
            TellClient(output);
        }
    }

    /// <summary>
    /// Runs a statement with the plan of an earlier one that differs only in its literals. False when the text must be parsed; nothing
    /// was done then.
    /// </summary>
    private async ValueTask<bool> TryRunNormalizedAsync(string sql, ISessionOutput output)
    {
        if (transaction.HasDdl || !plans.TryNormalize(sql))
        {
            return false;
        }

        PlannedStatement? planned = plans.KeptPlan();
        if (planned is null)
        {
            planned = await runner.ComputeAsync(plans.NormalizedPlan);
        }
        else
        {
            plans.CountFound();
        }

        if (planned is null || planned.Plan!.WantsConstants || !plans.TryTakeLiterals(planned.Plan, out Datum[] parameters))
        {
            return false;
        }

        string tag = await runner.RunAsync(planned, parameters, output).ConfigureAwait(false);
        await control.EndImplicitAsync().ConfigureAwait(false);
        clock.Complete(planned.Plan.Plan.Name ??= StatementName.OfText(sql, 0, 0), tag);
        notices.SendTo(output);
        output.CommandComplete(tag);
        return true;
    }

    private async ValueTask RunScriptAsync(string sql, ISessionOutput output)
    {
        work.IsParsing = true;
        IReadOnlyList<Statement> script = SqlParser.ParseScript(sql);
        work.IsParsing = false;
        for (int i = 0; i < script.Count; i++)
        {
            Statement statement = script[i];
            if (statement is EmptyStatement)
            {
                output.EmptyQuery();
                return;
            }

            if (i > 0)
            {
                work.RestartLimit();
            }

            control.CheckNotFailed(statement);
            transaction.IsAlone = script.Count == 1;
            control.IsLast = i == script.Count - 1;
            string tag = await RunStatementAsync(statement, sql, output).ConfigureAwait(false);
            work.EndStatement();
            if (control.IsLast)
            {
                await control.EndImplicitAsync().ConfigureAwait(false);
            }

            clock.Complete(StatementName.Of(statement, sql, i == 0 ? 0 : statement.Position - 1, tag), tag);
            notices.SendTo(output);
            output.CommandComplete(tag);
        }
    }

    private async ValueTask<string> RunStatementAsync(Statement statement, string sql, ISessionOutput output)
    {
        if (StatementKinds.IsData(statement))
        {
            Refusals.CheckNoParameters(statement);
            notices.TellUnused(statement);
            return await runner.RunAsync(new PlannedStatement(statement, [], null), [], output).ConfigureAwait(false);
        }

        if (statement is CopyStatement copy)
        {
            return await (await CommandsFor(copy)).Copy.RunAsync(copy, output).ConfigureAwait(false);
        }

        UtilityResult result = statement is RestoreStatement restore
            ? await (await CommandsFor(restore)).Backups.Restore.RunAsync(restore, output).ConfigureAwait(false)
            : await RunUtilityAsync(statement, sql, []).ConfigureAwait(false);
        if (result.Columns is not null)
        {
            await runner.SendRowsAsync(result, output).ConfigureAwait(false);
        }

        return result.Tag;
    }
}
