using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Deparsing;

/// <summary>Partition keys, bounds and constraints as PostgreSQL shows them.</summary>
internal static class PartitionText
{
    /// <summary>What stands behind PARTITION BY.</summary>
    /// <remarks>Bounds are compared by code points. A collated key says so, or PostgreSQL would route rows differently.</remarks>
    public static string KeyOf(Partition parent, CatalogSnapshot catalog, EvaluationContext reader)
    {
        IndexDefinition key = parent.Table.PartitionKey!;
        IEnumerable<string> parts = Keys(parent, reader).Zip(IndexExpressions.Bind(catalog, parent.Table, key).Keys, (text, value) =>
            key.Method == "range" && Collations.LocaleOf(catalog, value.Type, Collations.Derive(value)) is not null
                ? text + " COLLATE \"C\""
                : text);
        return $"{key.Method.ToUpperInvariant()} ({string.Join(", ", parts)})";
    }

    /// <summary>The parts of a table's partition key.</summary>
    public static IEnumerable<string> Keys(Partition parent, EvaluationContext reader, bool isPretty = false) => parent.Table.PartitionKey!.Keys.Select(key =>
        key.Text is null ? Identifiers.Quote(parent.Table.Columns[key.Ordinal].Name)
        : Printed(key, parent, reader, isPretty) is var text && !text.StartsWith('(') && SqlParser.ParseExpression(key.Text) is FunctionCallExpr ? text
        : $"({text})");

    /// <summary>FOR VALUES ..., or DEFAULT.</summary>
    public static string BoundOf(Partition partition, TypeContext reader)
    {
        PartitionBound bound = partition.Bound;
        return bound.Kind switch
        {
            BoundKind.Range => $"FOR VALUES FROM {Values(bound.Values, partition.Parent!, reader)} TO {Values(bound.To, partition.Parent!, reader)}",
            BoundKind.List => $"FOR VALUES IN {Values(bound.Values, partition.Parent!, reader)}",
            BoundKind.Hash => $"FOR VALUES WITH (modulus {bound.Modulus}, remainder {bound.Remainder})",
            _ => "DEFAULT",
        };
    }

    /// <summary>Values of a bound in their parentheses.</summary>
    public static string Values(BoundValue[] values, Partition parent, TypeContext reader) => "(" + string.Join(", ", values.Select((one, i) => one.Infinity switch
    {
        < 0 => "MINVALUE",
        > 0 => "MAXVALUE",
        _ => Literal(one.Written, parent.KeyTypes[i % parent.KeyTypes.Count], reader),
    })) + ")";

    /// <summary>The condition for the rows of a partition, with those of the tables above it; null when it takes all.</summary>
    public static string? ConstraintOf(Partition partition, EvaluationContext reader)
    {
        string[] terms = [.. partition.Upwards.Reverse().Skip(1).SelectMany(level => new Level(level.Parent!, reader).Terms(level.Bound))];
        return terms.Length == 0 ? null : Joined("AND", terms);
    }

    private static string Printed(IndexKey key, Partition parent, EvaluationContext reader, bool isPretty) => ExpressionText.Print(key.Text!, parent.Table, reader, isPretty);

    private static string Joined(string word, IReadOnlyList<string> terms) => terms.Count == 1 ? terms[0] : $"({string.Join($" {word} ", terms)})";

    /// <summary>Without quotes where the parser would give it its type.</summary>
    private static string Literal(Datum value, SqlType type, TypeContext reader)
    {
        if (value.IsNull || type == SqlType.Bool)
        {
            return value.IsNull ? "NULL" : value.AsBool ? "true" : "false";
        }

        string text = TypeCodec.For(type).ToText(value, reader);
        bool isBare = (type == SqlType.Int4 || (type == SqlType.Numeric && text.Contains('.'))) && char.IsAsciiDigit(text[0]);
        return isBare ? text : $"'{text.Replace("'", "''")}'";
    }

    /// <summary>The conditions over the key of one table.</summary>
    private sealed class Level(Partition parent, EvaluationContext reader)
    {
        private readonly string[] keys = [.. parent.Table.PartitionKey!.Keys.Select(key =>
            key.Text is null ? Identifiers.Quote(parent.Table.Columns[key.Ordinal].Name) : Printed(key, parent, reader, isPretty: false))];

        private IEnumerable<string> NotNull => keys.Select(key => $"({key} IS NOT NULL)");

        public IEnumerable<string> Terms(PartitionBound bound) => bound.Kind switch
        {
            BoundKind.Range => NotNull.Concat(InRange(bound)),
            BoundKind.List => InList(bound.Values),
            BoundKind.Hash => [$"satisfies_hash_partition('{parent.Table.Oid}'::oid, {bound.Modulus}, {bound.Remainder}, {string.Join(", ", keys)})"],
            _ => parent.Children.Count == 1 ? [] : [$"(NOT {Joined("AND", [.. InOthers()])})"],
        };

        private IEnumerable<string> InOthers()
        {
            if (parent.Finder.Ranges.Count == 0)
            {
                return InList([.. parent.Children.SelectMany(child => child.Bound.Values).OrderBy(one => one.Value, DatumComparer.Instance)]);
            }

            return NotNull.Append(Joined("OR", [.. parent.Finder.Ranges.Select(other => Joined("AND", [.. InRange(other.Bound).DefaultIfEmpty("true")]))]));
        }

        private IEnumerable<string> InList(BoundValue[] values)
        {
            string[] items = [.. values.Where(one => !one.Value.IsNull).Select(one => Typed(0, one))];
            string isNull = $"({keys[0]} IS NULL)", isListed = items.Length == 1 ? $"({Key(0)} = {items[0]})" : $"({Key(0)} = ANY (ARRAY[{string.Join(", ", items)}]))";
            return items.Length == values.Length ? NotNull.Append(isListed) : [items.Length == 0 ? isNull : Joined("OR", [isNull, isListed])];
        }

        /// <summary>Equalities for the parts that both ends share, then a condition for each end.</summary>
        private IEnumerable<string> InRange(PartitionBound bound)
        {
            int shared = 0;
            for (; bound.Values[shared].Infinity == 0 && PartitionBound.Compare([bound.Values[shared]], [bound.To[shared]]) == 0; shared++)
            {
                yield return Compare(shared, "=", bound.Values);
            }

            foreach (string end in new[] { Beyond(bound.Values, shared, isLower: true), Beyond(bound.To, shared, isLower: false) }.OfType<string>())
            {
                yield return end;
            }
        }

        private string? Beyond(BoundValue[] end, int first, bool isLower)
        {
            var arms = new List<string>();
            for (int last = first; last < end.Length && end[last].Infinity == 0; last++)
            {
                bool takesEqual = last + 1 == end.Length ? isLower : end[last + 1].Infinity == (isLower ? -1 : 1);
                string sign = (isLower ? ">" : "<") + (takesEqual ? "=" : "");
                arms.Add(Joined("AND", [.. Enumerable.Range(first, last - first).Select(i => Compare(i, "=", end)), Compare(last, sign, end)]));
            }

            return arms.Count == 0 ? null : Joined("OR", arms);
        }

        private string Compare(int place, string sign, BoundValue[] end) => $"({Key(place)} {sign} {Typed(place, end[place])})";

        private string Key(int place) => parent.KeyTypes[place] == SqlType.Varchar ? $"({keys[place]})::text" : keys[place];

        private string Typed(int place, BoundValue value)
        {
            SqlType type = parent.KeyTypes[place];
            int modifier = parent.Table.PartitionKey!.Keys[place] is { Text: null } key ? parent.Table.Columns[key.Ordinal].TypeModifier : -1;
            string literal = Literal(value.Written, type, reader.Types);
            return literal.StartsWith('\'') || modifier >= 0 ? $"{literal}::{TypeModifier.Format(reader.Feature<ISessionCatalog>().Catalog, type.Oid, modifier)}" : literal;
        }
    }
}
