using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>Names the key that keeps a unique index from being built. Storage knows only the bytes of its row.</summary>
internal static class DuplicateKey
{
    /// <summary>Runs a step that builds the index here or at other replicasets.</summary>
    /// <param name="table">It has the hidden fields of the index.</param>
    /// <param name="definition">Null for an index on plain columns.</param>
    public static void NameIn(DdlContext context, TableDef table, IReadOnlyList<IndexPart> parts, IndexDefinition? definition, Action build)
    {
        try
        {
            build();
        }
        catch (DbException error) when (error.DuplicateRow is { } tuple)
        {
            IReadOnlyList<IndexKey> keys = definition?.Keys ?? [.. parts.Select(part => new IndexKey(part.Ordinal, null, false))];

            // The parts of a partial index begin with the value of its predicate.
            int[] fields = [.. keys.Zip(parts.TakeLast(keys.Count), (key, part) => key.Text is null ? key.Ordinal : part.Ordinal)];
            string detail = MayShow(context, table, keys) ? Describe(context, table, keys, fields, tuple) : "Duplicate keys exist.";
            throw new DbException(error.SqlState, error.Message, detail, cause: error)
            {
                SchemaName = table.Schema,
                TableName = table.Name,
                ConstraintName = error.ConstraintName,
            };
        }
    }

    /// <summary>The field of an imaged expression does not hold its value. An expression may read any column.</summary>
    private static bool MayShow(DdlContext context, TableDef table, IReadOnlyList<IndexKey> keys) =>
        !keys.Any(key => key is { IsImaged: true, Text: not null })
        && KeyLink.MayRead(context.Gate.Users, context.User.Id, table, keys.Select(key => key.Text is null ? key.Ordinal : -1));

    private static string Describe(DdlContext context, TableDef table, IReadOnlyList<IndexKey> keys, int[] fields, byte[] tuple)
    {
        var row = new Datum[table.Columns.Count];
        RowDecoder.InPlace(table, fields.Distinct().Order()).Decode(tuple, row);
        IEnumerable<string> names = keys.Select(key => key.Text ?? Identifiers.Quote(table.Columns[key.Ordinal].Name));
        IEnumerable<string> values = fields.Select(field =>
            row[field].IsNull ? "null" : TypeCodec.For(table.Columns[field].Type).ToText(row[field], context.Evaluation.Types));
        return $"Key ({string.Join(", ", names)})=({string.Join(", ", values)}) is duplicated.";
    }
}
