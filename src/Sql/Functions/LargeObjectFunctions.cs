using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>The large objects of a session's database. An open one has a descriptor, which ends with the transaction.</summary>
internal interface ILargeObjects
{
    /// <param name="oid">0 for any free one.</param>
    uint Create(uint oid);

    void Unlink(uint oid);

    byte[] Read(uint oid, long offset, long length);

    void Write(uint oid, long offset, ReadOnlyMemory<byte> data);

    long Size(uint oid);

    void Truncate(uint oid, long length);

    int Open(uint oid, bool writes);

    LargeObjectDescriptor Find(int descriptor);

    void Close(int descriptor);
}

/// <summary>An open large object.</summary>
internal sealed class LargeObjectDescriptor(int number, uint oid, bool writes)
{
    public uint Oid => oid;

    public long Position { get; set; }

    /// <summary>As <see cref="Oid"/>; 55000 unless it was opened for writing.</summary>
    public uint OidToWrite => writes ? oid
        : throw new DbException(SqlStates.ObjectNotInPrerequisiteState, $"large object descriptor {number} was not opened for writing");
}

/// <summary>PostgreSQL's functions for large objects, except those that use the server's files.</summary>
public static class LargeObjectFunctions
{
    /// <summary>PostgreSQL's limit, in bytes.</summary>
    internal const long MostBytes = 1L << 42;

    private const int WriteMode = 0x20000, ReadMode = 0x40000;

    private static readonly SqlType Oid = SqlType.Oid_, Int = SqlType.Int4, Long = SqlType.Int8, Bytes = SqlType.Bytea;

    private delegate Datum Body(ReadOnlySpan<Datum> arguments, ILargeObjects objects);

    /// <summary>They run statements, as stored functions do.</summary>
    internal static IReadOnlyList<FunctionDef> All { get; } =
    [
        Define("lo_creat", [Int], Oid, (_, objects) => Datum.Int(objects.Create(0))),
        Define("lo_create", [Oid], Oid, (a, objects) => Datum.Int(objects.Create((uint)a[0].AsInt))),
        Define("lo_from_bytea", [Oid, Bytes], Oid, FromBytes),
        Define("lo_unlink", [Oid], Int, (a, objects) => After(1, objects.Unlink, (uint)a[0].AsInt)),
        Define("lo_get", [Oid], Bytes, (a, objects) => Datum.Bytes(objects.Read((uint)a[0].AsInt, 0, MostBytes))),
        Define("lo_get", [Oid, Long, Int], Bytes, (a, objects) =>
            Datum.Bytes(objects.Read((uint)a[0].AsInt, Offset(a[1].AsInt), Length(a[2].AsInt)))),
        Define("lo_put", [Oid, Long, Bytes], SqlType.Void, Put),
        Define("lo_open", [Oid, Int], Int, Open),
        Define("lo_close", [Int], Int, (a, objects) => After(0, objects.Close, (int)a[0].AsInt)),
        Define("loread", [Int, Int], Bytes, Read),
        Define("lowrite", [Int, Bytes], Int, Write),
        Define("lo_lseek", [Int, Int, Int], Int, (a, objects) => Narrow(Seek(a, objects))),
        Define("lo_lseek64", [Int, Long, Int], Long, Seek),
        Define("lo_tell", [Int], Int, (a, objects) => Narrow(Datum.Int(objects.Find((int)a[0].AsInt).Position))),
        Define("lo_tell64", [Int], Long, (a, objects) => Datum.Int(objects.Find((int)a[0].AsInt).Position)),
        Define("lo_truncate", [Int, Int], Int, Truncate),
        Define("lo_truncate64", [Int, Long], Int, Truncate),
    ];

    /// <summary>The function that a function call message names; null for any other oid.</summary>
    public static FunctionDef? Find(uint oid) => All.FirstOrDefault(function => function.Oid == oid);

    internal static void Add(FunctionBuilder builder)
    {
        foreach (FunctionDef function in All)
        {
            builder.Add(function);
        }
    }

    private static FunctionDef Define(string name, SqlType[] parameters, SqlType result, Body body) => new()
    {
        Name = name,
        Parameters = parameters,
        Result = result,
        Volatility = Volatility.Volatile,
        Body = (arguments, context) => body(arguments, context.Feature<ILargeObjects>()),
    };

    private static Datum After<T>(int result, Action<T> step, T argument)
    {
        step(argument);
        return Datum.Int(result);
    }

    private static Datum FromBytes(ReadOnlySpan<Datum> a, ILargeObjects objects)
    {
        uint oid = objects.Create((uint)a[0].AsInt);
        objects.Write(oid, 0, a[1].AsBytes);
        return Datum.Int(oid);
    }

    private static Datum Put(ReadOnlySpan<Datum> a, ILargeObjects objects)
    {
        objects.Write((uint)a[0].AsInt, Offset(a[1].AsInt), a[2].AsBytes);
        return Datum.Text("");
    }

    private static Datum Open(ReadOnlySpan<Datum> a, ILargeObjects objects) => (a[1].AsInt & (ReadMode | WriteMode)) != 0
        ? Datum.Int(objects.Open((uint)a[0].AsInt, writes: (a[1].AsInt & WriteMode) != 0))
        : throw Invalid($"invalid flags for opening a large object: {a[1].AsInt}");

    private static Datum Read(ReadOnlySpan<Datum> a, ILargeObjects objects)
    {
        LargeObjectDescriptor open = objects.Find((int)a[0].AsInt);
        byte[] data = objects.Read(open.Oid, open.Position, Math.Max(a[1].AsInt, 0));
        open.Position += data.Length;
        return Datum.Bytes(data);
    }

    private static Datum Write(ReadOnlySpan<Datum> a, ILargeObjects objects)
    {
        LargeObjectDescriptor open = objects.Find((int)a[0].AsInt);
        ReadOnlyMemory<byte> data = a[1].AsBytes;
        objects.Write(open.OidToWrite, open.Position, data);
        open.Position += data.Length;
        return Datum.Int(data.Length);
    }

    private static Datum Seek(ReadOnlySpan<Datum> a, ILargeObjects objects)
    {
        LargeObjectDescriptor open = objects.Find((int)a[0].AsInt);
        long origin = a[2].AsInt switch
        {
            0 => 0,
            1 => open.Position,
            2 => objects.Size(open.Oid),
            var other => throw Invalid($"invalid whence setting: {other}"),
        };
        return Datum.Int(open.Position = Offset(unchecked(origin + a[1].AsInt)));
    }

    private static Datum Truncate(ReadOnlySpan<Datum> a, ILargeObjects objects)
    {
        objects.Truncate(objects.Find((int)a[0].AsInt).OidToWrite, Offset(a[1].AsInt));
        return Datum.Int(0);
    }

    private static Datum Narrow(Datum position) => position.AsInt <= int.MaxValue ? position
        : throw new DbException(SqlStates.NumericValueOutOfRange, "the position in the large object is out of range for type integer");

    private static long Offset(long offset) =>
        offset is >= 0 and <= MostBytes ? offset : throw Invalid($"invalid position in a large object: {offset}");

    private static long Length(long length) => length >= 0 ? length : throw Invalid("requested length cannot be negative");

    private static DbException Invalid(string message) => new(SqlStates.InvalidParameterValue, message);
}
