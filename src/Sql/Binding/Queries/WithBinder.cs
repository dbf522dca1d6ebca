using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds the items of WITH.</summary>
internal static class WithBinder
{
    public static List<BoundCte> Bind(WithClause with, Scope scope)
    {
        scope.Ctes = new Dictionary<string, BoundCte>(StringComparer.Ordinal);
        if (with.Tables.GroupBy(table => table.Name).SelectMany(same => same.Skip(1)).FirstOrDefault() is { } twice)
        {
            throw Error(SqlStates.DuplicateAlias, $"WITH query name \"{twice.Name}\" specified more than once", twice.Position);
        }

        List<BoundCte> list = with.IsRecursive
            ? RecursiveWithBinder.Bind(with, scope)
            : [.. with.Tables.Select(table => scope.Ctes[table.Name] = BindCte(table, scope))];
        return with.Tables.FirstOrDefault(
            table => table is not { Search: null, Cycle: null } && !scope.Ctes[table.Name].IsRecursive) is { } plain
            ? throw Error(SqlStates.SyntaxError, $"WITH query \"{plain.Name}\" has SEARCH or CYCLE but is not recursive", plain.Position)
            : list;
    }

    public static BoundCte BindCte(CommonTable table, Scope scope)
    {
        BindingContext context = scope.Context;
        BoundStatement statement = StatementBinder.Bind(context, table.Statement, scope);
        context.Notes?.Statements[table.Statement] = statement;
        if (statement is not BoundQuery)
        {
            (context.Statement.WritingCtes ??= []).Add((statement, table));
        }

        return MakeCte(table, statement);
    }

    public static BoundCte MakeCte(CommonTable table, BoundStatement statement) => new()
    {
        Name = table.Name,
        Columns = CteColumns(table, statement.ResultColumns ?? []),
        Query = statement,
        Materialized = table.IsMaterialized,
    };

    public static RangeColumn[] CteColumns(CommonTable table, IReadOnlyList<ResultColumn> columns)
    {
        if (table.Columns.Count > columns.Count)
        {
            throw Error(
                SqlStates.InvalidColumnReference,
                $"WITH query \"{table.Name}\" has {columns.Count} columns available but {table.Columns.Count} columns specified",
                table.Position);
        }

        return columns.Select((c, i) => Ranges.ColumnOfOutput(c, i < table.Columns.Count ? table.Columns[i].Name : c.Name)).ToArray();
    }

    public static void CheckWritingCtes(
        BindingContext context, BoundStatement statement, List<(BoundStatement Write, CommonTable Syntax)> writes)
    {
        foreach ((BoundStatement write, CommonTable syntax) in writes)
        {
            BoundCte cte = statement.Ctes.FirstOrDefault(item => ReferenceEquals(item.Query, write))
                ?? throw Error(
                    SqlStates.FeatureNotSupported, "WITH clause containing a data-modifying statement must be at the top level",
                    syntax.Position);
            if (cte.References > 0 && write.ResultColumns is null)
            {
                throw Error(SqlStates.FeatureNotSupported, $"WITH query \"{cte.Name}\" does not have a RETURNING clause", syntax.Position);
            }

            // The cluster agrees on changes to system tables one statement at a time.
            if (context.Uses.Accesses.Exists(access => access is { Writes: true, Relation: TableDef { IsSystem: true } }))
            {
                throw Error(SqlStates.FeatureNotSupported, "data-modifying WITH cannot write system tables", syntax.Position);
            }
        }
    }
}
