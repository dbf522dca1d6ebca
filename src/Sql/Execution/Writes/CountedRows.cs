using System.Runtime.ExceptionServices;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>
/// Reads all rows of an INSERT's source at its first step, and tells the sequences their number. An error of the data still comes after
/// the rows before it.
/// </summary>
internal sealed class CountedRows(RowSource source, ExecutionContext context) : RowSource(source.Width)
{
    /// <summary>Only direct statements count their rows, and they cannot write more at one replicaset.</summary>
    private const int MostRows = 250_000;

    private readonly MemoryAccount account = new(context.Memory);
    private List<Datum[]>? rows;
    private ExceptionDispatchInfo? failure;
    private int next;

    public override bool MoveNext()
    {
        rows ??= ReadAll();
        if (next == rows.Count)
        {
            failure?.Throw();
            return false;
        }

        Row = rows[next++];
        return true;
    }

    public override void Dispose() => account.ReleaseAll();

    internal override void Rescan() => next = 0;

    private List<Datum[]> ReadAll()
    {
        var all = new List<Datum[]>();
        try
        {
            while (source.MoveNext())
            {
                context.CheckCancelled();
                all.Add(all.Count < MostRows
                    ? source.Current.ToArray()
                    : throw new DbException(SqlStates.ProgramLimitExceeded, $"the statement inserts more than {MostRows} rows"));
                account.Charge(StatementMemory.SizeOf(all[^1]));
            }
        }
        catch (DbException error) when (DataErrors.Include(error))
        {
            failure = ExceptionDispatchInfo.Capture(error);
        }

        context.Evaluation.Sequences!.ExpectRows(all.Count);
        return all;
    }
}
