using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// The bucket of a distribution key, from 1 to the tier's bucket count: hash modulo count + 1, the hash being Tarantool's of a key: MurmurHash3 (x86, 32 bits) with seed 13 over the values one after the other as they
/// stand in the tuple (MessagePack), but for strings without their head, and for floating point numbers that are whole as integers. So 1 is in bucket 1934 of 3000, and 2 in 1410, as Picodata has it.
/// </summary>
public sealed class BucketHash
{
    private const uint Seed = 13;

    /// <summary>A thread keeps a buffer of so many bytes for its next key.</summary>
    private const int KeptBytes = 1024;

    [ThreadStatic]
    private static BucketHash? spare;

    private readonly MsgPackWriter bytes = new(64), stored = new(64);

    /// <summary>The bucket of a row, or of a key of the same fields.</summary>
    /// <param name="tuple">A MessagePack array.</param>
    /// <param name="fields">Places of the distribution key's values in it.</param>
    /// <param name="bucketCount">Buckets of the tier.</param>
    public static int Of(ReadOnlySpan<byte> tuple, IReadOnlyList<int> fields, int bucketCount)
    {
        BucketHash hash = spare ?? new();
        int bucket = hash.BucketOf(tuple, fields, bucketCount);
        spare = hash.bytes.Length <= KeptBytes ? hash : null;
        return bucket;
    }

    /// <summary>The bucket of a table's distribution key.</summary>
    /// <param name="key">Values in the order of the distribution's columns.</param>
    internal static int OfKey(TableDef table, ReadOnlySpan<Datum> key)
    {
        (BucketHash hash, spare) = (spare ?? new(), null);
        hash.bytes.Clear();
        for (int i = 0; i < key.Length; i++)
        {
            hash.stored.Clear();
            TableCodecs.Of(table.Columns[table.Distribution.Columns[i]]).Write(key[i], hash.stored);
            hash.Add(hash.stored.WrittenSpan);
        }

        spare = hash.bytes.Length <= KeptBytes ? hash : null;
        return hash.Bucket(table.BucketCount);
    }

    /// <summary>As <see cref="Of"/>, for many rows without a new buffer. Forgets the values added so far.</summary>
    public int BucketOf(ReadOnlySpan<byte> tuple, IReadOnlyList<int> fields, int bucketCount)
    {
        bytes.Clear();
        for (int i = 0; i < fields.Count; i++)
        {
            var reader = new MsgPackReader(tuple);
            reader.ReadArrayHead();
            for (int skipped = 0; skipped < fields[i]; skipped++)
                reader.Skip();
            Add(reader.ReadRaw());
        }
        return Bucket(bucketCount);
    }

    /// <summary>The bucket of the values added so far.</summary>
    public int Bucket(int bucketCount) => (int)(Murmur(bytes.WrittenSpan) % (uint)bucketCount) + 1;

    /// <summary>Adds the next value of the key.</summary>
    /// <param name="value">As it stands in the tuple.</param>
    public void Add(ReadOnlySpan<byte> value)
    {
        var reader = new MsgPackReader(value);
        switch (reader.PeekKind())
        {
            case MsgPackKind.String:
                bytes.WriteRaw(reader.ReadStringBytes());
                break;
            case MsgPackKind.Float32 or MsgPackKind.Float64 when reader.ReadDouble() is var number && double.IsInteger(number) && number is >= long.MinValue and < ulong.MaxValue:
                if (number < 0)
                {
                    bytes.WriteInt64((long)number);
                }
                else
                {
                    bytes.WriteUInt64((ulong)number);
                }

                break;
            default:
                bytes.WriteRaw(value);
                break;
        }
    }

    private static uint Murmur(ReadOnlySpan<byte> bytes)
    {
        uint hash = Seed;
        int length = bytes.Length;
        for (; bytes.Length >= 4; bytes = bytes[4..])
        {
            hash = (uint.RotateLeft(hash ^ Mix(System.Buffers.Binary.BinaryPrimitives.ReadUInt32LittleEndian(bytes)), 13) * 5) + 0xe6546b64;
        }

        uint rest = 0;
        for (int i = bytes.Length - 1; i >= 0; i--)
        {
            rest = (rest << 8) | bytes[i];
        }

        hash ^= Mix(rest) ^ (uint)length;
        hash = (hash ^ (hash >> 16)) * 0x85ebca6b;
        hash = (hash ^ (hash >> 13)) * 0xc2b2ae35;
        return hash ^ (hash >> 16);
    }

    private static uint Mix(uint block) => uint.RotateLeft(block * 0xcc9e2d51, 15) * 0x1b873593;
}
