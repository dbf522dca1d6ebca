using System.Text.RegularExpressions;
using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// Runs Picodata's transactional block, DO $$ BEGIN ... END $$. Its statements run one after another in the current transaction.
/// An error undoes all of them. <see cref="BlockPlan"/> describes how they get parameters and variables.
/// </summary>
internal sealed partial class TransactionalBlocks(
    SqlEngine engine, SessionTransaction transaction, SessionSettings settings, EvaluationContext evaluation, PendingNotices notices,
    StatementFrame frame, StatementRights rights, StatementLimits limits, SpreadStatements spread, SessionPlans plans,
    StatementRunner runner, ExplainCommand explainer)
{
    /// <summary>Finds the parameters and the columns of a prepared block.</summary>
    public void Analyze(PreparedStatement prepared)
    {
        Statement statement = prepared.Planned.Statement;
        prepared.Block = new BlockPlan(statement, prepared.Planned.Declared, transaction.Catalog, evaluation);
        prepared.ParameterTypes = prepared.Block.ParameterTypes;
        prepared.Columns = statement is ExplainStatement ? ExplainCommand.ExplainColumns : prepared.Block.Columns;
    }

    /// <summary>Runs or explains a block of a simple query.</summary>
    public async ValueTask<UtilityResult> RunAsync(Statement statement)
    {
        Refusals.CheckNoParameters(statement);
        await spread.FixMomentAsync().ConfigureAwait(false);
        return await RunAsync(statement, new BlockPlan(statement, [], transaction.Catalog, evaluation), []).ConfigureAwait(false);
    }

    /// <summary>Runs or explains a prepared block; 0A000 when its columns are no longer those that the client was told.</summary>
    public async ValueTask<UtilityResult> RunAsync(PreparedStatement prepared, Datum[] parameters)
    {
        Statement statement = prepared.Planned.Statement;
        notices.TellUnused(statement);
        await spread.FixMomentAsync().ConfigureAwait(false);
        if (!ReferenceEquals(prepared.Block!.Catalog, transaction.Catalog))
        {
            var anew = new BlockPlan(statement, prepared.Planned.Declared, transaction.Catalog, evaluation);
            bool isSame = BlockPlan.Agree(anew.Columns, prepared.Block.Columns)
                && anew.ParameterTypes.SequenceEqual(prepared.ParameterTypes);
            prepared.Block = isSame ? anew : throw ResultColumn.TypeChanged();
        }

        return await RunAsync(statement, prepared.Block, parameters).ConfigureAwait(false);
    }

    private async ValueTask<UtilityResult> RunAsync(Statement statement, BlockPlan plan, Datum[] parameters)
    {
        var rows = new List<Datum[]>();
        if (statement is ExplainStatement explain)
        {
            evaluation.RequireHome();
            if (explain.Has("analyze") || explain.Facets.Any(facet => facet is { Name: "format", Value: not "text" }))
            {
                throw Refusals.Unsupported("EXPLAIN of a DO block with ANALYZE or FORMAT", "Explain its statements one by one.");
            }

            ExplainSteps(explain, plan.Steps, plan.NewValues(parameters), "", rows);
            return new UtilityResult("EXPLAIN", ExplainCommand.ExplainColumns, rows);
        }

        await RunStepsAsync(plan.Steps, plan.NewValues(parameters), rows, new StatementMemory(frame.Memory.Limit)).ConfigureAwait(false);
        return new UtilityResult(plan.Columns is null ? "DO" : $"SELECT {rows.Count}", plan.Columns, rows);
    }

    /// <param name="held">Counts the rows of all statements together.</param>
    private async ValueTask RunStepsAsync(IReadOnlyList<BlockStep> steps, Datum[] values, List<Datum[]> returned, StatementMemory held)
    {
        StackGuard.Check();
        foreach (BlockStep step in steps)
        {
            if (!evaluation.FindFeature<RoutineCalls>()!.MayUseAgain(step.Planned.Plan))
            {
                step.Planned.Plan = null;
            }

            UtilityResult result = step.Error is null
                ? await runner.CollectAsync(step.Planned, values).ConfigureAwait(false)
                : throw step.Error;
            if (step.Source is BlockLet or BlockReturn && !BlockPlan.Agree(result.Columns, step.Columns))
            {
                throw new DbException(
                    SqlStates.SerializationFailure, "a table was altered while the block was running", hint: "Run it again.");
            }

            held.Charge(result.Rows.Sum(row => StatementMemory.SizeOf(row)));
            switch (step.Source)
            {
                case BlockLet let when result.Rows.Count > 1:
                    throw new DbException(
                        SqlStates.CardinalityViolation, "query of LET returned more than one row", position: let.Position);
                case BlockLet let:
                    values[^let.Number] = result.Rows.Count == 0 ? Datum.Null : result.Rows[0][0];
                    break;
                case BlockReturn:
                    returned.AddRange(result.Rows);
                    break;
                case BlockIf:
                    await RunStepsAsync(
                        result.Rows is [[{ IsNull: false }]] ? step.Then : step.Else, values, returned, held).ConfigureAwait(false);
                    break;
                case BlockRaise raise:
                    Raise(raise, result);
                    break;
            }
        }
    }

    private void Raise(BlockRaise raise, UtilityResult arguments)
    {
        Datum[] row = arguments.Rows is [var only]
            ? only
            : throw new DbException(SqlStates.CardinalityViolation, "an argument of RAISE must be one value");
        var texts = new Queue<string>(row.Zip(
            arguments.Columns!, (value, column) => value.IsNull ? "<NULL>" : TypeCodec.For(column.Type).ToText(value, settings.Types)));
        string message = RaisePlaces()
            .Replace(raise.Message, place => place.Length == 1 && texts.TryDequeue(out string? text) ? text : "%");
        if (raise.Level == "exception")
        {
            throw new DbException(SqlStates.RaiseException, message);
        }

        NoticeSeverity severity = Enum.Parse<NoticeSeverity>(raise.Level, ignoreCase: true);
        notices.Add(severity, severity == NoticeSeverity.Warning ? SqlStates.Warning : SqlStates.SuccessfulCompletion, message);
    }

    /// <summary>Explains each statement under a heading with its number: <c>2.1</c> is the first one inside of the second.</summary>
    private void ExplainSteps(ExplainStatement explain, IEnumerable<BlockStep> steps, Datum[] values, string outer, List<Datum[]> lines)
    {
        StackGuard.Check();
        foreach ((int index, BlockStep step) in steps.Index().Where(numbered => numbered.Item.Source is not BlockRaise))
        {
            CachedPlan plan = plans.PlanOf(step.Planned);
            rights.Check(plan);
            var explained = new ExplainSettings(limits.LimitOf(StatementOptions.OpcodeMax, explain, values).Max,
                limits.MotionLimitOf(explain, values).Max, step.Source.Text)
            {
                Local = engine.Options.Shards is { } shards ? explainer.LocalOf(shards, values) : null,
            };
            string kind =
                step.Source switch { BlockLet let => $"LET {let.Name}", BlockReturn => "RETURN QUERY", BlockIf => "IF", _ => "DML" };
            lines.Add([Datum.Text($"statement {outer}{index + 1} ({kind}):")]);
            lines.AddRange(
                ExplainText.Lines(explain, plan.Bound, plan.Plan.Root, null, explained).Select(line => new[] { Datum.Text(line) }));
            ExplainSteps(explain, step.Then.Concat(step.Else), values, $"{outer}{index + 1}.", lines);
        }
    }

    [GeneratedRegex("%%?")]
    private static partial Regex RaisePlaces();
}
