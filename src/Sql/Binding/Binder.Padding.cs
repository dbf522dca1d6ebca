using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

// Values of char(n) are stored with their padding, which does not count in comparisons.
// A column is compared as it is stored, so that its indexes serve: the other side gets the same padding.
public sealed partial class Binder
{
    private static readonly ConcurrentDictionary<(SqlType Type, int Length), Cast> Paddings = new();

    /// <summary>The text was written from a plan, whose operands are padded already.</summary>
    internal bool IsFragment { get; init; }

    /// <summary>The length that all values of a column have; 0 for a table's column without one; null for other expressions.</summary>
    private static int? PaddedLength(BoundExpression e) => e switch
    {
        BoundColumn column when column.Range.Columns[column.Column].TypeModifier is >= 4 and var modifier => modifier - 4,
        BoundColumn { Range.Table: not null } => 0,
        _ => null,
    };

    private BoundComparison MakeComparison(ComparisonOperator op, BoundExpression left, BoundExpression right)
    {
        if (left.Type != SqlType.Bpchar || right.Type != SqlType.Bpchar)
        {
            return new BoundComparison(op, left, right);
        }

        int? length = PaddedLength(left) is null or 0 ? PaddedLength(right) ?? PaddedLength(left) : PaddedLength(left);
        return new BoundComparison(op, Padded(left, length), Padded(right, length));
    }

    private BoundInList MakeInList(BoundExpression operand, BoundExpression[] items, bool isNegated)
    {
        int? length = PaddedLength(operand);
        return operand.Type == SqlType.Bpchar
            ? new BoundInList(Padded(operand, length), Array.ConvertAll(items, item => Padded(item, length)), isNegated)
            : new BoundInList(operand, items, isNegated);
    }

    private BoundQuantified QuantifyPadded(ComparisonOperator op, BoundExpression left, BoundExpression array, bool isAll)
    {
        int? length = PaddedLength(left);
        BoundLocal value = new(SqlType.Bpchar), element = new(SqlType.Bpchar);
        return new BoundQuantified(Padded(left, length), value, Padded(array, length), element, new BoundComparison(op, value, element), isAll, op);
    }

    /// <summary>Patterns are matched against the padding too.</summary>
    private static BoundExpression ForPattern(string name, BoundExpression e) =>
        e.Type == SqlType.Bpchar && name.TrimStart('!') is "~~" or "~~*" or "~" or "~*" ? new BoundRelabel(e, SqlType.Text) : e;

    /// <param name="length">As <see cref="PaddedLength"/> gives it. A column without a length holds values as they were given, and is asked by such.</param>
    private BoundExpression Padded(BoundExpression e, int? length)
    {
        if (IsFragment || (length is not null && PaddedLength(e) == length) || (length == 0 && e is BoundConstant or BoundParameter))
        {
            return e;
        }

        Cast cast = Paddings.GetOrAdd((e.Type, length ?? 0), key => new Cast(key.Type, key.Type, CastContext.Implicit, (value, _) => Pad(value, key.Length)));
        return Fold(new BoundCast(e, e.Type, cast));
    }

    internal static Datum Pad(Datum value, int length)
    {
        StackGuard.Check();
        if (value.Kind == DatumKind.Array)
        {
            return Datum.Array(value.AsArray with { Elements = Array.ConvertAll(value.AsArray.Elements, element => element.IsNull ? element : Pad(element, length)) });
        }

        string text = value.AsText.TrimEnd(' ');
        return Datum.Text(text.PadRight(length + text.Count(char.IsLowSurrogate)));
    }
}
