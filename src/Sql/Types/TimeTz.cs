using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>A time of day with an offset. Values are ordered by UTC, then from east to west: 12:00+01 is not 11:00+00.</summary>
internal sealed class TimeTz(long micros, int offset) : CustomValue
{
    /// <summary>Since local midnight.</summary>
    public long Micros => micros;

    /// <summary>Seconds east of UTC.</summary>
    public int Offset => offset;

    /// <summary>Microseconds since midnight in UTC; it may lie in the day before or after.</summary>
    public long Utc => micros - offset * Calendar.MicrosPerSecond;

    public override SqlType Type => SqlType.TimeTz;

    public static Datum Of(long micros, int offset) => Datum.Custom(new TimeTz(micros, offset));

    public override int CompareTo(CustomValue other) => (Utc, -offset).CompareTo((((TimeTz)other).Utc, -((TimeTz)other).Offset));

    public override int Hash() => HashCode.Combine(micros, offset);
}

/// <summary>Binary: local microseconds and seconds west. Stored: UTC microseconds and seconds west, with their sign bits turned.</summary>
internal sealed class TimeTzCodec() : CustomCodec(SqlType.TimeTz)
{
    private const int Length = 12;

    internal override bool IsIndexable => true;

    public override Datum ParseText(string text, TypeContext context)
    {
        if (!DateTimeParser.TryParse(text, context, isTime: true, out ParsedDateTime parsed))
        {
            throw new DbException(SqlStates.InvalidDatetimeFormat, $"invalid input syntax for type {Type.DisplayName}: \"{text}\"");
        }

        long local = Calendar.Combine(parsed.TryGetDays(out int days) ? days : context.Today, parsed.Micros);
        return TimeTz.Of(parsed.Micros, parsed.Offset ?? (parsed.Zone ?? context.TimeZone).OffsetOfLocal(local));
    }

    public override string ToText(in Datum value, TypeContext context)
    {
        TimeTz time = value.As<TimeTz>();
        Span<byte> text = stackalloc byte[DateTimeText.MaxLength];
        return Encoding.ASCII.GetString(text[..DateTimeText.WriteOffset(time.Offset, text, DateTimeText.WriteTime(time.Micros, text))]);
    }

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        CheckLength(bytes, Length);
        long micros = For(SqlType.Time).ParseBinary(bytes[..8], context).AsMicroseconds;
        int west = BinaryPrimitives.ReadInt32BigEndian(bytes[8..]);
        return Math.Abs((long)west) < 16 * 3600 ? TimeTz.Of(micros, -west) : throw new DbException(SqlStates.InvalidTimeZoneDisplacementValue, "time zone displacement out of range");
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context) =>
        Write(value.As<TimeTz>().Micros, -value.As<TimeTz>().Offset, output);

    internal override void WriteStored(in Datum value, IBufferWriter<byte> output) =>
        Write(value.As<TimeTz>().Utc ^ long.MinValue, -value.As<TimeTz>().Offset ^ int.MinValue, output);

    internal override Datum ReadStored(ReadOnlySpan<byte> bytes)
    {
        CheckLength(bytes, Length);
        int offset = -(BinaryPrimitives.ReadInt32BigEndian(bytes[8..]) ^ int.MinValue);
        return TimeTz.Of((BinaryPrimitives.ReadInt64BigEndian(bytes) ^ long.MinValue) + offset * Calendar.MicrosPerSecond, offset);
    }

    internal override Datum Fit(in Datum value, int modifier, bool isExplicit)
    {
        TimeTz time = value.As<TimeTz>();
        return TimeTz.Of(modifier < 0 ? time.Micros : Calendar.RoundMicros(time.Micros, modifier), time.Offset);
    }

    private static void Write(long time, int zone, IBufferWriter<byte> output)
    {
        Span<byte> target = output.GetSpan(Length);
        BinaryPrimitives.WriteInt64BigEndian(target, time);
        BinaryPrimitives.WriteInt32BigEndian(target[8..], zone);
        output.Advance(Length);
    }
}
