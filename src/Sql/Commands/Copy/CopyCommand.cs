using System.Buffers;
using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>Runs COPY between the client's stream and a table or a query.</summary>
internal sealed class CopyCommand(
    ICommandTransaction transaction, SessionSettings settings, EvaluationContext evaluation, PendingNotices notices,
    IStatementRights rights, IStatementPlans plans, IStatementRunner runner, IWriteChecks checks)
{
    /// <summary>The statement whose rows a COPY TO sends, or the one that a COPY FROM runs for each row.</summary>
    public static PlannedStatement StatementOf(CopyStatement copy, CatalogSnapshot catalog) =>
        copy.IsFrom && CopyTarget(copy, catalog) is var table
            ? InsertOf(copy, table, CopyColumns(copy, table))
            : new(copy.Query ?? QueryOfTable(copy, catalog), [], null);

    public async ValueTask<string> RunAsync(CopyStatement copy, ICommandOutput output)
    {
        notices.TellUnused(copy);
        if (copy.FileName is not null)
        {
            throw new DbException(
                SqlStates.InsufficientPrivilege, "COPY to or from files of the server is not allowed",
                hint: "Anyone can COPY to stdout or from stdin. psql's \\copy command also works for anyone.", position: copy.Position);
        }

        if (copy.Query is { } query && !StatementKinds.IsData(query))
        {
            throw Refusals.Unsupported("COPY (SELECT INTO)", null);
        }

        Refusals.CheckNoParameters(copy);
        CopySettings form = CopySettings.Of(copy);
        return copy.IsFrom
            ? await CopyInAsync(copy, form, output).ConfigureAwait(false)
            : await CopyOutAsync(copy, form, output).ConfigureAwait(false);
    }

    private async ValueTask<string> CopyOutAsync(CopyStatement copy, CopySettings form, ICommandOutput output)
    {
        using IOpenStatement open = await runner.OpenAsync(StatementOf(copy, transaction.Catalog.Catalog), []);
        IReadOnlyList<ResultColumn> columns = open.Plan.Columns
            ?? throw new DbException(SqlStates.FeatureNotSupported, "COPY query must have a RETURNING clause", position: copy.Position);
        bool isBinary = form.Options.Form == CopyForm.Binary;
        TypeCodec[] codecs = [.. columns.Select(column => TypeCodec.For(column.Type))];
        var writer = new CopyWriter(form.Options);
        var value = new ArrayBufferWriter<byte>(256);
        ClientEncoding encoding = isBinary ? ClientEncoding.Utf8 : form.Encoding ?? settings.Types.Encoding;
        writer.Begin([.. columns.Select(column => column.Name)]);
        output.CopyOut(isBinary, columns.Count);
        if (!isBinary && writer.Bytes.Length > 0)
        {
            // Clients treat each message as one line.
            output.CopyData(encoding.FromUtf8(writer.Bytes));
            writer.Clear();
        }

        long count = 0;
        RowSource? rows = open.Rows;
        while (rows?.MoveNext() == true)
        {
            WriteRow(writer, rows.Current, codecs, isBinary, value);
            output.CopyData(encoding.FromUtf8(writer.Bytes));
            writer.Clear();
            count++;
            if (output.PendingBytes > ICommandOutput.FlushAt)
            {
                await runner.FlushAsync(output);
            }
        }

        writer.End();
        if (writer.Bytes.Length > 0)
        {
            output.CopyData(encoding.FromUtf8(writer.Bytes));
        }

        open.Complete();
        output.CopyDone();
        return "COPY " + count.ToString(CultureInfo.InvariantCulture);
    }

    private static QueryStatement QueryOfTable(CopyStatement copy, CatalogSnapshot catalog)
    {
        var body = new SelectBody([.. CopyItems(copy, catalog)], [new NamedSource(copy.Table!) { Position = copy.Table!.Position }], null);
        return new QueryStatement(new Query(null, body, [], null, null, []));
    }

    private static IEnumerable<SelectItem> CopyItems(CopyStatement copy, CatalogSnapshot catalog) => copy.Columns.Count == 0
        ? catalog.GetRelation(copy.Table!.Schema, copy.Table.Name, copy.Table.Position).Columns
            .Where(column => column is { IsHidden: false, GeneratedText: null })
            .Select(column => new SelectItem(new ColumnExpr([column.Name]), null))
        : copy.Columns.Select(column => new SelectItem(new ColumnExpr([column.Name]) { Position = column.Position }, null));

    private void WriteRow(CopyWriter writer, ReadOnlySpan<Datum> row, TypeCodec[] codecs, bool isBinary, ArrayBufferWriter<byte> value)
    {
        writer.BeginRow();
        for (int i = 0; i < row.Length; i++)
        {
            if (row[i].IsNull)
            {
                writer.Null();
                continue;
            }

            value.ResetWrittenCount();
            if (isBinary)
            {
                codecs[i].WriteBinary(row[i], value, settings.Types);
            }
            else
            {
                codecs[i].WriteText(row[i], value, settings.Types);
            }

            writer.Field(value.WrittenSpan);
        }

        writer.EndRow();
    }

    private async ValueTask<string> CopyInAsync(CopyStatement copy, CopySettings form, ICommandOutput output)
    {
        StackGuard.Check();
        TableDef table = CopyTarget(copy, transaction.Catalog.Catalog);
        int[] ordinals = CopyColumns(copy, table);
        PlannedStatement insert = InsertOf(copy, table, ordinals);
        CachedPlan plan = plans.MakePlan(insert.Statement, insert.Declared, transaction.Catalog);
        rights.Check(plan);
        if (!await runner.TryLockForBatchesAsync(plan).ConfigureAwait(false))
        {
            return await CopyInAsync(copy, form, output).ConfigureAwait(false);
        }

        rights.AuditWrite();
        CopyInput NewInput() => new(copy, form, table, ordinals, settings.Types);
        var run = new CopyRun(runner, transaction, NewInput(), plan)
        {
            Counter = copy.Where is null && evaluation.Sequences is { WantsRowCount: true } sequences ? (NewInput(), sequences) : null,
            Filter = copy.Where is null ? null : new CopyFilter(copy.Where, (BoundInsert)plan.Bound, plan.Catalog.Catalog, evaluation),
            Triggers = table.Triggers.Count == 0 ? null : new PendingTriggers(evaluation, runner.Memory),
        };
        // The request for data also shows the client all earlier output.
        await transaction.WaitShownAsync(CancellationToken.None).ConfigureAwait(false);
        output.CopyIn(form.Options.Form == CopyForm.Binary, ordinals.Length);
        string tag = await run.RunAsync(output).ConfigureAwait(false);
        await checks.CheckBatchesAsync(run.KeyChanges?.Batches ?? []).ConfigureAwait(false);
        if (run.Triggers is { } triggers)
        {
            await checks.FireAfterAsync(triggers).ConfigureAwait(false);
        }

        return tag;
    }

    private static PlannedStatement InsertOf(CopyStatement copy, TableDef table, int[] ordinals) => new(
        new InsertStatement(copy.Table!, null, [.. ordinals.Select(ordinal => new Identifier(table.Columns[ordinal].Name, 0))],
            new Query(null, new ValuesBody([[.. ordinals.Select((_, i) => new ParameterExpr(i + 1))]]), [], null, null, []))
        {
            ParameterCount = ordinals.Length,
            OverridingSystem = true,
        },
        [.. ordinals.Select(ordinal => NarrowIntegers.Wide(table.Columns[ordinal].Type))], null);

    private static TableDef CopyTarget(CopyStatement copy, CatalogSnapshot catalog) =>
        catalog.Reached(catalog.GetRelation(copy.Table!.Schema, copy.Table.Name, copy.Table.Position)) as TableDef
            ?? throw new DbException(
                SqlStates.WrongObjectType, $"cannot copy to \"{copy.Table.Name}\": it is not a table", position: copy.Table.Position);

    private static int[] CopyColumns(CopyStatement copy, TableDef table)
    {
        if (copy.Columns.Count == 0)
        {
            return [.. Enumerable.Range(0, table.Columns.Count).Where(i => table.Columns[i] is { IsHidden: false, GeneratedText: null })];
        }

        var ordinals = new List<int>();
        foreach (Identifier column in copy.Columns)
        {
            int ordinal = table.FindColumn(column.Name);
            if (ordinal < 0)
            {
                throw new DbException(
                    SqlStates.UndefinedColumn, $"column \"{column.Name}\" of relation \"{table.Name}\" does not exist",
                    position: column.Position);
            }

            if (ordinals.Contains(ordinal))
            {
                throw new DbException(
                    SqlStates.DuplicateColumn, $"column \"{column.Name}\" specified more than once", position: column.Position);
            }

            ordinals.Add(ordinal);
        }

        return [.. ordinals];
    }
}
