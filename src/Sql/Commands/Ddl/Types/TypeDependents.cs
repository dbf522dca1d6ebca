using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>What cannot be without a type.</summary>
internal static class TypeDependents
{
    /// <summary>The columns of tables whose values are of a type or contain some.</summary>
    public static (TableDef Table, ColumnDef Column)[] Columns(CatalogSnapshot catalog, UserType type) =>
    [
        .. from table in catalog.Relations.OfType<TableDef>().OrderBy(table => table.Oid)
           from column in table.Columns
           where !column.IsKeyField && type.IsWithin(column.DeclaredType)
           select (table, column),
    ];

    /// <summary>Drops all that depends on a type, or refuses with 2BP01 when there is something and it is not to go.</summary>
    public static void Drop(DdlContext context, uint oid, bool isCascade)
    {
        // each is looked for anew: others may have gone with the one before
        while (UserType.Of(context.Catalog.FindType(oid)!)! is var type && Of(context, type).FirstOrDefault() is { Drop: not null } first)
        {
            if (!isCascade)
            {
                throw new DbException(
                    SqlStates.DependentObjectsStillExist, $"cannot drop type {type.DisplayName} because other objects depend on it",
                    string.Join('\n', Of(context, type).Select(one => $"{one.What} depends on type {type.DisplayName}").Distinct()),
                    "Use DROP ... CASCADE to drop the dependent objects too.");
            }

            context.Notice(SqlStates.SuccessfulCompletion, $"drop cascades to {first.What}");
            first.Drop();
            context.Reload();
        }
    }

    private static IEnumerable<(string What, Action Drop)> Of(DdlContext context, UserType type)
    {
        StackGuard.Check();
        foreach ((TableDef table, ColumnDef column) in Columns(context.Catalog, type)
            .Where(found => found.Table.Materialized is null && IsIt(found.Column.DeclaredType)))
        {
            yield return ($"column {column.Name} of table {table.Name}", () => AlterTable.DropColumn(context, table, column.Name));
        }

        foreach (UserType other in context.Catalog.Types.All)
        {
            if (other is DomainType domain && IsIt(domain.Over))
            {
                yield return ($"type {domain.DisplayName}", () => TypeDdl.Drop(context, domain, isCascade: true));
            }

            foreach (ColumnDef field in (other as CompositeType)?.Fields.Where(field => IsIt(field.DeclaredType)) ?? [])
            {
                yield return ($"column {field.Name} of composite type {other.DisplayName}", () => DropAttribute(context, other, field.Name));
            }
        }

        foreach (ViewDef view in context.Catalog.StoredQueries.Where(view => view.Columns.Any(column => IsIt(column.DeclaredType))))
        {
            yield return ($"{view.Word} {view.Name}", () => DropDdl.DropView(context, view, isCascade: true));
        }

        foreach ((string What, Action Drop) function in type.WithCompanions.SelectMany(one => FunctionChanges.OfType(context, one.Type)))
        {
            yield return function;
        }

        // the domain's own texts go with it
        foreach (StoredText text in StoredText.All(context).Where(text => !text.What.EndsWith($" type {type.DisplayName}", StringComparison.Ordinal)))
        {
            if (text.Uses(context)?.Names.Exists(IsIt) == true)
            {
                yield return (text.What, () => text.Put(null));
            }
        }

        bool IsIt(SqlType other) => UserType.Of(other)?.Whole == type;
    }

    private static void DropAttribute(DdlContext context, UserType composite, string name)
    {
        TypeDdl.LockTables(context, composite);
        TypeTexts.PutIfAllHold(context, composite, CompositeDdl.Without(composite, name), dropsOthers: true);
    }
}
