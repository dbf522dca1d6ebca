using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>Maps the elements of an exclusion constraint to the keys of its tree, and back.</summary>
internal static class ExclusionKeys
{
    /// <summary>The keys in the order of the tree, each range as a <see cref="RangeKey"/>. Other indexes keep their keys.</summary>
    public static IndexExpressions InTree(IndexDefinition definition, IndexExpressions declared)
    {
        return !definition.IsExclusion ? declared : declared with { Keys = [.. ExclusionOperators.TreeOrder(definition.Keys).Select(Key)] };

        BoundExpression Key(int place) => ExclusionOperators.IsOfRanges(definition.Keys[place].Operator)
            ? new BoundCall(RangeKey.FunctionFor(declared.Keys[place].Type), [declared.Keys[place]], SqlType.Bytea)
            : declared.Keys[place];
    }

    /// <summary>The keys of a computed index as its definition lists them; null for an index of plain columns.</summary>
    public static IndexExpressions? Declared(TableIndex index)
    {
        if (index.Expressions?.Value is not { } inTree || !index.IsExclusion)
        {
            return index.Expressions?.Value;
        }

        int[] order = ExclusionOperators.TreeOrder(index.Keys);
        return inTree with { Keys = [.. index.Keys.Select((key, place) => Element(key, inTree.Keys[Array.IndexOf(order, place)]))] };

        static BoundExpression Element(IndexKey key, BoundExpression stored) =>
            ExclusionOperators.IsOfRanges(key.Operator) ? ((BoundCall)stored).Arguments[0] : stored;
    }
}
