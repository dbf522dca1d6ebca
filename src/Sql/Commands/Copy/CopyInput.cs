using System.Text;
using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>Turns the bytes of one COPY FROM STDIN into rows of values, and says in each error where the input is wrong.</summary>
internal sealed class CopyInput(CopyStatement copy, CopySettings form, TableDef table, int[] ordinals, TypeContext types)
{
    private readonly CopyReader reader = CopyReader.For(form.OptionsFor(table, ordinals));
    private readonly CopyRow row = new();

    private readonly TypeCodec[] codecs = [.. ordinals.Select(ordinal => TypeCodec.For(NarrowIntegers.Wide(table.Columns[ordinal].Type)))];

    private bool headerIsChecked;

    /// <summary>The row that was read last. The next row overwrites the array.</summary>
    public Datum[] Values { get; } = new Datum[ordinals.Length];

    /// <summary>True after the end-of-data marker.</summary>
    public bool IsFinished => reader.IsFinished;

    public long LineNumber => reader.LineNumber;

    private CopyDecoder Decoder => field ??= new CopyDecoder(form.Encoding ?? types.Encoding, reader);

    public void Append(ReadOnlySpan<byte> piece)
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

    /// <summary>Notes that the client has sent all data.</summary>
    public void Complete()
    {
        Append([]);
        reader.Complete();
    }

    /// <summary>Reads the next row into <see cref="Values"/>. False when no complete row is left.</summary>
    public bool MoveNext()
    {
        if (!TryReadRow())
        {
            return false;
        }

        CheckHeader();
        Decode();
        return true;
    }

    /// <summary>Reads all data, and returns the number of rows before its end or its first malformed line.</summary>
    public int CountRows(IEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        int count = 0;
        try
        {
            foreach (ReadOnlyMemory<byte> piece in pieces.TakeWhile(_ => !IsFinished))
            {
                Append(piece.Span);
                CountArrived();
            }

            if (!IsFinished)
            {
                Complete();
                CountArrived();
            }
        }
        catch (DbException)
        {
            // The COPY raises the error when it reaches that line.
        }

        return count;

        void CountArrived()
        {
            while (reader.TryReadRow(row))
            {
                count++;
            }
        }
    }

    public void CheckHeader()
    {
        if (headerIsChecked || form.Options.Header != CopyHeader.Match || reader is not CopyLineReader { HeaderRow: { } header })
        {
            return;
        }

        headerIsChecked = true;
        if (header.Count != ordinals.Length)
        {
            throw new DbException(
                SqlStates.BadCopyFileFormat, $"wrong number of fields in header line: got {header.Count}, expected {ordinals.Length}");
        }

        for (int i = 0; i < ordinals.Length; i++)
        {
            if (Encoding.UTF8.GetString(header[i]) != table.Columns[ordinals[i]].Name)
            {
                throw new DbException(
                    SqlStates.BadCopyFileFormat,
                    $"column name mismatch in header line field {i + 1}: got \"{Excerpt(header[i])}\", expected "
                        + $"\"{table.Columns[ordinals[i]].Name}\"");
            }
        }
    }

    /// <summary>Adds a line of the input to the context of an error.</summary>
    public DbException AtLine(DbException error, long line) => At(error, $"COPY {table.Name}, line {line}");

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
            Values[i] = row.IsNull(i) ? Datum.Null : Decode(i);
        }

        if (row.Count < ordinals.Length)
        {
            throw BadLine($"missing data for column \"{table.Columns[ordinals[row.Count]].Name}\"");
        }
    }

    private DbException BadLine(string message) => At(new DbException(SqlStates.BadCopyFileFormat, message), WhereInLine(), LineAdvice());

    private string WhereInLine() =>
        $"COPY {table.Name}, line {reader.LineNumber}{(reader is CopyLineReader text ? $": \"{Excerpt(text.Line)}\"" : "")}";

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
                ? codecs[field].ParseBinary(row[field], types)
                : codecs[field].ParseText(row[field], types);
        }
        catch (DbException error)
        {
            string where = $"COPY {table.Name}, line {reader.LineNumber}, column {table.Columns[ordinals[field]].Name}";
            if (form.Options.Form == CopyForm.Binary)
            {
                throw At(error, where);
            }

            string text = Excerpt(row[field]);
            throw At(error, $"{where}: \"{text}\"",
                LineAdvice() ?? CopyAdvice.ForField(text, table.Columns[ordinals[field]], error, form.Options));
        }
    }

    private DbException At(DbException error, string where, string? hint = null) =>
        new(error.SqlState, error.Message, error.Detail, error.Hint ?? hint, 0, error)
        {
            Where = error.Where ?? where,
            SchemaName = error.SchemaName,
            TableName = error.TableName ?? copy.Table!.Name,
            ColumnName = error.ColumnName,
            ConstraintName = error.ConstraintName,
            DataTypeName = error.DataTypeName,
        };
}
