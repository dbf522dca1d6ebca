using System.Buffers;
using System.Globalization;
using System.Text;
using Picodata.Core;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>COPY: between the client's stream and INSERT plans or queries.</summary>
public sealed partial class SqlSession
{
    private async ValueTask<string> RunCopyAsync(CopyStatement copy, ISessionOutput output)
    {
        TellUnused(copy);
        if (copy.FileName is not null)
        {
            throw new DbException(SqlStates.InsufficientPrivilege, "COPY to or from files of the server is not allowed", hint: "Anyone can COPY to stdout or from stdin. psql's \\copy command also works for anyone.", position: copy.Position);
        }

        if (copy.Query is { } query && !IsData(query))
        {
            throw Unsupported("COPY (SELECT INTO)", null);
        }

        CheckNoParameters(copy);
        CopySettings form = CopySettings.Of(copy);
        return copy.IsFrom
            ? await CopyInAsync(copy, form, output).ConfigureAwait(false)
            : await CopyOutAsync(copy, form, output).ConfigureAwait(false);
    }

    // ---- out

    private async ValueTask<string> CopyOutAsync(CopyStatement copy, CopySettings form, ISessionOutput output)
    {
        Statement source = copy.Query ?? new QueryStatement(new Query(null, new SelectBody([.. CopyItems(copy)], [new NamedSource(copy.Table!) { Position = copy.Table!.Position }], null), [], null, null, []));
        transaction.Ensure();
        ExecutionContext context = TakeContext();
        (CachedPlan plan, StatementOutcome outcome) = await StartAsync(new PlannedStatement(source, [], null), [], context).ConfigureAwait(false);
        await ReachRows;
        IReadOnlyList<ResultColumn> columns = plan.Columns ?? throw new DbException(SqlStates.FeatureNotSupported, "COPY query must have a RETURNING clause", position: copy.Position);
        bool isBinary = form.Options.Form == CopyForm.Binary;
        TypeCodec[] codecs = [.. columns.Select(column => TypeCodec.For(column.Type))];
        var writer = new CopyWriter(form.Options);
        var value = new ArrayBufferWriter<byte>(256);
        ClientEncoding encoding = isBinary ? ClientEncoding.Utf8 : form.Encoding ?? settings.Types.Encoding;
        writer.Begin([.. columns.Select(column => column.Name)]);
        output.CopyOut(isBinary, columns.Count);
        if (!isBinary && writer.Bytes.Length > 0)
        {
            // clients take each message for one line
            output.CopyData(encoding.FromUtf8(writer.Bytes));
            writer.Clear();
        }

        long count = 0;
        using (RowSource? rows = outcome.Rows)
        {
            while (rows?.MoveNext() == true)
            {
                WriteRow(writer, rows.Current, codecs, isBinary, value);
                output.CopyData(encoding.FromUtf8(writer.Bytes));
                writer.Clear();
                count++;
                if (output.PendingBytes > FlushAt)
                {
                    await FlushAsync(output).ConfigureAwait(false);
                    await ReachRows;
                }
            }
        }

        writer.End();
        if (writer.Bytes.Length > 0)
        {
            output.CopyData(encoding.FromUtf8(writer.Bytes));
        }

        transaction.EndStatement();
        Release(context);
        output.CopyDone();
        return "COPY " + count.ToString(CultureInfo.InvariantCulture);
    }

    private IEnumerable<SelectItem> CopyItems(CopyStatement copy) => copy.Columns.Count == 0
        ? Catalog.Catalog.GetRelation(copy.Table!.Schema, copy.Table.Name, copy.Table.Position).Columns
            .Where(column => column is { IsHidden: false, GeneratedText: null }).Select(column => new SelectItem(new ColumnExpr([column.Name]), null))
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

    // ---- in

    private async ValueTask<string> CopyInAsync(CopyStatement copy, CopySettings form, ISessionOutput output)
    {
        StackGuard.Check();
        TableDef table = CopyTarget(copy);
        int[] ordinals = CopyColumns(copy, table);
        var insert = new InsertStatement(copy.Table!, null, [.. ordinals.Select(ordinal => new Identifier(table.Columns[ordinal].Name, 0))],
            new Query(null, new ValuesBody([[.. ordinals.Select((_, i) => new ParameterExpr(i + 1))]]), [], null, null, []))
        {
            ParameterCount = ordinals.Length,
            OverridingSystem = true,
        };
        SqlType[] types = [.. ordinals.Select(ordinal => NarrowIntegers.Wide(table.Columns[ordinal].Type))];
        CachedPlan plan = MakePlan(insert, types, Catalog);
        CheckAccess(plan);
        if (await LockForCopyAsync(plan).ConfigureAwait(false) is { } change)
        {
            await work.WaitLockAsync(change).ConfigureAwait(false);
            return await CopyInAsync(copy, form, output).ConfigureAwait(false);
        }

        AuditWrite(plan.Catalog);
        var run = new CopyRun(this, copy, form, table, ordinals, plan)
        {
            Filter = copy.Where is null ? null : new CopyFilter(copy.Where, (BoundInsert)plan.Bound, plan.Catalog.Catalog, evaluation),
        };
        // the client is about to be asked for data, and sees what was written before
        await transaction.WaitShownAsync(CancellationToken.None).ConfigureAwait(false);
        output.CopyIn(form.Options.Form == CopyForm.Binary, ordinals.Length);
        string tag = await run.RunAsync(output).ConfigureAwait(false);
        await CheckNewRowsAsync().ConfigureAwait(false);
        await KeepKeysAsync(run.KeyChanges?.Batches ?? []).ConfigureAwait(false);
        if (run.Triggers is { } triggers)
        {
            await FireAfterAsync(triggers).ConfigureAwait(false);
        }

        return tag;
    }

    /// <summary>The table must keep its constraints while the client sends rows. Not null: the plan is to be made anew behind that.</summary>
    private async ValueTask<Task?> LockForCopyAsync(CachedPlan plan)
    {
        Storage.Transaction current = BeginStatement();
        await FixMomentAsync().ConfigureAwait(false);
        Task? change = LockTables(current, plan);
        transaction.EndStatement();
        return change;
    }

    private TableDef CopyTarget(CopyStatement copy)
    {
        return Catalog.Catalog.Reached(Catalog.Catalog.GetRelation(copy.Table!.Schema, copy.Table.Name, copy.Table.Position)) as TableDef
            ?? throw new DbException(SqlStates.WrongObjectType, $"cannot copy to \"{copy.Table.Name}\": it is not a table", position: copy.Table.Position);
    }

    private static int[] CopyColumns(CopyStatement copy, TableDef table)
    {
        if (copy.Columns.Count == 0)
        {
            return [.. Enumerable.Range(0, table.Columns.Count).Select(table.OrdinalAt).Where(i => table.Columns[i] is { IsHidden: false, GeneratedText: null })];
        }

        var ordinals = new List<int>();
        foreach (Identifier column in copy.Columns)
        {
            int ordinal = table.FindColumn(column.Name);
            if (ordinal < 0)
            {
                throw new DbException(SqlStates.UndefinedColumn, $"column \"{column.Name}\" of relation \"{table.Name}\" does not exist", position: column.Position);
            }

            if (ordinals.Contains(ordinal))
            {
                throw new DbException(SqlStates.DuplicateColumn, $"column \"{column.Name}\" specified more than once", position: column.Position);
            }

            ordinals.Add(ordinal);
        }

        return [.. ordinals];
    }

    /// <summary>One COPY FROM STDIN: pieces of data in, rows into the table.</summary>
    private sealed class CopyRun(SqlSession session, CopyStatement copy, CopySettings form, TableDef table, int[] ordinals, CachedPlan plan)
    {
        private const int RowsBetweenRests = 1024;

        private readonly CopyReader reader = CopyReader.For(form.OptionsFor(table, ordinals));
        private readonly CopyRow row = new();
        private readonly Datum[] values = new Datum[ordinals.Length];
        private readonly TypeCodec[] codecs = [.. ordinals.Select(ordinal => TypeCodec.For(NarrowIntegers.Wide(table.Columns[ordinal].Type)))];
        private readonly List<long> lines = [];
        private BulkInsert? bulk;
        private ExecutionContext? ofBatch;
        private bool headerIsChecked;
        private long count;

        public CopyFilter? Filter { get; init; }

        /// <summary>Of all batches: a parent may come behind its child.</summary>
        public KeyChanges? KeyChanges => ofBatch?.KeyChanges;

        /// <summary>Of all batches, which are one statement for triggers.</summary>
        public PendingTriggers? Triggers { get; } = table.Triggers.Count == 0 ? null : new PendingTriggers(session.evaluation, session.memory);

        private CopyDecoder Decoder => field ??= new CopyDecoder(form.Encoding ?? session.settings.Types.Encoding, reader);

        public async ValueTask<string> RunAsync(ISessionOutput output)
        {
            while (true)
            {
                ReadOnlyMemory<byte> piece = await output.ReadCopyDataAsync(session.work.Token).ConfigureAwait(false);
                await session.Reach;
                if (piece.IsEmpty)
                {
                    break;
                }

                if (!reader.IsFinished)
                {
                    Append(piece.Span);
                    await InsertRowsAsync().ConfigureAwait(false);
                }
            }

            if (!reader.IsFinished)
            {
                Append([]);
                reader.Complete();
                await InsertRowsAsync().ConfigureAwait(false);
            }

            // data without rows may still have a header
            CheckHeader();
            if (ofBatch is null && Triggers is not null)
            {
                await BeginBatchAsync().ConfigureAwait(false);
            }


            await EndBatchAsync().ConfigureAwait(false);
            return "COPY " + (count - (Triggers?.Skipped ?? 0)).ToString(CultureInfo.InvariantCulture);
        }

        private void Append(ReadOnlySpan<byte> piece)
        {
            if (form.Options.Form == CopyForm.Binary)
            {
                reader.Append(piece);
                return;
            }

            try
            {
                Decoder.Append(piece);
            }
            catch (DbException error)
            {
                throw At(error, $"COPY {table.Name}, line {Math.Max(Decoder.LineNumber, reader.LineNumber + 1)}");
            }
        }

        private void CheckHeader()
        {
            if (headerIsChecked || form.Options.Header != CopyHeader.Match || reader is not CopyLineReader { HeaderRow: { } header })
            {
                return;
            }

            headerIsChecked = true;
            if (header.Count != ordinals.Length)
            {
                throw new DbException(SqlStates.BadCopyFileFormat, $"wrong number of fields in header line: got {header.Count}, expected {ordinals.Length}");
            }

            for (int i = 0; i < ordinals.Length; i++)
            {
                if (Encoding.UTF8.GetString(header[i]) != table.Columns[ordinals[i]].Name)
                {
                    throw new DbException(SqlStates.BadCopyFileFormat, $"column name mismatch in header line field {i + 1}: got \"{Excerpt(header[i])}\", expected \"{table.Columns[ordinals[i]].Name}\"");
                }
            }
        }

        private async ValueTask InsertRowsAsync()
        {
            try
            {
                await InsertReadRowsAsync().ConfigureAwait(false);
            }
            catch (DbException) when (lines.Count > 0)
            {
                // rows before the wrong one may be on their way still, and be wrong too
                await CompleteAsync(bulk!).ConfigureAwait(false);
                throw;
            }
        }

        private async ValueTask InsertReadRowsAsync()
        {
            while (TryReadRow())
            {
                CheckHeader();
                Decode();
                if (bulk is null)
                {
                    await BeginBatchAsync().ConfigureAwait(false);
                }

                await session.ReachRows;
                if (Filter?.Keeps(values, session.transaction.Storage!) == false)
                {
                    continue;
                }

                if (session.transaction.WaitsForOwners)
                {
                    lines.Add(reader.LineNumber);
                }

                while (Add(bulk!) is { } wait)
                {
                    // the rows of this batch before this one stay: the lock is waited for inside of the statement
                    await session.work.WaitLockAsync(wait).ConfigureAwait(false);
                    await session.ReachRows;
                }

                count++;
                if (count % RowsBetweenRests == 0)
                {
                    await EndBatchAsync().ConfigureAwait(false);
                }
            }
        }

        private async ValueTask BeginBatchAsync()
        {
            Storage.Transaction current = session.BeginStatement();
            var context = new ExecutionContext(current, session.evaluation, session.memory) { Virtual = session.VirtualContext(plan.Catalog, current) };
            if (session.engine.Options.Shards is not null)
            {
                await session.FixMomentAsync().ConfigureAwait(false);
                while ((LockRelations(current, plan) ?? await session.BeginSpreadAsync(context, plan, []).ConfigureAwait(false)) is { } wait)
                {
                    session.transaction.RollbackStatement();
                    await session.work.WaitLockAsync(wait).ConfigureAwait(false);
                    session.BeginStatement();
                }
            }

            session.PrepareCalls(plan, context);
            await session.ReachRows;
            bulk = new BulkInsert(plan.Plan, context, Triggers);
            (context.KeyChanges, ofBatch) = (KeyChanges, context);
            context.Memory.Charge((KeyChanges?.Bytes ?? 0) + (Triggers?.Bytes ?? 0));
        }

        private Task? Add(BulkInsert batch)
        {
            try
            {
                return batch.Add(values);
            }
            catch (DbException error)
            {
                throw At(error, batch);
            }
        }

        private Task? Complete(BulkInsert batch)
        {
            try
            {
                return batch.Complete();
            }
            catch (DbException error)
            {
                throw At(error, batch);
            }
        }

        /// <summary>Rows that go elsewhere do so later than they were read.</summary>
        private DbException At(DbException error, BulkInsert batch) =>
            At(error, $"COPY {table.Name}, line {(batch.FailedAt < lines.Count ? lines[batch.FailedAt] : reader.LineNumber)}");

        private async ValueTask EndBatchAsync()
        {
            if (bulk is { } batch)
            {
                await CompleteAsync(batch).ConfigureAwait(false);
                lines.Clear();
                bulk = null;
                session.transaction.EndStatement();
            }
        }

        private async ValueTask CompleteAsync(BulkInsert batch)
        {
            await session.ReachRows;
            while (Complete(batch) is { } wait)
            {
                await session.work.WaitLockAsync(wait).ConfigureAwait(false);
                await session.ReachRows;
            }
        }

        private bool TryReadRow()
        {
            try
            {
                return reader.TryReadRow(row);
            }
            catch (DbException error)
            {
                throw At(error, WhereInLine(), error.SqlState == SqlStates.CharacterNotInRepertoire ? CopyAdvice.ForEncoding : null);
            }
        }

        private void Decode()
        {
            if (row.Count != ordinals.Length && form.Options.Form == CopyForm.Binary)
            {
                throw BadLine($"row field count is {row.Count}, expected {ordinals.Length}");
            }

            if (row.Count > ordinals.Length)
            {
                throw BadLine("extra data after last expected column");
            }

            for (int i = 0; i < row.Count; i++)
            {
                values[i] = row.IsNull(i) ? Datum.Null : Decode(i);
            }

            if (row.Count < ordinals.Length)
            {
                throw BadLine($"missing data for column \"{table.Columns[ordinals[row.Count]].Name}\"");
            }
        }

        private DbException BadLine(string message) => At(new DbException(SqlStates.BadCopyFileFormat, message), WhereInLine(), LineAdvice());

        private string WhereInLine() => $"COPY {table.Name}, line {reader.LineNumber}{(reader is CopyLineReader text ? $": \"{Excerpt(text.Line)}\"" : "")}";

        private string? LineAdvice() => row.Count != ordinals.Length && reader is CopyLineReader text
            ? CopyAdvice.ForLine(Encoding.UTF8.GetString(text.Line), row.Count, ordinals.Length, form.Options)
            : null;

        private static string Excerpt(ReadOnlySpan<byte> utf8)
        {
            string text = Encoding.UTF8.GetString(utf8[..Math.Min(utf8.Length, 1024)]);
            return TextPosition.Excerpt(text, 0, text.Length);
        }

        private Datum Decode(int field)
        {
            try
            {
                return form.Options.Form == CopyForm.Binary
                    ? codecs[field].ParseBinary(row[field], session.settings.Types)
                    : codecs[field].ParseText(row[field], session.settings.Types);
            }
            catch (DbException error)
            {
                string where = $"COPY {table.Name}, line {reader.LineNumber}, column {table.Columns[ordinals[field]].Name}";
                if (form.Options.Form == CopyForm.Binary)
                {
                    throw At(error, where);
                }

                string text = Excerpt(row[field]);
                throw At(error, $"{where}: \"{text}\"", LineAdvice() ?? CopyAdvice.ForField(text, table.Columns[ordinals[field]], error, form.Options));
            }
        }

        private DbException At(DbException error, string where, string? hint = null) => new(error.SqlState, error.Message, error.Detail, error.Hint ?? hint, 0, error)
        {
            Where = error.Where ?? where,
            SchemaName = error.SchemaName,
            TableName = error.TableName ?? copy.Table!.Name,
            ColumnName = error.ColumnName,
            ConstraintName = error.ConstraintName,
            DataTypeName = error.DataTypeName,
        };
    }
}
