namespace Picodata.Sql.Commands;

/// <summary>
/// Writes the rows of the catalog for restored objects, each through its <see cref="KindRules"/>, and reports them.
/// Parts that tie two objects together are left to <see cref="LinkedParts"/>.
/// </summary>
internal sealed class ObjectWriter(DdlContext context, Relocation places, RestoredRights rights, RestoreReport report)
{
    public void Write()
    {
        var output = new RestoreOutput(context, places, rights, report);

        // names in the files are made from the loaded databases and schemas, and views need their types loaded
        foreach (IGrouping<RestoreStage, RestoredObject> stage in places.Restored.GroupBy(one => KindRules.Of(one.Past).Stage)
            .OrderBy(stage => stage.Key))
        {
            foreach (RestoredObject one in stage)
            {
                context.Evaluation.ThrowIfCancelled();
                KindRules.Of(one.Past).Restore(output, one);
            }

            context.Reload();
        }

        Dictionary<uint, CatalogObject> written = CatalogListing.Of(context.State).Where(one => one.Kind.Scope == KindScope.Whole)
            .ToDictionary(one => one.Oid);
        foreach (RestoredObject one in places.Restored)
        {
            Tell(one.Past, written[one.Oid]);
        }
    }

    /// <summary>The space of a partition's root in the past; 0 for other objects.</summary>
    private uint RootOf(CatalogObject past) => places.Past.Catalog.PartitionOf(past.Definition as TableDef)?.Root.Table.SpaceId ?? 0;

    private void Tell(CatalogObject past, CatalogObject now)
    {
        uint space = (past.Definition as TableDef)?.SpaceId ?? 0;
        RestoreLine line = past.Kind == CatalogKind.Table
            ? new(RestoreLine.Table, past.Name, space, context.SpaceOf(now.Oid))
            : new(RestoreLine.Object, past.Kind.Name, space, RootOf(past));
        report.Add(line with { Name = now.Name });

        if (KindRules.Of(past).IsAudited)
        {
            context.Audit(past.Kind, "create", "created", now.OwnName);
        }
    }
}
