using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>The values that the detail of an error may show. Defaults and triggers may have put in what the user cannot read.</summary>
internal static class ShownValues
{
    /// <summary>Whether the user may read all these columns of the table. -1 stands for the whole table.</summary>
    public static bool AreReadable(TableDef table, IEnumerable<int> ordinals, ExecutionContext context) =>
        ordinals.All(ordinal => MayShow(table, ordinal + 1, context, []));

    /// <summary>The row, or those of its columns that the user may read or has given. Null if there are none.</summary>
    public static string? FailingRow(TableDef table, Datum[] row, ExecutionContext context)
    {
        int[] visible = [.. Enumerable.Range(0, Math.Min(row.Length, table.Columns.Count)).Where(i => !table.Columns[i].IsHidden)];
        bool isWhole = MayShow(table, 0, context, []);
        int[] shown =
            isWhole ? visible : Array.FindAll(visible, ordinal => MayShow(table, ordinal + 1, context, context.Accesses));
        string names = isWhole ? "" : $"({string.Join(", ", shown.Select(ordinal => table.Columns[ordinal].Name))}) = ";
        string values = string.Join(", ", shown.Select(ordinal => Text(row[ordinal], table.Columns[ordinal].Type, context)));
        return isWhole || shown.Length > 0 ? $"Failing row contains {names}({values})." : null;
    }

    public static string Text(in Datum value, SqlType type, ExecutionContext context) =>
        value.IsNull ? "null" : TypeCodec.For(type).ToText(value, context.Evaluation.Types);

    private static bool MayShow(TableDef table, int number, ExecutionContext context, IEnumerable<RelationAccess> accesses) =>
        context.Evaluation.FindFeature<OwnerRights>() is not { Reader: var user }
        || (context.Evaluation.Feature<ISessionCatalog>().Users is { } users && !new RowPolicies(users, user).Count(table, user)
            && RelationRights.MayShow(users, user, table, number, accesses));
}
