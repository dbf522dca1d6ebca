using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

using Special = ParsedDateTime.SpecialValue;

internal abstract class DateTimeCodec(SqlType type) : TypeCodec(type)
{
    private protected ParsedDateTime Parse(string text, TypeContext context, bool isTime = false) =>
        DateTimeParser.TryParse(text, context, isTime, out ParsedDateTime parsed)
            ? parsed
            : throw new DbException(SqlStates.InvalidDatetimeFormat, $"invalid input syntax for type {Type.DisplayName.Replace(" without time zone", "")}: \"{text}\"");

    private protected DbException FieldOutOfRange(string text) =>
        new(SqlStates.DatetimeFieldOverflow, $"date/time field value out of range: \"{text}\"");

    private protected int Days(in ParsedDateTime parsed, string text) => parsed.TryGetDays(out int days)
        ? days
        : parsed.Month is >= 1 and <= 12 && parsed.Day >= 1 && parsed.Day <= Calendar.DaysInMonth(parsed.Year, parsed.Month)
            ? throw new DbException(SqlStates.DatetimeFieldOverflow, $"{(Type == SqlType.Date ? "date" : "timestamp")} out of range: \"{text}\"")
            : throw FieldOutOfRange(text);
}

internal sealed class DateCodec() : DateTimeCodec(SqlType.Date)
{
    public override Datum ParseText(string text, TypeContext context)
    {
        ParsedDateTime parsed = Parse(text, context);
        return parsed.Special switch
        {
            Special.None => Datum.Date(Days(parsed, text)),
            Special.Infinity => Datum.Date(Calendar.DateInfinity),
            Special.NegativeInfinity => Datum.Date(Calendar.DateNegativeInfinity),
            _ => Datum.Date(-Calendar.UnixDays),
        };
    }

    public override string ToText(in Datum value, TypeContext context)
    {
        Span<byte> target = stackalloc byte[DateTimeText.MaxLength];
        return Encoding.ASCII.GetString(target[..Write(value.AsDate, target, context)]);
    }

    public override void WriteText(in Datum value, IBufferWriter<byte> output, TypeContext context) =>
        output.Advance(Write(value.AsDate, output.GetSpan(DateTimeText.MaxLength), context));

    private static int Write(int days, Span<byte> target, TypeContext context) => context.DateStyle == DateStyle.Iso || !Calendar.IsFiniteDate(days)
        ? DateTimeText.WriteDate(days, target)
        : Encoding.ASCII.GetBytes(DateStyles.Date(days, context), target);

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        CheckLength(bytes, 4);
        int days = BinaryPrimitives.ReadInt32BigEndian(bytes);
        return !Calendar.IsFiniteDate(days) || days is >= Calendar.MinDays and <= Calendar.MaxDays
            ? Datum.Date(days)
            : throw new DbException(SqlStates.DatetimeFieldOverflow, "date out of range");
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(4), value.AsDate);
        output.Advance(4);
    }
}

internal sealed class TimeCodec() : DateTimeCodec(SqlType.Time)
{
    public override Datum ParseText(string text, TypeContext context) => Datum.Time(Parse(text, context, isTime: true).Micros);

    public override string ToText(in Datum value, TypeContext context)
    {
        Span<byte> target = stackalloc byte[DateTimeText.MaxLength];
        return Encoding.ASCII.GetString(target[..DateTimeText.WriteTime(value.AsMicroseconds, target)]);
    }

    public override void WriteText(in Datum value, IBufferWriter<byte> output, TypeContext context) =>
        output.Advance(DateTimeText.WriteTime(value.AsMicroseconds, output.GetSpan(DateTimeText.MaxLength)));

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        CheckLength(bytes, 8);
        long micros = BinaryPrimitives.ReadInt64BigEndian(bytes);
        return micros is >= 0 and <= Calendar.MicrosPerDay
            ? Datum.Time(micros)
            : throw new DbException(SqlStates.DatetimeFieldOverflow, "time out of range");
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        BinaryPrimitives.WriteInt64BigEndian(output.GetSpan(8), value.AsMicroseconds);
        output.Advance(8);
    }
}

/// <summary>timestamp (zones in the text are ignored) and timestamptz (texts without a zone are in the session's).</summary>
internal sealed class TimestampCodec(SqlType type) : DateTimeCodec(type)
{
    private readonly bool hasZone = type == SqlType.TimestampTz;

    public override Datum ParseText(string text, TypeContext context)
    {
        ParsedDateTime parsed = Parse(text, context);
        return Datum.Timestamp(parsed.Special switch
        {
            Special.None => FromParts(parsed, text, context),
            Special.Infinity => Calendar.Infinity,
            Special.NegativeInfinity => Calendar.NegativeInfinity,
            _ => -Calendar.UnixDays * Calendar.MicrosPerDay,
        });
    }

    private long FromParts(in ParsedDateTime parsed, string text, TypeContext context)
    {
        // an offset may bring the day before the first one into range
        int days = (parsed.Year, parsed.Month, parsed.Day) == (Calendar.MinYear, 11, 23) ? Calendar.MinDays - 1 : Days(parsed, text);
        Int128 moment = (Int128)days * Calendar.MicrosPerDay + parsed.Micros;
        if (hasZone && moment < Calendar.EndTimestamp + Calendar.MicrosPerDay)
        {
            moment -= (parsed.Offset ?? (parsed.Zone ?? context.TimeZone).OffsetOfLocal((long)moment)) * Calendar.MicrosPerSecond;
        }

        return moment >= Calendar.MinTimestamp && moment < Calendar.EndTimestamp
            ? (long)moment
            : throw new DbException(SqlStates.DatetimeFieldOverflow, $"timestamp out of range: \"{text}\"");
    }

    public override string ToText(in Datum value, TypeContext context)
    {
        Span<byte> target = stackalloc byte[DateTimeText.MaxLength];
        return Encoding.ASCII.GetString(target[..Write(value, target, context)]);
    }

    public override void WriteText(in Datum value, IBufferWriter<byte> output, TypeContext context) =>
        output.Advance(Write(value, output.GetSpan(DateTimeText.MaxLength), context));

    private int Write(in Datum value, Span<byte> target, TypeContext context) =>
        context.DateStyle != DateStyle.Iso && Calendar.IsFinite(value.AsMicroseconds) ? Encoding.ASCII.GetBytes(DateStyles.Timestamp(value.AsMicroseconds, hasZone, context), target)
        : hasZone ? DateTimeText.WriteTimestampTz(value.AsMicroseconds, context.TimeZone, target)
        : DateTimeText.WriteTimestamp(value.AsMicroseconds, target);

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        CheckLength(bytes, 8);
        return Datum.Timestamp(Calendar.CheckTimestamp(BinaryPrimitives.ReadInt64BigEndian(bytes)));
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        BinaryPrimitives.WriteInt64BigEndian(output.GetSpan(8), value.AsMicroseconds);
        output.Advance(8);
    }
}

internal sealed class IntervalCodec() : TypeCodec(SqlType.Interval)
{
    public override Datum ParseText(string text, TypeContext context) => ParseText(text, -1, context);

    public override Datum ParseText(string text, int modifier, TypeContext context) => Datum.Interval(IntervalText.Parse(text, modifier, context.IntervalStyle));

    public override string ToText(in Datum value, TypeContext context) => IntervalText.Format(value.AsInterval, context.IntervalStyle);

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        CheckLength(bytes, 16);
        return Datum.Interval(new Interval(
            BinaryPrimitives.ReadInt32BigEndian(bytes[12..]), BinaryPrimitives.ReadInt32BigEndian(bytes[8..]), BinaryPrimitives.ReadInt64BigEndian(bytes)));
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        Span<byte> target = output.GetSpan(16);
        Interval interval = value.AsInterval;
        BinaryPrimitives.WriteInt64BigEndian(target, interval.Microseconds);
        BinaryPrimitives.WriteInt32BigEndian(target[8..], interval.Days);
        BinaryPrimitives.WriteInt32BigEndian(target[12..], interval.Months);
        output.Advance(16);
    }
}
