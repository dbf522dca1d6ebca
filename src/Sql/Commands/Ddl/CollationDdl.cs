using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>Decides the collations of new columns, domains, databases and indexes.</summary>
internal static class CollationDdl
{
    /// <summary>The collation that a column or a domain keeps; null for the database's default.</summary>
    /// <param name="written">Null without a COLLATE clause.</param>
    public static Collation? OfColumn(DdlContext context, string? written, SqlType declared, int position)
    {
        if (written is null)
        {
            return (UserType.Of(declared) as DomainType)?.Row.Collation;
        }

        Collations.RequireCollatable(DomainType.BaseOf(declared), position);
        return Usable(context, written, Collation.Find(written), position) is { } found && found != Collation.Default ? found : null;
    }

    /// <summary>From the options of CREATE DATABASE.</summary>
    public static Collation OfDatabase(DdlContext context, IReadOnlyDictionary<string, string> options, int position)
    {
        string? icu = options.GetValueOrDefault("icu_locale");
        string? name = icu ?? options.GetValueOrDefault("lc_collate") ?? options.GetValueOrDefault("locale");
        bool isIcu = icu is not null || "icu".Equals(options.GetValueOrDefault("locale_provider"), StringComparison.OrdinalIgnoreCase);
        return name is not null && name.Split('.')[0] is not ("C" or "POSIX")
            && Usable(context, name, isIcu ? Collation.OfIcuLocale(name) : Collation.Find(name), position) is { Locale: not null } found
            ? found
            : Collation.C;
    }

    /// <summary>The name that the definition of an index keeps for a key; null if the key has the collation of its column.</summary>
    public static string? OfKey(DdlContext context, IndexItem item, BoundExpression key)
    {
        if (item.Collation is null)
        {
            return null;
        }

        Collations.RequireCollatable(key.Type, item.Position);
        Collation? found = Collation.Find(item.Collation);

        // Release 0.2.0 keeps these names too.
        found = found is { Locale: null } ? found : Usable(context, item.Collation, found, item.Position);
        return key is BoundColumn && found == (Collations.Derive(key) ?? Collation.Default) ? null : found?.Name;
    }

    /// <summary>The parts of a secondary index over columns, in their columns' orders.</summary>
    public static IndexPart[] Ordered(CatalogSnapshot catalog, IEnumerable<IndexPart> parts, IReadOnlyList<ColumnDef> columns) =>
    [
        .. parts.Select(part =>
            part with { Locale = Collations.LocaleOf(catalog, columns[part.Ordinal].Type, columns[part.Ordinal].Collation) }),
    ];

    /// <summary>The parts of a secondary index, in the orders of its keys. The first part of a partial index is no key.</summary>
    public static List<IndexPart> Ordered(
        CatalogSnapshot catalog, IReadOnlyList<IndexPart> parts, IndexDefinition definition, IndexExpressions expressions)
    {
        int first = parts.Count - definition.Keys.Count;
        return definition.Method != IndexDefinition.Btree || definition.IsExclusion ? [.. parts]
            : [.. parts.Select((part, i) =>
                i < first ? part : part with { Locale = LocaleOf(definition.Keys[i - first], expressions.Keys[i - first]) })];

        string? LocaleOf(IndexKey key, BoundExpression value) =>
            key.OperatorClass?.EndsWith("_pattern_ops", StringComparison.Ordinal) == true
            ? null
            : Collations.LocaleOf(catalog, value.Type, key.Collation is null ? Collations.Derive(value) : Collation.Find(key.Collation));
    }

    /// <summary>Gives a column another collation, and sorts its indexes again. Keys stay equal and unique, so no row is checked.</summary>
    public static void Change(DdlContext context, TableDef table, int ordinal, Collation? collation)
    {
        context.PutTable(
            table, table.Name, [.. table.Columns.Select((column, i) => i == ordinal ? column with { Collation = collation } : column)]);
        context.Reload();
        table = context.Catalog.FindTableBySpace(table.SpaceId)!;
        foreach (TableIndex index in table.Indexes.Where(index => !index.IsPrimary && index.Uses(table.Columns[ordinal])))
        {
            if (index.Definition.Reads(table.Columns[ordinal].Name))
            {
                throw Refusals.Unsupported(
                    $"a new collation for a column in an expression of index \"{index.Name}\"",
                    "drop the index, and create it again afterwards");
            }

            List<IndexPart> parts =
                Ordered(context.Catalog, index.Parts, index.Definition, IndexExpressions.Bind(context.Catalog, table, index.Definition));
            context.PutIndex(table.SpaceId, index.Storage.Id, index.Name, index.IsUnique, parts, table.Columns, index.Storage.NullsAreEqual,
                index.IsPartial);
        }
    }

    /// <summary>
    /// Earlier releases accepted every name with a notice, and ordered by code points. That stays for a name that cannot be served, unless
    /// the name asks for ICU.
    /// </summary>
    private static Collation? Usable(DdlContext context, string name, Collation? found, int position)
    {
        if (found is { HasIcuName: true })
        {
            MemberVersions.Require(context.Transaction, ClusterFeature.Collations);
            return found.IsInstalled ? found : throw Collation.NotInstalled(found.Locale!, position);
        }

        string? obstacle = found is null ? "there is no such collation"
            : !found.IsInstalled ? Collation.NotInstalled(found.Locale!).Message
            : !context.MembersKnow(ClusterFeature.Collations) ? "an instance runs an older version"
            : null;
        if (obstacle is not null && found is not { Locale: null })
        {
            context.Notice(SqlStates.SuccessfulCompletion, $"collation \"{name}\" has no effect: {obstacle}");
        }

        return obstacle is null ? found : null;
    }
}
