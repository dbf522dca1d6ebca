using Picodata.Sql.Deparsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Defaults, checks and views whose texts name a sequence.</summary>
internal static class SequenceDependents
{
    /// <summary>Before the sequence goes: they go too with CASCADE, else 2BP01.</summary>
    /// <param name="isDropped">True for the tables that go with it.</param>
    /// <param name="losesDefault">True for the columns whose default the caller removes.</param>
    public static void Drop(
        DdlContext context, SequenceDef sequence, bool isCascade, Func<TableDef, bool>? isDropped = null,
        Func<TableDef, ColumnDef, bool>? losesDefault = null)
    {
        string what = $"sequence {sequence.Name}";
        foreach (uint oid in context.Catalog.StoredQueries.Where(view => Names(context, view.Text, sequence)).Select(view => view.Oid)
            .ToArray())
        {
            if (context.Catalog.FindRelation(oid) is { } view)
            {
                Ask($"{view.Word} {view.Name}", isCascade);
                DropDdl.Cascade(context, view);
                context.Reload();
            }
        }

        foreach (TableDef found in context.Catalog.Relations.OfType<TableDef>().Where(table =>
            (Drawing(table).Any() || table.Checks.Any(check => Names(context, check.Text, sequence)))
            && isDropped?.Invoke(table) != true).ToArray())
        {
            // the statement may have changed it already
            context.Reload();
            var table = (TableDef)context.Catalog.FindRelation(found.Oid)!;
            ColumnDef[] columns = [.. Drawing(table)];
            CheckDef[] checks = [.. table.Checks.Where(check => Names(context, check.Text, sequence))];
            Array.ForEach(columns, column => Ask($"default value for column {column.Name} of table {table.Name}", isCascade && column is { Identity: IdentityKind.None, IsHidden: false }));
            Array.ForEach(checks, check => Ask($"constraint {check.Name} on table {table.Name}", isCascade));
            context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
            context.PutExtras(table.SpaceId, context.State.ExtrasOf(table.SpaceId) with { Checks = [.. table.Checks.Except(checks)] });
            context.PutTable(table, table.Name, [.. table.Columns.Select(column => columns.Contains(column) ? column with { DefaultText = null } : column)]);
        }

        IEnumerable<ColumnDef> Drawing(TableDef table) =>
            table.Columns.Where(column => Names(context, column.DefaultText, sequence) && losesDefault?.Invoke(table, column) != true);

        void Ask(string dependent, bool mayGo)
        {
            if (!mayGo)
            {
                throw DropDdl.Depends(what, $"{dependent} depends on {what}");
            }
        }
    }

    private static bool Names(DdlContext context, string? text, SequenceDef sequence) =>
        text is not null && text.Contains(sequence.Name.Split('"', '\'')[0], StringComparison.OrdinalIgnoreCase)
        && TextNames.In(text).Any(name => name.Kind == NameKind.Relation && name.Name == sequence.Name && TextNames.Resolve(context.Catalog.OfTexts, name)?.Oid == sequence.SchemaOid);
}
