using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>
/// Binds comparisons of <c>char(n)</c> values, which are stored with padding that comparisons ignore. A column is compared as stored, so
/// that its indexes apply; the other operand gets the same padding.
/// </summary>
internal static class CharPadding
{
    private const int SweepEvery = 1024;

    /// <summary>Equal expressions must share the cast object. The references are weak, because users choose the lengths.</summary>
    private static readonly Dictionary<(SqlType Type, int Length), WeakReference<Cast>> Paddings = [];

    public static BoundComparison MakeComparison(BindingContext context, ComparisonOperator op, BoundExpression left, BoundExpression right)
    {
        if (left.Type != SqlType.Bpchar || right.Type != SqlType.Bpchar)
        {
            return new BoundComparison(op, left, right);
        }

        int? length = PaddedLength(left) is null or 0 ? PaddedLength(right) ?? PaddedLength(left) : PaddedLength(left);
        return new BoundComparison(op, Padded(context, left, length), Padded(context, right, length));
    }

    public static BoundInList MakeInList(BindingContext context, BoundExpression operand, BoundExpression[] items, bool isNegated)
    {
        int? length = PaddedLength(operand);
        return operand.Type == SqlType.Bpchar
            ? new BoundInList(Padded(context, operand, length), Array.ConvertAll(items, item => Padded(context, item, length)), isNegated)
            : new BoundInList(operand, items, isNegated);
    }

    public static BoundQuantified QuantifyPadded(
        BindingContext context, ComparisonOperator op, BoundExpression left, BoundExpression array, bool isAll)
    {
        int? length = PaddedLength(left);
        BoundLocal value = new(SqlType.Bpchar), element = new(SqlType.Bpchar);
        return new BoundQuantified(
            Padded(context, left, length), value, Padded(context, array, length), element, new BoundComparison(op, value, element), isAll,
            op);
    }

    /// <summary>Keeps the padding for a pattern match, in which it counts.</summary>
    public static BoundExpression ForPattern(string name, BoundExpression e) =>
        e.Type == SqlType.Bpchar && name.TrimStart('!') is "~~" or "~~*" or "~" or "~*" ? new BoundRelabel(e, SqlType.Text) : e;

    public static Datum Pad(Datum value, int length)
    {
        StackGuard.Check();
        if (value.Kind == DatumKind.Array)
        {
            Datum[] padded = Array.ConvertAll(value.AsArray.Elements, element => element.IsNull ? element : Pad(element, length));
            return Datum.Array(value.AsArray with { Elements = padded });
        }

        string text = value.AsText.TrimEnd(' ');
        return Datum.Text(text.PadRight(length + text.Count(char.IsLowSurrogate)));
    }

    /// <summary>
    /// Returns the length of all values of a column, 0 for a table column without a length, and null for other expressions.
    /// </summary>
    private static int? PaddedLength(BoundExpression e) => e switch
    {
        BoundColumn column when column.Range.Columns[column.Column].TypeModifier is >= 4 and var modifier => modifier - 4,
        BoundColumn { Range.Table: not null } => 0,
        _ => null,
    };

    /// <param name="length">
    /// From <see cref="PaddedLength"/>. A column without a length stores and compares values as they were given.
    /// </param>
    private static BoundExpression Padded(BindingContext context, BoundExpression e, int? length)
    {
        if (context.Options.IsFragment || (length is not null && PaddedLength(e) == length)
            || (length == 0 && e is BoundConstant or BoundParameter))
        {
            return e;
        }

        return ConstantFolding.FoldCast(context, new BoundCast(e, e.Type, PaddingTo(e.Type, length ?? 0)));
    }

    private static Cast PaddingTo(SqlType type, int length)
    {
        lock (Paddings)
        {
            if (Paddings.GetValueOrDefault((type, length)) is { } known && known.TryGetTarget(out Cast? cast))
            {
                return cast;
            }

            if (Paddings.Count % SweepEvery == 0)
            {
                Paddings.Where(entry => !entry.Value.TryGetTarget(out _)).ToList().ForEach(entry => Paddings.Remove(entry.Key));
            }

            cast = new Cast(type, type, CastContext.Implicit, (value, _) => Pad(value, length));
            Paddings[(type, length)] = new WeakReference<Cast>(cast);
            return cast;
        }
    }
}
