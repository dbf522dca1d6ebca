using System.Buffers;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sql.Types;

/// <summary>
/// The forms of a type whose values are <see cref="CustomValue"/>s. From it the type gets comparison operators, casts
/// from and to text, arrays and columns. The steps are in docs/internals/sql.md, "Adding a type".
/// </summary>
internal abstract class CustomCodec(SqlType type) : TypeCodec(type)
{
    /// <summary>False: the type has no comparison operators, and is neither sorted nor grouped.</summary>
    internal virtual bool IsOrdered => true;

    /// <summary>
    /// True promises that stored forms, compared byte by byte, are in the order of their values, and that equal values
    /// have one stored form. Without it an index over the type is refused.
    /// </summary>
    internal virtual bool IsIndexable => false;

    /// <summary>The text form by the settings of a new session.</summary>
    internal static string TextOf(in Datum value) => For(value.As<CustomValue>().Type).ToText(value, TypeContext.Default);

    /// <summary>The value as a type modifier of 0 or more has it. An explicit cast may cut what an assignment refuses.</summary>
    internal virtual Datum Fit(in Datum value, int modifier, bool isExplicit) => value;

    /// <summary>The bytes that a column keeps: the binary form, unless overridden. Never changes once it is released.</summary>
    internal virtual void WriteStored(in Datum value, IBufferWriter<byte> output) => WriteBinary(value, output, TypeContext.Default);

    internal virtual Datum ReadStored(ReadOnlySpan<byte> bytes) => ParseBinary(bytes, TypeContext.Default);
}

/// <summary>The stored form of a <see cref="CustomCodec"/>, as MessagePack's bin.</summary>
internal sealed class CustomColumn(CustomCodec codec) : ColumnCodec(codec.Type)
{
    public override Datum Read(ref MsgPackReader reader) =>
        reader.TryReadBinary(out ReadOnlySpan<byte> bytes) ? codec.ReadStored(bytes)
        : reader.TryReadNil() ? Datum.Null
        : throw Wrong(reader);

    public override void Write(in Datum value, MsgPackWriter output)
    {
        if (value.IsNull)
        {
            output.WriteNil();
            return;
        }

        var stored = new ArrayBufferWriter<byte>();
        codec.WriteStored(value, stored);
        output.WriteBinary(stored.WrittenSpan);
    }
}
