using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>The part that large objects have in statements about users, and in the restore of a database.</summary>
internal static class LargeObjectOwners
{
    private const int MostNamed = 10;

    /// <summary>Some of the objects that a user owns in all databases, for the error of DROP USER.</summary>
    public static IEnumerable<(string Kinds, string Name)> OwnedBy(DdlContext context, uint user) =>
        context.Catalog.Namespaces.Schemas.Where(schema => schema.Name == LargeObjectEntry.Schema)
            .SelectMany(schema => LargeObjectEntry.All(
                context.Catalog.RelationIn(schema.Oid, LargeObjectEntry.Table) as TableDef, context.Transaction))
            .Where(entry => entry.Owner == user).Take(MostNamed).Select(entry => ("large objects", $"{entry.Oid}"));

    public static void Reassign(DdlContext context, IReadOnlySet<uint> roles, uint heir) =>
        Change(context, LargeObjectEntry.TableIn(context.Catalog), entry =>
            roles.Contains(entry.Owner) ? entry with { Owner = heir } : entry);

    /// <summary>For DROP OWNED. It cannot delete the contents, which may be at other replicasets, so it refuses an owner.</summary>
    public static void Revoke(DdlContext context, IReadOnlySet<uint> roles) =>
        Change(context, LargeObjectEntry.TableIn(context.Catalog), entry => roles.Contains(entry.Owner)
            ? throw new DbException(
                SqlStates.FeatureNotSupported, $"DROP OWNED of large object {entry.Oid} is not supported",
                hint: $"first run SELECT lo_unlink(oid) FROM pg_largeobject_metadata WHERE lomowner = {CatalogOids.Role(entry.Owner)}")
            : entry with { Readers = [.. entry.Readers.Except(roles)], Writers = [.. entry.Writers.Except(roles)] });

    /// <summary>Replaces every entry of a table of large objects that the function changes.</summary>
    public static void Change(DdlContext context, TableDef? table, Func<LargeObjectEntry, LargeObjectEntry> change)
    {
        if (table is null)
        {
            return;
        }

        context.Writer.LockTable(table.SpaceId, Storage.TableLockMode.Exclusive);
        foreach (LargeObjectEntry entry in LargeObjectEntry.All(table, context.Transaction).ToArray())
        {
            context.Evaluation.ThrowIfCancelled();
            ReadOnlyMemory<byte> row = change(entry).ToRow();
            if (!row.Span.SequenceEqual(entry.ToRow().Span))
            {
                context.Writer.Put(table.SpaceId, RowBuilder.Key(entry.Oid), row);
            }
        }
    }
}
