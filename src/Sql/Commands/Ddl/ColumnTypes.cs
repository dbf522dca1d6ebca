using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>The types that new columns get.</summary>
internal static class ColumnTypes
{
    /// <summary>The type, which may be a domain, and the modifier of the values, -1 for none. Picodata's rule holds while a member of the cluster knows no other.</summary>
    public static (SqlType Type, int Modifier) Of(DdlContext context, TypeName written)
    {
        (SqlType declared, int modifier) = TypeDdl.ForDefinition(context, written);
        if (declared.IsUserDefined)
        {
            return (declared, modifier);
        }

        bool isKept = context.MembersKnow(ClusterFeature.DeclaredTypes) && (NarrowIntegers.IsNarrow(declared) || context.State.Config.Bool("sql_strict_column_types"));
        return isKept ? (declared, modifier) : (TypeNames.ResolveWide(written), TypeNames.ColumnModifier(written));
    }

    /// <summary>A type as a definition would name it.</summary>
    public static TypeName Written(SqlType type, int modifier) => UserType.Of(type) is { } defined
        ? TypeNames.Written(type, defined)
        : type.ComesLast ? new TypeName(new ObjectName(["pg_catalog", (type.Element ?? type).Name]), [], type.IsArray ? 1 : 0)
        : ((CastExpr)SqlParser.ParseExpression($"NULL::{TypeModifier.Format(type.Oid, modifier)}")).Type;

    /// <summary>True when the stored values of a column stay as they are under another type; 22001 or 22003 when one does not fit.</summary>
    public static bool KeepsValues(DdlContext context, TableDef table, int ordinal, SqlType type, int modifier)
    {
        ColumnDef old = table.Columns[ordinal];
        if (!AreAlike(old.Type, type) || CastTable.Find(old.Type, type, CastContext.Assignment) is not { } cast)
        {
            return false;
        }

        return IsWider(old, type, modifier) || All(context, table, ordinal, value =>
            value.IsNull || Text(value) == Text(CastTable.ApplyModifier(type, modifier, cast.Convert(value, context.Evaluation), isExplicit: false)));

        string Text(Datum value) => TypeCodec.For(old.Type).ToText(value, TypeContext.Default);
    }

    /// <summary>True when another type holds every value of a column as it is.</summary>
    public static bool IsWider(ColumnDef old, SqlType type, int modifier) =>
        AreAlike(old.Type, type) && CastTable.Find(old.Type, type, CastContext.Assignment) is { Apply: null }
        && (modifier < 0 || (type == SqlType.Varchar && old.TypeModifier >= 0 && modifier >= old.TypeModifier));

    private static bool AreAlike(SqlType old, SqlType type) =>
        type == old || (type.IsString && old.IsString) || (type.Kind == DatumKind.Double && old.Kind == DatumKind.Double);

    /// <summary>Gives an integer column another width. Rows and indexes stay. A column with values that do not fit is bigint.</summary>
    public static void ChangeWidth(DdlContext context, TableDef table, int ordinal, SqlType type)
    {
        ColumnDef old = table.Columns[ordinal];
        DeleteWidened(context, table, ordinal);
        if (NarrowIntegers.IsNarrow(type) && !All(context, table, ordinal, value => NarrowIntegers.Fits(value, type)))
        {
            context.Notice(SqlStates.SuccessfulCompletion, $"column \"{old.Name}\" is {NarrowIntegers.Wide(type).DisplayName}: a value does not fit {type.DisplayName}");
            type = NarrowIntegers.Wide(type);
        }

        context.PutTable(table, table.Name, [.. table.Columns.Select(column => column.Ordinal == ordinal ? column with { Type = type } : column)]);
        context.Reload();
        foreach (ViewDef view in ViewDdl.Using(context, table, ordinal).Where(view => view.Table is null))
        {
            ViewDdl.Put(context, view.Oid - CatalogOids.View(0), view.Name, view.Owner, view.Text, ViewQueries.Retype(view, context.Catalog).Columns);
        }
    }

    private static bool All(DdlContext context, TableDef table, int ordinal, Func<Datum, bool> test)
    {
        var decoder = RowDecoder.InPlace(table, [ordinal]);
        var row = new Datum[table.Columns.Count];
        using IndexCursor cursor = RowsInPlace.Scan(context, table, RowsInPlace.Open(context, table));
        while (cursor.MoveNext())
        {
            context.Evaluation.ThrowIfCancelled();
            decoder.Decode(cursor.Current, row);
            if (!test(row[ordinal]))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Removes the rows of a column, or of all columns when <paramref name="ordinal"/> is null.</summary>
    public static void DeleteWidened(DdlContext context, TableDef table, int? ordinal = null)
    {
        string prefix = ordinal is null ? $"{WidenedColumns.Prefix}{table.SpaceId}:" : $"{WidenedColumns.Prefix}{table.SpaceId}:{ordinal}:";
        foreach (string key in context.State.WidenedKeys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)))
        {
            context.Writer.Delete(SystemSpaces.Schema, RowBuilder.Key(key));
        }
    }
}
