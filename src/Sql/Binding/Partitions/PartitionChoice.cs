using System.Collections;
using Picodata.Core;

namespace Picodata.Sql;

/// <summary>Chooses the partitions of one table whose bounds allow a <see cref="KeyCondition"/>. It may choose too many.</summary>
/// <param name="values">Of the condition's operands; null for one that is not known.</param>
internal readonly struct PartitionChoice(Partition parent, Datum?[] values)
{
    private readonly PartitionFinder finder = parent.Finder;
    private readonly IReadOnlyList<int> keys = parent.Router.PlacesOf(parent);

    /// <summary>In the order of their bounds.</summary>
    public List<Partition> Of(KeyCondition? condition)
    {
        if (condition is KeyGroup { NeedsAll: true } all && WholeKey(all) is { } key)
        {
            return finder.Find(key) is { } only ? [only] : [];
        }

        BitArray? allowed = condition is null ? null : Allowed(condition);
        var chosen = new List<Partition>();
        for (int place = 0; place < finder.InOrder.Count; place++)
        {
            if (allowed?[place] != false)
            {
                chosen.Add(finder.InOrder[place]);
            }
        }

        return chosen;
    }

    /// <summary>Has a bit for each partition of <see cref="PartitionFinder.InOrder"/>. Null stands for all.</summary>
    private BitArray? Allowed(KeyCondition condition)
    {
        StackGuard.Check();
        return condition switch
        {
            KeyGroup { NeedsAll: true } all => WholeKey(all) is { } key ? With(None(), finder.Find(key)) : InAll(all.Parts),
            KeyGroup any => InAny(any.Parts),
            NullKey test when keys is [var only] && only == test.Key => With(None(), finder.Find([Part(0, Datum.Null)])),
            ComparedKey compared when compared.Key == keys[0] && values[compared.Operand] is { } value =>
                value.IsNull ? None() : compared.IsArray ? InArray(value.AsArray) : Compared(compared.Operator, value, None()),
            _ => null,
        };
    }

    private BitArray? InAll(KeyCondition[] parts)
    {
        BitArray? allowed = null;
        foreach (KeyCondition part in parts)
        {
            allowed = Allowed(part) is { } own ? allowed?.And(own) ?? own : allowed;
        }

        return allowed;
    }

    private BitArray? InAny(KeyCondition[] parts)
    {
        BitArray? allowed = None();
        for (int i = 0; i < parts.Length && allowed is not null; i++)
        {
            allowed = Allowed(parts[i])?.Or(allowed);
        }

        return allowed;
    }

    private BitArray? InArray(DatumArray array)
    {
        BitArray? allowed = None();
        foreach (Datum element in array.Elements)
        {
            allowed = allowed is null || element.IsNull ? allowed : Compared(ComparisonOperator.Equal, element, allowed);
        }

        return allowed;
    }

    /// <summary>The key whose parts all equal known values; null if there is none.</summary>
    private BoundValue[]? WholeKey(KeyGroup all)
    {
        var key = new BoundValue[keys.Count];
        for (int i = 0; i < key.Length; i++)
        {
            if (EqualValue(all, keys[i]) is not { } value)
            {
                return null;
            }

            key[i] = Part(i, value);
        }

        return key;
    }

    private Datum? EqualValue(KeyGroup all, int key)
    {
        foreach (KeyCondition part in all.Parts)
        {
            if (part is ComparedKey { Operator: ComparisonOperator.Equal, IsArray: false } equal && equal.Key == key
                && values[equal.Operand] is { IsNull: false } value)
            {
                return value;
            }
        }

        return null;
    }

    /// <summary>Adds the partitions in which the first part of the key can compare so with a value.</summary>
    private BitArray? Compared(ComparisonOperator sign, Datum value, BitArray allowed)
    {
        BoundValue operand = Part(0, value);
        if (sign == ComparisonOperator.Equal && keys.Count == 1)
        {
            return With(allowed, finder.Find([operand]));
        }

        if (parent.Table.PartitionKey!.Method == "hash")
        {
            return null;
        }

        for (int place = 0; place < finder.InOrder.Count; place++)
        {
            allowed[place] |= Allows(finder.InOrder[place].Bound, sign, operand);
        }

        return allowed;
    }

    private static bool Allows(PartitionBound bound, ComparisonOperator sign, BoundValue operand)
    {
        if (bound.Kind == Parsing.BoundKind.List)
        {
            return Array.Exists(bound.Values, one => !one.Value.IsNull && Holds(DatumComparer.Compare(one.Value, operand.Value), sign));
        }

        if (bound.Kind != Parsing.BoundKind.Range)
        {
            return true;
        }

        // The upper end of a range does not belong to it. Its first part does if the key has further parts.
        int lowest = PartitionBound.Compare(bound.Values.AsSpan(0, 1), [operand]);
        int highest = PartitionBound.Compare(bound.To.AsSpan(0, 1), [operand]);
        bool reachesUp = highest > 0 || (highest == 0 && bound.To.Length > 1);
        return sign switch
        {
            ComparisonOperator.Equal => lowest <= 0 && reachesUp,
            ComparisonOperator.Less or ComparisonOperator.LessOrEqual => Holds(lowest, sign),
            _ => reachesUp,
        };
    }

    private static bool Holds(int order, ComparisonOperator sign) => sign switch
    {
        ComparisonOperator.Less => order < 0,
        ComparisonOperator.LessOrEqual => order <= 0,
        ComparisonOperator.Greater => order > 0,
        _ => order >= 0,
    };

    private BoundValue Part(int part, Datum value) => BoundValue.Of(value, parent.KeyTypes[part]);

    private BitArray None() => new(finder.InOrder.Count);

    private BitArray With(BitArray allowed, Partition? partition)
    {
        if (partition is not null)
        {
            allowed[finder.PlaceOf(partition)] = true;
        }

        return allowed;
    }
}
