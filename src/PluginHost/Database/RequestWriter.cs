using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Picodata.Plugins;

namespace Picodata.PluginHost;

/// <summary>Writes a client's messages of PostgreSQL's protocol. Statements are unnamed, because the server caches plans by text.</summary>
internal sealed class RequestWriter
{
    private const int ProtocolVersion = 3 << 16, KeptBytes = 1 << 20;

    private ArrayBufferWriter<byte> output = new();

    public ReadOnlyMemory<byte> Written => output.WrittenMemory;

    public void Clear()
    {
        output.ResetWrittenCount();
        output = output.Capacity > KeptBytes ? new ArrayBufferWriter<byte>() : output;
    }

    public void Startup(IEnumerable<(string Name, string Value)> settings)
    {
        int start = Begin(null);
        Int32(ProtocolVersion);
        foreach ((string name, string value) in settings)
        {
            Terminated(name);
            Terminated(value);
        }

        Terminated("");
        End(start);
    }

    /// <summary>Parse, Bind, Describe and Execute. Throws <see cref="ArgumentException"/> for what cannot be sent.</summary>
    public void Command(SqlCommand command)
    {
        IReadOnlyList<object?> values = command.Parameters;
        ArgumentOutOfRangeException.ThrowIfGreaterThan(values.Count, ushort.MaxValue, "the number of parameters");
        int start = Begin('P');
        Terminated("");
        Terminated(
            command.Text.Contains('\0', StringComparison.Ordinal) ? throw new ArgumentException("SQL contains a NUL") : command.Text);
        Int16(values.Count);
        for (int i = 0; i < values.Count; i++)
        {
            Int32(OidOf(values[i]));
        }

        End(start);
        Bind(values);
        output.Write("D\0\0\0\u0006P\0E\0\0\0\u0009\0\0\0\0\0"u8);
    }

    public void Sync() => End(Begin('S'));

    /// <summary>0 leaves the type to the server.</summary>
    private static int OidOf(object? value) => value switch
    {
        null or string => 0,
        bool => TypeOids.Bool,
        byte[] => TypeOids.Bytea,
        int => TypeOids.Int4,
        long => TypeOids.Int8,
        double => TypeOids.Float8,
        decimal => TypeOids.Numeric,
        Guid => TypeOids.Uuid,
        DateTimeOffset => TypeOids.TimestampTz,
        _ => ArrayOids(value).Array,
    };

    private static (int Array, int Element) ArrayOids(object value) => value switch
    {
        byte[][] => (1001, TypeOids.Bytea),
        string[] => (1009, TypeOids.Text),
        int[] => (1007, TypeOids.Int4),
        long[] or long?[] => (1016, TypeOids.Int8),
        double[] => (1022, TypeOids.Float8),
        _ => throw new ArgumentException(
            $"a parameter of SQL cannot have the type {value.GetType()}: pass a string, bool, int, long, double, decimal, byte[], Guid "
            + "or DateTimeOffset"),
    };

    private void Bind(IReadOnlyList<object?> values)
    {
        int start = Begin('B');
        output.Write("\0\0"u8);
        Int16(values.Count);
        for (int i = 0; i < values.Count; i++)
        {
            Int16(values[i] is string or decimal or DateTimeOffset ? 0 : 1);
        }

        Int16(values.Count);
        for (int i = 0; i < values.Count; i++)
        {
            Value(values[i]);
        }

        Int16(0);
        End(start);
    }

    private void Value(object? value)
    {
        if (value is null)
        {
            Int32(-1);
            return;
        }

        int start = Begin(null);
        switch (value)
        {
            case byte[] bytes:
                output.Write(bytes);
                break;
            case Array items:
                Items(items);
                break;
            case bool truth:
                output.Write([truth ? (byte)1 : (byte)0]);
                break;
            case int number:
                Int32(number);
                break;
            case long or double:
                BinaryPrimitives.WriteInt64BigEndian(Take(8), value is double real ? BitConverter.DoubleToInt64Bits(real) : (long)value);
                break;
            case Guid uuid:
                uuid.TryWriteBytes(Take(16), bigEndian: true, out _);
                break;
            default:
                string text = value is DateTimeOffset moment
                    ? moment.ToString("O")
                    : Convert.ToString(value, CultureInfo.InvariantCulture)!;
                Encoding.UTF8.GetBytes(text, output);
                break;
        }

        End(start, countsItself: false);
    }

    /// <summary>Dimensions, whether NULL may occur, the elements' type, then length and first subscript of the one dimension.</summary>
    private void Items(Array items)
    {
        ReadOnlySpan<int> head = [1, 1, ArrayOids(items).Element, items.Length, 1];
        foreach (int field in head)
        {
            Int32(field);
        }

        for (int i = 0; i < items.Length; i++)
        {
            Value(items switch { object?[] objects => objects[i], long[] numbers => numbers[i], _ => items.GetValue(i) });
        }
    }

    /// <summary>Leaves room for a length, and returns its place.</summary>
    private int Begin(char? kind)
    {
        if (kind is { } letter)
        {
            Take(1)[0] = (byte)letter;
        }

        Take(4);
        return output.WrittenCount - 4;
    }

    private void End(int start, bool countsItself = true) => BinaryPrimitives.WriteInt32BigEndian(
        MemoryMarshal.AsMemory(output.WrittenMemory).Span[start..], output.WrittenCount - start - (countsItself ? 0 : 4));

    private void Terminated(string text)
    {
        Encoding.UTF8.GetBytes(text, output);
        Take(1)[0] = 0;
    }

    private void Int16(int value) => BinaryPrimitives.WriteUInt16BigEndian(Take(2), (ushort)value);

    private void Int32(int value) => BinaryPrimitives.WriteInt32BigEndian(Take(4), value);

    private Span<byte> Take(int count)
    {
        Span<byte> room = output.GetSpan(count)[..count];
        output.Advance(count);
        return room;
    }
}

/// <summary>The types that plugins exchange as other values than strings.</summary>
internal static class TypeOids
{
    public const int Bool = 16, Bytea = 17, Int8 = 20, Int2 = 21, Int4 = 23, Text = 25, Oid = 26, Float4 = 700, Float8 = 701,
        TimestampTz = 1184, Numeric = 1700, Uuid = 2950;
}
