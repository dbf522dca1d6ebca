using System.Globalization;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>
/// regclass and its kin: oids that are read and shown as names through
/// <see cref="References"/>; digits are taken as oids, <c>-</c> is 0.
/// </summary>
internal sealed class RegCodec(SqlType type) : OidCodec(type)
{
    /// <summary>Set when the assembly is loaded. A lookup needs the parser, the functions and the catalog, which are higher layers.</summary>
    public static IObjectReferences References { private get; set; } = null!;

    public static bool IsOperator(SqlType type) => type == SqlType.RegOper || type == SqlType.RegOperator;

    public override Datum ParseText(string text, TypeContext context)
    {
        string name = text.Trim();
        if (name == "-" && !IsOperator(Type))
        {
            return Datum.Int(0);
        }

        if (name.Length > 0 && !name.AsSpan().ContainsAnyExceptInRange('0', '9'))
        {
            return base.ParseText(name, context);
        }

        return Datum.Int(References.Get(Type, name, context.Names));
    }

    public override Datum ParseText(ReadOnlySpan<byte> utf8, TypeContext context) => ParseText(DecodeText(utf8), context);

    public override string ToText(in Datum value, TypeContext context)
    {
        uint oid = (uint)value.AsInt;
        if (oid == 0 && !IsOperator(Type))
        {
            return "-";
        }

        return References.NameOf(Type, oid, context.Names) ?? oid.ToString(CultureInfo.InvariantCulture);
    }

    public override void WriteText(in Datum value, System.Buffers.IBufferWriter<byte> output, TypeContext context) =>
        WriteUtf8(ToText(value, context), output);
}
