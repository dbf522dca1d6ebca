using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Columns of <see cref="NarrowIntegers"/> that were given a larger value, and are bigint since. Each has a row
/// <c>["sql:wide:&lt;space&gt;:&lt;ordinal&gt;:&lt;n&gt;"]</c> in <c>_schema</c>.
///
/// 1. The row is written by the statement that writes the value: they are committed or undone together.
/// 2. Nobody waits for it. The table is not locked, since rows and indexes stay as they are. Who finds the row locked takes the next n.
/// </summary>
internal static class WidenedColumns
{
    public const string Prefix = "sql:wide:";

    /// <summary>The column that a key stands for.</summary>
    public static (uint Space, int Ordinal) ColumnOf(string key)
    {
        string[] parts = key[Prefix.Length..].Split(':');
        return (uint.Parse(parts[0], CultureInfo.InvariantCulture), int.Parse(parts[1], CultureInfo.InvariantCulture));
    }

    /// <summary>Widens a column within the open statement. False when that was done before.</summary>
    public static bool Add(Transaction transaction, uint space, int ordinal)
    {
        for (int n = 0; ; n++)
        {
            WriteOutcome outcome = transaction.Insert(SystemSpaces.Schema, RowBuilder.Key($"{Prefix}{space}:{ordinal}:{n}").Span).Outcome;
            if (outcome != WriteOutcome.MustWait)
            {
                return outcome == WriteOutcome.Done;
            }

            transaction.StopWaiting();
        }
    }

    /// <summary>Removes the rows of a column, or of all columns when <paramref name="ordinal"/> is null.</summary>
    public static void Delete(DdlContext context, TableDef table, int? ordinal = null)
    {
        string prefix = ordinal is null ? $"{Prefix}{table.SpaceId}:" : $"{Prefix}{table.SpaceId}:{ordinal}:";
        foreach (string key in context.State.WidenedKeys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)))
        {
            context.Writer.Delete(SystemSpaces.Schema, RowBuilder.Key(key));
        }
    }

    /// <summary>A view with the types that its query has now.</summary>
    public static ViewDef Follow(ViewDef view, CatalogSnapshot catalog)
    {
        var binder = new Binder(catalog.OfTextsIn(catalog.SchemaOf(view).Database), FunctionTable.BuiltIn, new EvaluationContext(TypeContext.Default));
        if (ViewDdl.TryBind(binder, view)?.ResultColumns is not { } results || results.Count != view.Columns.Count)
        {
            return view;
        }

        ColumnDef[] columns = [.. view.Columns.Select((column, i) => column with { Type = Binder.ViewColumnType(column.Type, results[i].Type) })];
        return new ViewDef { Oid = view.Oid, Schema = view.Schema, SchemaOid = view.SchemaOid, Name = view.Name, StoredName = view.StoredName, Owner = view.Owner, Text = view.Text, Options = view.Options, Columns = columns };
    }
}
