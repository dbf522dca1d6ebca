using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// Finds the partitions in which rows can pass some conditions. The planner asks with the constants, and each run asks again with all
/// values. Immutable.
/// </summary>
internal sealed class PartitionPruning
{
    private readonly BoundRange range;
    private readonly List<BoundExpression> keys;
    private readonly List<BoundExpression> operands = [];
    private readonly KeyCondition? condition;

    /// <param name="range">Of the named table.</param>
    public PartitionPruning(Partition named, BoundRange range, IEnumerable<BoundExpression> conditions)
    {
        (Named, this.range) = (named, range);
        BoundRange root = named.AsRoot(range);
        keys = [.. named.Router.Keys(column => root.ValueOf(column.Column)).Select(key => NormalForm.OfKey(Conditions.Bare(key)))];
        condition = All(conditions);
    }

    public Partition Named { get; }

    /// <summary>The partition keys of the tree over the range.</summary>
    public IReadOnlyList<BoundExpression> Keys => keys;

    /// <summary>The values that keys are compared with. Each is the same for all rows of a scan.</summary>
    public IReadOnlyList<BoundExpression> Operands => operands;

    /// <summary>The values of the operands that are constants.</summary>
    public Datum?[] Constants => [.. operands.Select(operand => (operand as BoundConstant)?.Value)];

    /// <summary>Returns the tables that may hold such rows, in the order of the partitions' bounds.</summary>
    /// <param name="values">Of <see cref="Operands"/>; null for one that is not known yet.</param>
    public List<Partition> Holders(Datum?[] values)
    {
        var holders = new List<Partition>();
        bool hasRoot = false;
        Add(Named);
        return holders;

        void Add(Partition partition)
        {
            StackGuard.Check();
            if (!partition.IsLeaf)
            {
                new PartitionChoice(partition, values).Of(condition).ForEach(Add);
            }
            else if (!(partition.IsInRoot && hasRoot))
            {
                hasRoot |= partition.IsInRoot;
                holders.Add(partition.Holder);
            }
        }
    }

    /// <summary>Estimates how many of so many holders a run reads. An equality on the whole key leaves one partition.</summary>
    public double Visited(int holders)
    {
        bool isFixed = !Named.IsLeaf && condition is KeyGroup { NeedsAll: true } all && Named.Router.PlacesOf(Named).All(key =>
            all.Parts.Any(part => part is ComparedKey { Operator: ComparisonOperator.Equal, IsArray: false } equal && equal.Key == key));
        return isFixed ? Math.Clamp((double)Named.Leaves.Count / Math.Max(1, Named.Children.Count), 1, Math.Max(1, holders)) : holders;
    }

    private static BoundExpression Normal(BoundExpression expression) => NormalForm.Of(Conditions.Bare(expression));

    private KeyGroup? All(IEnumerable<BoundExpression> terms) =>
        terms.SelectMany(term => DateBounds.Of(term).Append(term)).Select(Of).OfType<KeyCondition>().ToArray() is [_, ..] parts
            ? new KeyGroup(NeedsAll: true, parts)
            : null;

    private static KeyGroup? Any(IEnumerable<KeyCondition?> branches) =>
        branches.ToArray() is var parts && !parts.Contains(null) ? new KeyGroup(NeedsAll: false, parts!) : null;

    /// <summary>Null for a term that says nothing about a key.</summary>
    private KeyCondition? Of(BoundExpression term) => StackGuard.Checked(term) switch
    {
        BoundAnd and => All(and.Operands),
        BoundOr or => Any(or.Operands.Select(branch => All([branch]))),
        BoundIsNull { Negated: false } test when keys.IndexOf(Normal(test.Operand)) is >= 0 and var key => new NullKey(key),
        BoundComparison { Operator: not ComparisonOperator.NotEqual } compared =>
            Compare(compared.Left, compared.Operator, compared.Right)
                ?? Compare(compared.Right, Conditions.Flip(compared.Operator), compared.Left),
        BoundInList { Negated: false } list => Any(list.Items.Select(item => Compare(list.Operand, ComparisonOperator.Equal, item))),
        BoundQuantified { IsAll: false, Comparison: ComparisonOperator.Equal } any =>
            Compare(any.Left, ComparisonOperator.Equal, any.Array, isArray: true),
        BoundColumn flag => Compare(flag, ComparisonOperator.Equal, BoundConstant.True),
        BoundNot { Operand: BoundColumn flag } => Compare(flag, ComparisonOperator.Equal, BoundConstant.False),
        _ => null,
    };

    private ComparedKey? Compare(BoundExpression side, ComparisonOperator sign, BoundExpression value, bool isArray = false)
    {
        if (keys.IndexOf(Normal(side)) is not (>= 0 and var key))
        {
            return null;
        }

        // Bounds of char(n) ignore trailing blanks, which a comparison of texts does not.
        SqlType type = keys[key].Type;
        bool hasSameOrder = type.Kind is not (DatumKind.Array or DatumKind.Record)
            && (type != SqlType.Bpchar || sign == ComparisonOperator.Equal);
        if (!hasSameOrder || (isArray ? value.Type.Element : value.Type)?.Kind != type.Kind || !Conditions.IsFixedFor(value, range))
        {
            return null;
        }

        operands.Add(value);
        return new ComparedKey(key, sign, operands.Count - 1, isArray);
    }
}
