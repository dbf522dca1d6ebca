using Picodata.Core;
using Picodata.Sql.Execution;

namespace Picodata.Sql.Functions;

/// <summary>Makes arrays of a given shape, and assigns to their elements and slices. Subscripts that do not fit are 2202E.</summary>
internal static class ArrayShapes
{
    private const int MostDimensions = 6;
    private const int MostElements = 16_000_000;

    /// <summary>54000 for more dimensions than an array can have.</summary>
    internal static void CheckDimensions(int count)
    {
        if (count > MostDimensions)
        {
            throw new DbException(SqlStates.ProgramLimitExceeded, $"number of array dimensions ({count}) exceeds the maximum allowed ({MostDimensions})");
        }
    }

    /// <summary>array_fill(value, lengths [, lower bounds]).</summary>
    internal static Datum Fill(SqlType type, ReadOnlySpan<Datum> arguments)
    {
        long[] lengths = Numbers(arguments[1]);
        long[] lowers = arguments.Length > 2 ? Numbers(arguments[2]) : [.. lengths.Select(_ => 1L)];
        DatumArray array = lowers.Length == lengths.Length ? OfNulls(type, lowers, lengths) : throw WrongCount();
        Array.Fill(array.Elements, arguments[0]);
        return Datum.Array(array);
    }

    /// <summary>array_agg of arrays: they become one with a dimension more.</summary>
    internal static Datum Stack(Datum[] arrays) =>
        Array.Exists(arrays, array => array.IsNull) ? throw new DbException(SqlStates.NullValueNotAllowed, "cannot accumulate null arrays")
        : arrays[0].AsArray.Elements.Length == 0 ? throw Misfit("cannot accumulate empty arrays")
        : Datum.Array(Nest(arrays, arrays[0].AsArray.ElementType));

    /// <summary>
    /// A copy with <paramref name="values"/> in the places that the subscripts name; a missing end is that of the array.
    /// An empty array takes the shape of the subscripts. One of a single dimension grows, with NULLs in the gap.
    /// </summary>
    internal static DatumArray Assign(DatumArray array, (int? From, int? To)[] subscripts, Datum[] values, bool isSlice)
    {
        int dimensions = array.Elements.Length == 0 ? subscripts.Length : array.Lengths.Length;
        if (isSlice ? subscripts.Length > dimensions : subscripts.Length != dimensions)
        {
            throw WrongCount();
        }

        if (array.Elements.Length == 0 && Array.Exists(subscripts, each => each.From is null || each.To is null))
        {
            throw Misfit("array slice subscript must provide both boundaries");
        }

        long[] from = new long[dimensions], lengths = new long[dimensions];
        for (int i = 0; i < dimensions; i++)
        {
            from[i] = subscripts.ElementAtOrDefault(i).From ?? array.LowerBounds[i];
            lengths[i] = (subscripts.ElementAtOrDefault(i).To ?? End(array, i) - 1) - from[i] + 1;
        }

        DatumArray result = array.Elements.Length == 0 ? OfNulls(array.ElementType, from, lengths) : Covering(array, from, lengths);
        int next = 0;
        if (result.Elements.Length > 0)
        {
            Put(0, 0);
        }

        return result;

        void Put(int dimension, long position)
        {
            StackGuard.Check();
            if (dimension == dimensions)
            {
                result.Elements[position] = next < values.Length ? values[next++] : throw Misfit("source array too small");
                return;
            }

            for (long i = 0; i < lengths[dimension]; i++)
            {
                Put(dimension + 1, (position * result.Lengths[dimension]) + from[dimension] - result.LowerBounds[dimension] + i);
            }
        }
    }

    private static long End(DatumArray array, int dimension) => (long)array.LowerBounds[dimension] + array.Lengths[dimension];

    private static DatumArray Covering(DatumArray array, long[] from, long[] lengths)
    {
        if (lengths.Min() < 1)
        {
            throw Misfit("upper bound cannot be less than lower bound");
        }

        if (from.Length > 1)
        {
            return Enumerable.Range(0, from.Length).All(i => from[i] >= array.LowerBounds[i] && from[i] + lengths[i] <= End(array, i))
                ? array with { Elements = [.. array.Elements] }
                : throw Misfit("array subscript out of range");
        }

        long lower = Math.Min(from[0], array.LowerBounds[0]);
        DatumArray grown = OfNulls(array.ElementType, [lower], [Math.Max(from[0] + lengths[0], End(array, 0)) - lower]);
        array.Elements.CopyTo(grown.Elements, array.LowerBounds[0] - lower);
        return grown;
    }

    private static DatumArray OfNulls(SqlType type, long[] lowers, long[] lengths)
    {
        CheckDimensions(lengths.Length);
        long count = lengths.Length == 0 ? 0 : 1;
        for (int i = 0; i < lengths.Length; i++)
        {
            count = lengths[i] is >= 0 and <= MostElements && count * lengths[i] <= MostElements
                ? count * lengths[i]
                : throw new DbException(SqlStates.ProgramLimitExceeded, $"array size exceeds the maximum allowed ({MostElements})");
            if (lowers[i] < int.MinValue || lowers[i] > int.MaxValue - lengths[i])
            {
                throw new DbException(SqlStates.ProgramLimitExceeded, $"array lower bound is too large: {lowers[i]}");
            }
        }

        RunningStatement.RequireRoom(count * 24);
        return count == 0 ? DatumArray.Of(type) : new DatumArray(type, new Datum[count], [.. lengths.Select(n => (int)n)], [.. lowers.Select(n => (int)n)]);
    }

    private static long[] Numbers(Datum array)
    {
        if (array.IsNull || Array.Exists(array.AsArray.Elements, number => number.IsNull))
        {
            throw new DbException(SqlStates.NullValueNotAllowed, "dimension array or low bound array cannot be null");
        }

        return array.AsArray.Lengths.Length > 1 ? throw WrongCount() : Array.ConvertAll(array.AsArray.Elements, number => number.AsInt);
    }

    internal static DbException WrongCount() => Misfit("wrong number of array subscripts");

    private static DbException Misfit(string message) => new(SqlStates.ArraySubscriptError, message);

    /// <summary>Puts arrays of equal shape side by side as one with a dimension more.</summary>
    public static DatumArray Nest(Datum[] arrays, SqlType elementType)
    {
        int[]? shape = null;
        var all = new List<Datum>();
        foreach (Datum array in arrays)
        {
            int[] lengths = array.IsNull ? [] : array.AsArray.Lengths;
            if (shape is not null && (!lengths.AsSpan().SequenceEqual(shape) || (shape.Length > 0 && !array.AsArray.LowerBounds.SequenceEqual(arrays[0].AsArray.LowerBounds))))
            {
                throw new DbException(SqlStates.ArraySubscriptError, "multidimensional arrays must have array expressions with matching dimensions");
            }

            shape = lengths;
            CheckDimensions(shape.Length + 1);
            all.AddRange(array.IsNull ? [] : array.AsArray.Elements);
        }

        return shape is null || shape.Length == 0
            ? DatumArray.Of(elementType)
            : new DatumArray(elementType, [.. all], [arrays.Length, .. shape], [1, .. arrays[0].AsArray.LowerBounds]);
    }
}
