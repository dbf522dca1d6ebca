using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>What sessions do about <see cref="NarrowIntegers"/>.</summary>
public sealed partial class SqlSession
{
    /// <summary>A plan whose open parameters take 64 bits wherever an integer is wanted.</summary>
    private CachedPlan MakePlanWithWideParameters(Statement statement, IReadOnlyList<SqlType?> declared, CatalogState catalog)
    {
        CachedPlan plan = MakePlan(statement, declared, catalog);
        try
        {
            return plan.Bound.WideParameterTypes is { } wide ? MakePlan(statement, wide, catalog) : plan;
        }
        catch (DbException error) when (error.SqlState == SqlStates.UndefinedFunction)
        {
            // the parameter belongs to a function that takes no bigint
            return plan;
        }
    }

    private void TellWidened(TableDef table, int ordinal)
    {
        transaction.MarkDdl();
        ColumnDef column = table.Columns[ordinal];
        AddNotice(
            NoticeSeverity.Notice, SqlStates.SuccessfulCompletion,
            $"column \"{column.Name}\" of table \"{table.Name}\" is {NarrowIntegers.Wide(column.Type).DisplayName} from now on: a value does not fit {column.Type.DisplayName}");
    }

    /// <summary>
    /// The result of a prepared statement whose integers have changed their width; 0A000 for other changes.
    /// Text reads the same in every width. Binary values keep the width that the client knows, as long as they fit.
    /// </summary>
    private static ResultColumn[] WidenedResult(IReadOnlyList<ResultColumn>? told, IReadOnlyList<ResultColumn>? now, IReadOnlyList<short> formats)
    {
        if (told is null || now is null || told.Count != now.Count)
        {
            throw ResultColumn.TypeChanged();
        }

        var columns = new ResultColumn[now.Count];
        for (int i = 0; i < columns.Length; i++)
        {
            bool isBinary = formats.Count > 0 && formats[Math.Min(i, formats.Count - 1)] == 1;
            columns[i] = told[i].Name != now[i].Name || !NarrowIntegers.DifferInWidthOnly(told[i].Type, now[i].Type) ? throw ResultColumn.TypeChanged()
                : !isBinary || told[i].Type == now[i].Type ? now[i]
                : told[i].Type.IsInteger && now[i].Type.IsInteger ? told[i] with { IsOutdated = true }
                : throw ResultColumn.TypeChanged();
        }

        return columns;
    }

    /// <summary>A column may be widened between Bind and Execute. Its sum is then a value of another kind than was described: 0A000.</summary>
    private static void CheckKinds(IReadOnlyList<ResultColumn>? told, IReadOnlyList<ResultColumn>? now, in StatementOutcome outcome)
    {
        if (!ReferenceEquals(told, now) && !(told ?? []).Select(column => column.Type.Kind).SequenceEqual((now ?? []).Select(column => column.Type.Kind)))
        {
            outcome.Rows?.Dispose();
            throw ResultColumn.TypeChanged();
        }
    }
}
