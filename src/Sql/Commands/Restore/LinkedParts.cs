using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.SystemViews;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>
/// Writes the parts that tie an object to others: foreign keys, triggers and policies. They belong to restored tables and views,
/// or to existing ones that a DROP ... CASCADE took them from. All objects are written and loaded before.
/// </summary>
internal sealed class LinkedParts(DdlContext context, Relocation places, RestoredRights rights, RestoreReport report)
{
    private readonly Dictionary<uint, TableExtras> extras = [];
    private readonly Dictionary<uint, ColumnDef[]> columns = [];

    /// <param name="lost">Parts of existing objects.</param>
    public void Write(IEnumerable<CatalogObject> lost)
    {
        IEnumerable<CatalogObject> own = places.Past.Objects
            .Where(part => places.IsRestored(part.Oid) && part.Definition is ForeignKey or StoredTrigger or PolicyDef);
        foreach (CatalogObject part in own.Concat(lost))
        {
            if (Write(part, context.Catalog.FindRelation(places.Oid(part.Oid))) is { } reason)
            {
                report.LeaveOut(part, reason);
            }
            else if (!places.IsRestored(part.Oid) && !report.HasLeftOut(part))
            {
                report.Add(new RestoreLine(RestoreLine.Object, part.Kind.Name) { Name = part.Name });
            }
        }

        foreach ((uint space, TableExtras changed) in extras)
        {
            context.PutExtras(space, changed);
        }

        foreach ((uint space, ColumnDef[] changed) in columns)
        {
            TableDef table = context.Catalog.FindTableBySpace(space)!;
            context.PutTable(table, table.Name, changed);
        }
    }

    /// <summary>Returns why the part cannot be written, or null.</summary>
    private string? Write(CatalogObject part, Relation? relation)
    {
        switch (part.Definition, relation)
        {
            case (StoredTrigger trigger, TableDef or ViewDef):
                return WriteTrigger(trigger, relation);
            case (ForeignKey key, TableDef child):
                return WriteKey(part, key, child);
            case (PolicyDef, TableDef table):
                if (rights.Policy(part) is { } policy)
                {
                    Change(table, old => old with { Security = old.Security with { Policies = [.. old.Security.Policies, policy] } });
                }

                return null;
            case (ColumnDef column, TableDef table) when part.Kind == CatalogKind.Default
                && table.FindColumn(column.Name) is >= 0 and var ordinal:
                Change(table, old => old);
                columns[table.SpaceId][ordinal] = table.Columns[ordinal] with { DefaultText = places.Text(column.DefaultText) };
                return null;
            default:
                return "it belongs to an existing object and depends on that object's rows. Restore that object with --as to see it";
        }
    }

    private string? WriteTrigger(StoredTrigger past, Relation relation)
    {
        if ((BuiltInRoutines.FindTrigger(past.FunctionId) ?? context.Catalog.StoredRoutines.Find(places.Oid(past.Function.Oid)))
            is not { IsTrigger: true } function)
        {
            return $"function {past.Function.Name} is not a trigger function here";
        }

        if (relation is TableDef table)
        {
            Change(table, old => old);
        }

        StoredTrigger trigger = past with
        {
            Id = TriggerDdl.NextId(context),
            RelationOid = relation.Oid,
            FunctionId = function.Id,
            When = places.Text(past.When),
        };
        context.Writer.Insert(SystemSpaces.Schema, trigger.ToRow());
        return null;
    }

    /// <summary>Between two restored tables a key is as valid as it was. With an existing table it is validated after the commit.</summary>
    private string? WriteKey(CatalogObject part, ForeignKey past, TableDef child)
    {
        (TableDef oldChild, TableDef oldParent) = (Past(past.Space), Past(past.ParentSpace));
        string add = $"ALTER TABLE {Sql(child)} ADD CONSTRAINT {Identifiers.Quote(past.Name)} "
            + ForeignKeyRows.Definition(places.Past.Catalog.OfTextsIn(part.Schema!.Database), past);
        bool isInside = places.IsRestored(oldChild.Oid) && places.IsRestored(oldParent.Oid);
        if (!isInside && places.Find(oldChild.Oid) is { IsCopy: true })
        {
            return $"on a copy, this foreign key would restrict changes to the rows of {oldParent.StoredName}. To add it: {add}";
        }

        if (context.Catalog.FindRelation(places.Oid(oldParent.Oid)) is not TableDef parent)
        {
            return $"table {oldParent.StoredName} does not exist. To add it later: {add}";
        }

        if ((DisabledIn(child, oldChild) ?? DisabledIn(parent, oldParent)) is { } disabled)
        {
            return $"the foreign keys of partition {disabled} are disabled. Enable its triggers, and then: {add}";
        }

        ForeignKey key = isInside ? past with { Space = child.SpaceId, ParentSpace = parent.SpaceId } : past with
        {
            Space = child.SpaceId,
            Id = places.IsRestored(oldChild.Oid) ? past.Id : FreeId(child),
            ParentSpace = parent.SpaceId,
            Columns = Ordinals(past.Columns, oldChild, child),
            SetColumns = Ordinals(past.SetColumns, oldChild, child),
            ParentColumns = Ordinals(past.ParentColumns, oldParent, parent),
            IsNotValid = true,
        };
        if (key.Columns.Concat(key.ParentColumns).Contains(-1) || key.IndexIn(parent) is null || (parent.IsUnlogged && !child.IsUnlogged))
        {
            return $"the columns or the unique key that it joins have changed since. To add it: {add}";
        }

        Change(parent, old => old);
        Change(child, old => old with { ForeignKeys = [.. old.ForeignKeys, key] });
        if (key.IsNotValid && !past.IsNotValid)
        {
            string validate = $"ALTER TABLE {Sql(child)} VALIDATE CONSTRAINT {Identifiers.Quote(key.Name)}";
            report.Add(new RestoreLine(RestoreLine.Validation, validate) { Name = part.ToString() });
        }

        return null;
    }

    private static string Sql(TableDef table) => Identifiers.Qualify(table.Schema, table.Name);

    /// <summary>A restored tree comes back as it was, with its disabled partitions.</summary>
    private string? DisabledIn(TableDef table, TableDef old) =>
        places.IsRestored(old.Oid) ? null : KeySwitches.FindOff(context.Catalog, table);

    private TableDef Past(uint space) => places.Past.Catalog.FindTableBySpace(space)!;

    private uint FreeId(TableDef child) => (uint)Enumerable.Range(0, ForeignKey.MostOfTable)
        .First(id => (extras.GetValueOrDefault(child.SpaceId)?.ForeignKeys ?? child.ForeignKeys).All(key => key.Id != id));

    /// <summary>The ordinals of the columns with the same names and types; -1 for one that is missing.</summary>
    private int[] Ordinals(IEnumerable<int> ordinals, TableDef past, TableDef now) =>
    [
        .. ordinals.Select(ordinal => past.Columns[ordinal]).Select(column =>
            now.FindColumn(column.Name) is >= 0 and var found && IsSameType(column.Type, now.Columns[found].Type) ? found : -1),
    ];

    private bool IsSameType(SqlType past, SqlType now) =>
        UserType.Of(past) is null ? past.Kind == now.Kind : places.TypeOid(past.Oid) == now.Oid;

    /// <summary>An existing table is locked and gets a new version, so that nobody writes it by a plan that lacks the new part.</summary>
    private void Change(TableDef table, Func<TableExtras, TableExtras> change)
    {
        if (!extras.ContainsKey(table.SpaceId) && !places.Restored.Any(one => one.Oid == table.Oid))
        {
            context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
            columns[table.SpaceId] = [.. table.Columns];
        }

        extras[table.SpaceId] = change(extras.GetValueOrDefault(table.SpaceId) ?? context.State.ExtrasOf(table.SpaceId));
    }
}
