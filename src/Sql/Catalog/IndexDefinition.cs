using Picodata.Sql.Parsing;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>One key of an index as CREATE INDEX named it.</summary>
/// <param name="Ordinal">Column of the table; -1 for an expression.</param>
/// <param name="Text">The expression as SQL; null for a column.</param>
public sealed record IndexKey(int Ordinal, string? Text, bool Descending)
{
    /// <summary>As PostgreSQL has it. Only the catalog shows it: in a tree NULL is always lowest.</summary>
    public bool NullsFirst { get; init; } = Descending;

    public string? Collation { get; init; }

    /// <summary>Null for the type's default.</summary>
    public string? OperatorClass { get; init; }

    /// <summary>The operator of an element of an exclusion constraint; null in other indexes.</summary>
    public string? Operator { get; init; }

    /// <summary>The tree holds an image of the value, which serves only to find duplicates.</summary>
    public bool IsImaged { get; init; }

    /// <summary>The tree reads it from a hidden field.</summary>
    internal bool HasField => Text is not null || IsImaged;

    internal bool IsPlain => !HasField && NullsFirst == Descending && Collation is null && OperatorClass is null && Operator is null;
}

/// <summary>
/// What CREATE INDEX said beyond a list of columns. Kept in <see cref="IndexOptions"/> as
/// [method, predicate, name, [[ordinal, text, descending, nulls first, collation, operator class]]].
/// A key of an exclusion constraint has its operator as a seventh element. An imaged key has nil there, and true as an eighth.
/// </summary>
/// <param name="Predicate">WHERE as SQL; null for an index of all rows.</param>
public sealed record IndexDefinition(string Method, IReadOnlyList<IndexKey> Keys, string? Predicate)
{
    public const string Btree = "btree";

    /// <summary>The name of an index that has no tree, and so no row of <c>_index</c>. Null for the others.</summary>
    public string? UnbuiltName { get; init; }

    /// <summary>It has an expression, an image, a predicate, or a range of an exclusion constraint.</summary>
    public bool IsComputed => Predicate is not null || Keys.Any(key => key.HasField || ExclusionOperators.IsOfRanges(key.Operator));

    public bool IsExclusion => Keys is [{ Operator: not null }, ..];

    /// <summary>The row of <c>_index</c> says all of it.</summary>
    internal bool IsPlain => Method == Btree && Predicate is null && Keys.All(key => key.IsPlain);

    /// <summary>The expressions, then the predicate.</summary>
    internal IEnumerable<string> Texts => Keys.Select(key => key.Text).Append(Predicate).OfType<string>();

    /// <summary>True when an expression or the predicate reads the column.</summary>
    internal bool Reads(string column) => Texts.Any(text => ColumnNames.In(SqlParser.ParseExpression(text)).Contains(column));

    /// <summary>The same with each expression and the predicate changed.</summary>
    internal IndexDefinition WithTexts(Func<string, string> change) => this with
    {
        Keys = [.. Keys.Select(key => key.Text is null ? key : key with { Text = change(key.Text) })],
        Predicate = Predicate is null ? null : change(Predicate),
    };

    internal void Write(MsgPackWriter row)
    {
        row.WriteArrayHead(4);
        row.WriteString(Method);
        TableExtras.WriteNullable(row, Predicate);
        TableExtras.WriteNullable(row, UnbuiltName);
        row.WriteArrayHead(Keys.Count);
        foreach (IndexKey key in Keys)
        {
            row.WriteArrayHead(key.IsImaged ? 8 : key.Operator is null ? 6 : 7);
            row.WriteInt64(key.Ordinal);
            TableExtras.WriteNullable(row, key.Text);
            row.WriteBoolean(key.Descending);
            row.WriteBoolean(key.NullsFirst);
            TableExtras.WriteNullable(row, key.Collation);
            TableExtras.WriteNullable(row, key.OperatorClass);
            if (key.Operator is not null)
            {
                row.WriteString(key.Operator);
            }
            else if (key.IsImaged)
            {
                row.WriteNil();
                row.WriteBoolean(true);
            }
        }
    }

    internal static IndexDefinition Read(ref MsgPackReader row)
    {
        row.ReadArrayHead();
        string method = row.ReadString();
        string? predicate = TableExtras.ReadNullable(ref row), name = TableExtras.ReadNullable(ref row);
        var keys = new IndexKey[row.ReadArrayHead()];
        for (int i = 0; i < keys.Length; i++)
        {
            int count = row.ReadArrayHead();
            keys[i] = new IndexKey((int)row.ReadInt64(), TableExtras.ReadNullable(ref row), row.ReadBoolean())
            {
                NullsFirst = row.ReadBoolean(),
                Collation = TableExtras.ReadNullable(ref row),
                OperatorClass = TableExtras.ReadNullable(ref row),
                Operator = count > 6 ? TableExtras.ReadNullable(ref row) : null,
                IsImaged = count > 7 && row.ReadBoolean(),
            };
        }

        return new IndexDefinition(method, keys, predicate) { UnbuiltName = name };
    }
}
