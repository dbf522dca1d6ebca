using System.Buffers.Binary;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// The system column <c>ctid</c>, by which postgres_fdw names a row and migrations tell equal rows apart. Rows have no place in a file, so
/// it is the row's key in 48 bits.
///
/// 1. A key of one integer, or the hidden row id, is the number itself if it fits.
/// 2. Any other key is hashed, and the value carries the key (<see cref="PositionValue.Key"/>). So a collision never confuses two rows.
/// </summary>
internal static class RowAddress
{
    public const string Column = "ctid";

    /// <summary>Negative keys count upwards from the first number, and hashes of larger integers from the second.</summary>
    private const long FirstOfNegative = 1L << 47, FirstOfLarge = (1L << 48) - (1L << 44), LeastKey = FirstOfNegative - FirstOfLarge;

    private static readonly FunctionDef OfInteger = new() { Name = Column, Parameters = [SqlType.Int8], Result = SqlType.Tid };

    private static readonly FunctionDef OfOthers = new() { Name = Column, Parameters = [SqlType.Any], Result = SqlType.Tid };

    /// <summary>Stable, so that the session's instance computes it and other replicasets get a number.</summary>
    private static readonly FunctionDef ToKey =
        new() { Name = "key_of_ctid", Parameters = [SqlType.Tid], Result = SqlType.Int8, Volatility = Volatility.Stable };

    /// <summary>The system column of a table's range; null for any other range.</summary>
    public static BoundCall? ColumnOf(BoundRange range)
    {
        if (range.Table is not { PrimaryIndex: { } primary } table)
        {
            return null;
        }

        IEnumerable<int> ordinals = RowKeys.LacksRowIds(table) ? table.RowKey
            : RowKeys.IdOrdinal(table) is >= 0 and var rowId ? [rowId]
            : primary.Parts.Select(part => part.Ordinal);
        BoundExpression[] key = [.. ordinals.Select(range.ValueOf)];
        if (key is [{ Type.IsInteger: true }])
        {
            return Call(OfInteger, key, (values, _) => Of(values[0].AsInt));
        }

        ColumnCodec[] codecs = [.. ordinals.Select(ordinal => TableCodecs.Of(table.Columns[ordinal]))];
        return Call(OfOthers, key, (values, _) =>
        {
            var bytes = new Storage.Files.MsgPackWriter(32);
            for (int i = 0; i < codecs.Length; i++)
            {
                codecs[i].Write(values[i], bytes);
            }

            return Hashed(bytes.ToArray(), 0, FirstOfNegative);
        });
    }

    /// <summary><c>ctid = value</c> as a condition on the key, which the primary index answers; null for other comparisons.</summary>
    public static BoundExpression? OnKey(BoundComparison comparison) =>
        (comparison.Operator, AddressIn(comparison.Left), AddressIn(comparison.Right)) switch
        {
            (not ComparisonOperator.Equal, _, _) => null,
            (_, { } left, { } right) => !HaveAlikeKeys(left, right) ? null
                : new BoundAnd([.. left.Arguments.Zip(right.Arguments, (one, other) => comparison with { Left = one, Right = other })]),
            (_, { } left, null) when IsOfInteger(left) => comparison with { Left = left.Arguments[0], Right = KeyOf(comparison.Right) },
            (_, null, { } right) when IsOfInteger(right) => comparison with { Left = KeyOf(comparison.Left), Right = right.Arguments[0] },
            _ => null,
        };

    /// <summary>The two sides of <c>ctid IN (SELECT ctid ...)</c> over keys of one column; null for other forms.</summary>
    public static (BoundExpression Key, BoundQuery Keys)? OnKeys(BoundExpression operand, BoundQuery query)
    {
        if (AddressIn(operand) is not { Arguments: [var key] } address
            || query.Body is not BoundSelect { IsGrouped: false, IsDistinct: false, DistinctOn.Count: 0, HasWindows: false } select
            || AddressIn(select.Targets[0].Expression) is not { Arguments: [var inner] } selected || !HaveAlikeKeys(address, selected)
            || query.OrderBy.Any(sort => sort.Target == 0))
        {
            return null;
        }

        var target = new BoundTarget(inner, new ResultColumn(Column, inner.Type));
        return (key, QueryOutputs.WithBody(query, QueryOutputs.WithTargets(select, [target, .. select.Targets.Skip(1)])));
    }

    private static BoundCall? AddressIn(BoundExpression expression) =>
        expression is BoundCall call && (IsOfInteger(call) || ReferenceEquals(call.Function.Definition, OfOthers)) ? call : null;

    private static bool IsOfInteger(BoundCall call) => ReferenceEquals(call.Function.Definition, OfInteger);

    private static bool HaveAlikeKeys(BoundCall left, BoundCall right) =>
        left.Arguments.Select(Wide).SequenceEqual(right.Arguments.Select(Wide));

    private static SqlType Wide(BoundExpression part) => NarrowIntegers.Wide(part.Type);

    private static BoundCall KeyOf(BoundExpression address) =>
        Call(ToKey, [address], (tid, _) => Datum.Int(KeyAt(tid[0].As<PositionValue>())));

    private static long KeyAt(PositionValue address) => (long)address.Number switch
    {
        < FirstOfNegative and var number => number,
        var number when number < FirstOfLarge || number >> 16 == uint.MaxValue => FirstOfNegative - 1 - number,
        _ => address.Key is { } key ? BinaryPrimitives.ReadInt64BigEndian(key) : throw new DbException(
            SqlStates.FeatureNotSupported, "a row whose integer key needs more than 48 bits cannot be found by a written ctid",
            hint: "Use the primary key."),
    };

    private static Datum Of(long key)
    {
        if (key is >= LeastKey and < FirstOfNegative)
        {
            return PositionValue.Tid((ulong)(key >= 0 ? key : FirstOfNegative - 1 - key));
        }

        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, key);

        // Tools take block 4294967295 for the end of a table, so it stays empty.
        return Hashed(bytes, FirstOfLarge, (1L << 48) - FirstOfLarge - (1L << 16));
    }

    /// <summary>The offset is never 0, because tools use that offset for the bounds of ranges.</summary>
    private static Datum Hashed(byte[] key, long first, long count)
    {
        ulong number = (ulong)first + (PostgresHash.Of(key, seed: 0) % (ulong)count);
        return Datum.Custom(new PositionValue(SqlType.Tid, (ushort)number == 0 ? number + 1 : number) { Key = key });
    }

    private static BoundCall Call(FunctionDef definition, BoundExpression[] arguments, ScalarBody body)
    {
        var function = new ResolvedFunction
        {
            Definition = definition,
            ArgumentTypes = [.. arguments.Select(argument => argument.Type)],
            ResultType = definition.Result,
            Body = body,
        };
        return new BoundCall(function, arguments, definition.Result);
    }
}
