using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Finds the partition of a row through all levels of a tree, and gives the expressions that do so in a statement.</summary>
internal sealed class PartitionRouter
{
    private readonly Partition root;

    /// <summary>The keys of all levels, each once, over the root's columns.</summary>
    private readonly List<BoundExpression> keys = [];

    /// <summary>For each partitioned table, where its key is among <see cref="keys"/>.</summary>
    private readonly Dictionary<Partition, int[]> places = [];

    /// <summary>Calls are equal when they have the same definition.</summary>
    private readonly ConcurrentDictionary<Partition, ResolvedFunction> tests = new();
    private readonly ResolvedFunction tableOid;

    public PartitionRouter(Partition root)
    {
        this.root = root;
        BoundRange range = Binder.TableSource(root.Table).Range;
        foreach (Partition parent in root.Tree.Where(partition => !partition.IsLeaf))
        {
            BoundExpression[] own = parent.KeysOver(range);
            keys.AddRange([.. own.Except(keys)]);
            places[parent] = Array.ConvertAll(own, keys.IndexOf);
        }

        tableOid = Function("tableoid", SqlType.Oid_, (values, _) => Datum.Int(Find(values).Table.Oid));
    }

    /// <summary>What <see cref="Find"/> takes the values of.</summary>
    /// <param name="column">Gives what stands for a column of the root.</param>
    public BoundExpression[] Keys(Func<BoundColumn, BoundExpression> column) =>
        [.. keys.Select(key => ExpressionRewriter.Rewrite(key, node => node is BoundColumn found ? column(found) : null))];

    /// <summary>The leaf of a row; or the partitioned table that has no partition for it.</summary>
    public Partition Find(ReadOnlySpan<Datum> values)
    {
        Partition found = root;
        while (!found.IsLeaf && found.Finder.Find(KeyOf(found, values)) is { } below)
        {
            found = below;
        }

        return found;
    }

    /// <summary>The positions of one table's key among the values of <see cref="Keys"/>.</summary>
    public IReadOnlyList<int> PlacesOf(Partition parent) => places[parent];

    /// <summary>One table's key out of the values of <see cref="Keys"/>.</summary>
    public BoundValue[] KeyOf(Partition parent, ReadOnlySpan<Datum> values)
    {
        int[] own = places[parent];
        var key = new BoundValue[own.Length];
        for (int i = 0; i < key.Length; i++)
        {
            key[i] = BoundValue.Of(values[own[i]], parent.KeyTypes[i]);
        }

        return key;
    }

    /// <summary>The system column <c>tableoid</c> of a range that has the root's columns.</summary>
    public BoundCall TableOid(BoundRange range) => Call(tableOid, range);

    /// <summary>True for the rows of a partition; null for the root. Bounds become comparisons where they can, which indexes and other replicasets answer.</summary>
    public BoundExpression? Condition(Partition partition, BoundRange range)
    {
        var terms = new List<BoundExpression>();
        bool isExact = true;
        for (Partition level = partition; level.Parent is { } parent; level = parent)
        {
            isExact &= AddComparisons(level.Bound, parent.KeysOver(range)[0], terms);
        }

        if (!isExact)
        {
            terms.Add(Call(tests.GetOrAdd(partition, own => Function("is_in_partition", SqlType.Bool, (values, _) => Datum.Bool(own.Holds(Find(values))))), range));
        }

        return Conditions.Join(terms);
    }

    /// <summary>Adds what follows from a bound for the first part of the key; true when that says all.</summary>
    private static bool AddComparisons(PartitionBound bound, BoundExpression key, List<BoundExpression> terms)
    {
        if (key.Type == SqlType.Bpchar || key.Type.Kind is DatumKind.Array or DatumKind.Record)
        {
            return false;
        }

        if (bound.Kind == BoundKind.List && Array.TrueForAll(bound.Values, one => !one.Value.IsNull))
        {
            terms.Add(bound.Values is [var only] ? Compare(ComparisonOperator.Equal, only) : new BoundInList(key, [.. bound.Values.Select(one => new BoundConstant(one.Value, key.Type))], false));
            return true;
        }

        if (bound.Kind != BoundKind.Range)
        {
            return false;
        }

        terms.Add(bound.Values[0].Infinity == 0 ? Compare(ComparisonOperator.GreaterOrEqual, bound.Values[0]) : new BoundIsNull(key, Negated: true));
        if (bound.To[0].Infinity == 0)
        {
            terms.Add(Compare(bound.To.Length == 1 ? ComparisonOperator.Less : ComparisonOperator.LessOrEqual, bound.To[0]));
        }

        return bound.To.Length == 1;

        BoundExpression Compare(ComparisonOperator sign, BoundValue value) => new BoundComparison(sign, key, new BoundConstant(value.Value, key.Type));
    }

    private BoundCall Call(ResolvedFunction function, BoundRange range) => new(function, Keys(column => range.ValueOf(column.Column)), function.ResultType);

    private ResolvedFunction Function(string name, SqlType result, ScalarBody body) => new()
    {
        Definition = new FunctionDef { Name = name, Parameters = [SqlType.Any], Result = result, IsStrict = false },
        ArgumentTypes = [.. keys.Select(key => key.Type)],
        ResultType = result,
        Body = body,
    };
}
