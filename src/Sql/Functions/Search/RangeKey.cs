using System.Buffers;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>
/// A range or multirange as a key of an exclusion constraint's tree. Rows store these bytes, so the format must not change.
///
/// 1. The key starts with the term (<see cref="RangeTerms"/>) of the smallest range that covers the value.
/// 2. The stored form of the value follows, so that a check evaluates none of the user's expressions.
/// 3. An empty value has the key NULL, because it conflicts with nothing.
/// </summary>
internal static class RangeKey
{
    /// <summary>The function that computes the keys of one type. SQL cannot name it.</summary>
    public static ResolvedFunction FunctionFor(SqlType type)
    {
        var codec = (CustomCodec)TypeCodec.For(type);
        ScalarBody body = (arguments, _) => Of(arguments[0], codec);
        var definition = new FunctionDef
        {
            Name = "range_key",
            Parameters = [type],
            Result = SqlType.Bytea,
            Body = body,
            Volatility = Volatility.Immutable,
            IsStrict = true,
        };
        return new ResolvedFunction { Definition = definition, ArgumentTypes = [type], ResultType = SqlType.Bytea, Body = body };
    }

    public static Datum ValueOf(ReadOnlySpan<byte> key, SqlType type) =>
        ((CustomCodec)TypeCodec.For(type)).ReadStored(key[RangeTerms.TermLength..]);

    /// <summary>The first and the last point of a value that is not empty.</summary>
    public static (ulong First, ulong Last) EndsOf(in Datum value)
    {
        RangePart[] parts = value.As<RangeValue>().Parts;
        return (RangeTerms.PointOf(parts[0].Lower), RangeTerms.PointOf(parts[^1].Upper));
    }

    private static Datum Of(in Datum value, CustomCodec codec)
    {
        if (value.As<RangeValue>().Parts.Length == 0)
        {
            return Datum.Null;
        }

        (ulong first, ulong last) = EndsOf(value);
        var key = new ArrayBufferWriter<byte>(64);
        key.Write(RangeTerms.Term(RangeTerms.LevelOf(first, last), first));
        codec.WriteStored(value, key);
        return Datum.Bytes(key.WrittenSpan.ToArray());
    }
}
