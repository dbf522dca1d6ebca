using Picodata.Core;

namespace Picodata.Sql.Execution;

// Columns that the statement has given a value beyond their type: see WidenedColumns.
public sealed partial class ExecutionContext
{
    private HashSet<(TableDef Table, int Ordinal)>? outgrown;

    /// <summary>22003 under PostgreSQL's rules.</summary>
    internal void NoteOutgrown(TableDef table, int ordinal, SqlType type)
    {
        if (Evaluation.Types.Rules.ArePostgres)
        {
            throw new DbException(SqlStates.NumericValueOutOfRange, $"{(type.Element ?? type).DisplayName} out of range");
        }

        (outgrown ??= []).Add((table, ordinal));
    }

    /// <summary>To be called when all rows of the statement are written.</summary>
    internal void WidenOutgrown()
    {
        if (outgrown is null)
        {
            return;
        }

        foreach ((TableDef table, int ordinal) in outgrown)
        {
            if (WidenedColumns.Add(Transaction, table, ordinal))
            {
                Evaluation.ColumnWidened?.Invoke(table, ordinal);
            }
        }

        outgrown = null;
    }
}
