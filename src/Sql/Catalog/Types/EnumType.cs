using System.Buffers;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>A value of an enum. It compares by its key, so also with one that another catalog has given.</summary>
internal sealed class EnumValue(SqlType type, EnumLabel label) : CustomValue
{
    public override SqlType Type => type;

    public EnumLabel Label => label;

    /// <summary>All rows share the one object.</summary>
    public override long Size => 0;

    public override int CompareTo(CustomValue other) => label.Key.AsSpan().SequenceCompareTo(((EnumValue)other).Label.Key);

    public override int Hash() => (int)label.Id;

    public override string ToString() => label.Text;
}

/// <summary>An enum: clients see the labels, rows hold the keys.</summary>
internal sealed class EnumType : UserType, IEnumType, IDefinedFunctions
{
    private readonly Dictionary<string, EnumValue> byText;
    private readonly EnumValue[] values;

    public EnumType(TypeRow row, string schema)
        : base(row, schema)
    {
        Type = Define(4, DatumKind.Custom, 'E');
        values = [.. row.Labels.Select(label => new EnumValue(Type, label))];
        byText = values.ToDictionary(value => value.Label.Text, StringComparer.Ordinal);
        var operators = new FunctionBuilder();
        ComparisonOperators.AddAll(operators, Type, Type);
        Functions = operators.Functions.ToLookup(function => function.Name, StringComparer.Ordinal);
    }

    public override SqlType Type { get; }

    /// <summary>In their order.</summary>
    public IReadOnlyList<EnumValue> Values => values;

    IReadOnlyList<CustomValue> IEnumType.Values => values;

    /// <summary>Its six operators, by their signs.</summary>
    public ILookup<string, FunctionDef> Functions { get; }

    protected override TypeCodec MakeCodec() => new EnumCodec(this);

    protected override ColumnCodec MakeColumn() => new EnumColumn(this);

    private Datum ByKey(ReadOnlySpan<byte> key)
    {
        for (int low = 0, high = values.Length - 1; low <= high;)
        {
            int middle = (low + high) / 2, order = key.SequenceCompareTo(values[middle].Label.Key);
            if (order == 0)
            {
                return Datum.Custom(values[middle]);
            }

            (low, high) = order < 0 ? (low, middle - 1) : (middle + 1, high);
        }

        // ADD VALUE waits for nobody, and a conflict of keys is settled with the newest row
        throw new DbException(
            SqlStates.SerializationFailure, $"a row has a value of enum {DisplayName} that this statement does not know",
            $"Its key is 0x{Convert.ToHexStringLower(key)}; the label may have been added meanwhile.", "run the transaction again");
    }

    /// <summary>The binary form is the label too.</summary>
    private sealed class EnumCodec(EnumType owner) : CustomCodec(owner.Type)
    {
        internal override bool IsIndexable => true;

        public override Datum ParseText(string text, TypeContext context) => owner.byText.TryGetValue(text, out EnumValue? value)
            ? Datum.Custom(value)
            : throw new DbException(SqlStates.InvalidTextRepresentation, $"invalid input value for enum {owner.DisplayName}: \"{text}\"");

        public override string ToText(in Datum value, TypeContext context) => value.As<EnumValue>().Label.Text;

        public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context) => ParseText(For(SqlType.Text).ParseBinary(bytes, context).AsText, context);

        public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context) =>
            For(SqlType.Text).WriteBinary(Datum.Text(ToText(value, context)), output, context);
    }

    private sealed class EnumColumn(EnumType owner) : ColumnCodec(owner.Type)
    {
        public override Datum Read(ref MsgPackReader reader) =>
            reader.TryReadBinary(out ReadOnlySpan<byte> key) ? owner.ByKey(key)
            : reader.TryReadNil() ? Datum.Null
            : throw Wrong(reader);

        public override void Write(in Datum value, MsgPackWriter output)
        {
            if (value.IsNull)
            {
                output.WriteNil();
            }
            else
            {
                output.WriteBinary(value.As<EnumValue>().Label.Key);
            }
        }
    }
}
