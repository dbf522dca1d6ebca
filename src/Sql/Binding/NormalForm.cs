using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>One form for the spellings of an expression that have the same value in every row. It is for comparing, and is never run.</summary>
internal static class NormalForm
{
    /// <summary>Stands for every stored function, whose definition each binder makes anew. Its first argument tells which one is meant.</summary>
    private static readonly ResolvedFunction AnyStored = new()
    {
        Definition = new FunctionDef { Name = "stored", Parameters = [], Result = SqlType.Any, IsStrict = false },
        ArgumentTypes = [],
        ResultType = SqlType.Any,
    };

    public static BoundExpression Of(BoundExpression expression)
    {
        StackGuard.Check();
        return ExpressionRewriter.Rewrite(expression, node => node switch
        {
            BoundSubquery => node,
            BoundRelabel relabel when Widest(relabel.Type) == Widest(relabel.Operand.Type) => Of(relabel.Operand),
            BoundConstant constant => constant with { Type = Widest(constant.Type) },
            BoundCall { Function: { Definition.Stored: { } stored, IsImmutable: true } } call =>
                new BoundCall(AnyStored, [new BoundConstant(Datum.Text($"{stored.Function.Id} {stored.Variant}"), SqlType.Text), .. call.Arguments.Select(Of)], call.Type),
            BoundCall { Function.Cast: { } cast, Arguments: [var operand] } => Of(cast.Apply is null ? new BoundRelabel(operand, node.Type) : new BoundCast(operand, node.Type, cast)),
            BoundCall { Operator: not ("<<" or ">>") } call when NarrowArithmetic.IsChecked(call) => Of(NarrowArithmetic.Unchecked(call)),
            BoundCast { IsExplicit: true, TypeModifier: < 0 } cast => Of(cast with { IsExplicit = false }),
            BoundInList { Items: [var only] } list => Of(new BoundComparison(list.Negated ? ComparisonOperator.NotEqual : ComparisonOperator.Equal, list.Operand, only)),
            BoundQuantified { IsAll: false, Comparison: ComparisonOperator.Equal } or BoundQuantified { IsAll: true, Comparison: ComparisonOperator.NotEqual }
                when node is BoundQuantified test && Elements(test.Array) is { Count: > 0 } items => Of(new BoundInList(test.Left, items, test.IsAll)),
            _ => null,
        });
    }

    /// <summary>
    /// The form of a key or predicate whose values are stored. If these have depended on the writer's settings or on names in the catalog,
    /// the form equals no expression of a query.
    /// </summary>
    public static BoundExpression OfKey(BoundExpression key) =>
        ExpressionRewriter.Any(key, node => node is BoundCall { Function.PrintsBySession: true })
            ? new BoundCall(AnyStored, [], key.Type)
            : Of(key);

    /// <summary>The type that holds the same values: text for varchar, bigint for the other integers.</summary>
    private static SqlType Widest(SqlType type) => type == SqlType.Varchar ? SqlType.Text : type.IsArray ? type : NarrowIntegers.Wide(type);

    /// <summary>The elements of an array that is written out; else null.</summary>
    private static IReadOnlyList<BoundExpression>? Elements(BoundExpression array)
    {
        StackGuard.Check();
        return array switch
        {
            BoundConstant { Value.Kind: DatumKind.Array } constant => [.. constant.Value.AsArray.Elements.Select(element => new BoundConstant(element, array.Type.Element!))],
            BoundArray { IsNested: false } written => written.Elements,
            BoundRelabel relabel when KeepsElements(relabel.Operand.Type, array.Type) => Elements(relabel.Operand),
            BoundCast { TypeModifier: < 0 } cast when cast.Operand.Type.Element == SqlType.Varchar && KeepsElements(cast.Operand.Type, array.Type) => Elements(cast.Operand),
            _ => null,
        };
    }

    private static bool KeepsElements(SqlType from, SqlType to) => from.IsArray && to.IsArray && Widest(from.Element!) == Widest(to.Element!);
}
