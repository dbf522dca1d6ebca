using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using Picodata.Storage.Files;

namespace Picodata.Sql.Execution;

/// <summary>
/// Reads and compares the keys of one exclusion constraint in stored rows. A <i>key</i> has one value for each part of the tree.
/// Immutable.
/// </summary>
internal sealed class ExclusionShape
{
    private readonly ColumnCodec[] codecs;

    /// <summary>By element of the definition: its part and its type.</summary>
    private readonly (int Part, SqlType Type)[] elements;

    /// <summary>By part: the operator of a range, otherwise null.</summary>
    private readonly ResolvedFunction?[] rangeOperators;

    public ExclusionShape(TableDef table, TableIndex index)
    {
        (Table, Index, codecs) = (table, index, TableCodecs.OfKey(table, index));
        int[] order = ExclusionOperators.TreeOrder(index.Keys);
        int first = index.IsPartial ? 1 : 0;
        IndexExpressions? declared = ExclusionKeys.Declared(index);
        elements =
        [
            .. index.Keys.Select((key, place) =>
                (first + Array.IndexOf(order, place), declared?.Keys[place].Type ?? table.Columns[key.Ordinal].Type)),
        ];
        GroupParts = first + index.Keys.Count(key => key.Operator == ExclusionOperators.Equal);
        rangeOperators = new ResolvedFunction?[codecs.Length];
        foreach ((IndexKey key, (int part, SqlType type)) in index.Keys.Zip(elements))
        {
            rangeOperators[part] = ExclusionOperators.IsOfRanges(key.Operator) ? OperatorTable.Resolve(key.Operator!, type, type) : null;
        }
    }

    public TableDef Table { get; }

    public TableIndex Index { get; }

    /// <summary>The number of leading parts that conflicting rows share. The rows with equal values there are a <i>group</i>.</summary>
    public int GroupParts { get; }

    public bool IsRange(int part) => rangeOperators[part] is not null;

    /// <summary>The stored value of a part.</summary>
    public ReadOnlySpan<byte> Field(ReadOnlySpan<byte> tuple, int part) => Table.Columns[Index.Parts[part].Ordinal].FieldIn(tuple);

    public byte[] PrimaryKeyOf(ReadOnlySpan<byte> tuple) => PendingChecks.KeyOf(tuple, Table, Table.PrimaryIndex!);

    /// <summary>Returns null for a row that cannot conflict: it has a NULL or an empty range, or is outside of the predicate.</summary>
    public Datum[]? KeyOf(ReadOnlySpan<byte> tuple)
    {
        var key = new Datum[codecs.Length];
        for (int part = 0; part < key.Length; part++)
        {
            var reader = new MsgPackReader(Field(tuple, part));
            if (reader.NextIsNil)
            {
                return null;
            }

            Datum stored = codecs[part].Read(ref reader);
            key[part] = rangeOperators[part] is { } ofRanges ? RangeKey.ValueOf(stored.AsBytes, ofRanges.ArgumentTypes[0]) : stored;
        }

        return key;
    }

    /// <summary>True when two rows store the same bytes in all parts.</summary>
    public bool HaveSameKey(ReadOnlySpan<byte> tuple, ReadOnlySpan<byte> other)
    {
        for (int part = 0; part < codecs.Length; part++)
        {
            if (!Field(tuple, part).SequenceEqual(Field(other, part)))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Compares two keys of one group.</summary>
    public bool Conflict(Datum[] key, Datum[] other, EvaluationContext context)
    {
        for (int part = GroupParts; part < key.Length; part++)
        {
            bool holds = rangeOperators[part] is { } ofRanges
                ? ofRanges.Body!([key[part], other[part]], context).AsBool
                : DatumComparer.Compare(key[part], other[part]) != 0;
            if (!holds)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>23P01 for a written row.</summary>
    public DbException Violation(ReadOnlySpan<byte> tuple, ReadOnlySpan<byte> existing, ExecutionContext context) => Error(
        $"conflicting key value violates exclusion constraint \"{Index.Name}\"",
        MayShow(context)
            ? $"Key {Show(tuple, context)} conflicts with existing key {Show(existing, context)}."
            : "Key conflicts with existing key.");

    /// <summary>23P01 for two rows that are older than the constraint.</summary>
    public DbException CreationFailure(ReadOnlySpan<byte> tuple, ReadOnlySpan<byte> other, ExecutionContext context) => Error(
        $"could not create exclusion constraint \"{Index.Name}\"",
        MayShow(context) ? $"Key {Show(tuple, context)} conflicts with key {Show(other, context)}." : "Key conflicts exist.");

    private DbException Error(string message, string detail) => new(SqlStates.ExclusionViolation, message, detail)
    {
        SchemaName = Table.Schema,
        TableName = Table.Name,
        ConstraintName = Index.Name,
    };

    private bool MayShow(ExecutionContext context) => ShownValues.AreReadable(Table, Index.Keys.Select(key => key.Ordinal), context);

    private string Show(ReadOnlySpan<byte> tuple, ExecutionContext context)
    {
        Datum[] key = KeyOf(tuple)!;
        IndexText text = PrintedIndexText.For(Table, Index, context.Evaluation, isPretty: true);
        IEnumerable<string> values = elements.Select(element => ShownValues.Text(key[element.Part], element.Type, context));
        return $"({string.Join(", ", elements.Select((_, place) => text.Column(place)))})=({string.Join(", ", values)})";
    }
}
