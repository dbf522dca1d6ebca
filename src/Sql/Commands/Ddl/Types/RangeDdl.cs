using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>Makes and checks the definition of CREATE TYPE AS RANGE.</summary>
internal static class RangeDdl
{
    public static TypeRow Make(DdlContext context, TypeRow row, RangeOptions options)
    {
        MemberVersions.Require(context.Transaction, CatalogKind.Range.Feature);
        SqlType subtype = TypeNames.Declared(options.Subtype, context.Catalog).Type;
        if (subtype.Category == 'P' || subtype == SqlType.Unknown)
        {
            throw new DbException(SqlStates.DatatypeMismatch, $"range subtype cannot be {subtype.DisplayName}");
        }

        if (subtype.IsUserDefined || RangeFamily.Of(subtype.Element ?? subtype) is not null)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"a range over type {subtype.DisplayName} is not supported",
                hint: "use a built-in subtype that is not a range", position: options.Subtype.Position);
        }

        if (!OperatorTable.IsOrdered(subtype))
        {
            throw new DbException(
                SqlStates.UndefinedObject, $"data type {subtype.DisplayName} has no default operator class for access method \"btree\"");
        }

        if (options.Collation is not (null or "C" or "POSIX" or "ucs_basic"))
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"a range with collation \"{options.Collation}\" is not supported",
                hint: "a range orders its texts by code points");
        }

        row = row with { Kind = TypeKind.Range, Base = subtype.StoredName };
        return row with { Multirange = MultirangeName(context, row, options.Multirange) };
    }

    private static string MultirangeName(DdlContext context, TypeRow row, ObjectName? written)
    {
        SchemaDef schema = context.Catalog.FindSchema(row.SchemaOid)!;
        if (written?.Schema is not null && context.SchemaForNew(written, CatalogKind.Range).Oid != schema.Oid)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "a multirange in another schema than its range is not supported");
        }

        string name = DdlContext.NewName(new ObjectName([written?.Name ?? row.MultirangeFor(row.Name)]));
        TypeDdl.CheckFree(context, schema, name);
        return name != row.Name ? name : throw new DbException(SqlStates.DuplicateObject, $"type \"{name}\" already exists");
    }
}
