using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>The settings that give literals of dates, times and intervals their values.</summary>
internal readonly record struct LiteralSettings(SessionTimeZone TimeZone, DateOrder DateOrder, IntervalStyle IntervalStyle)
{
    public static LiteralSettings Of(TypeContext types) => new(types.TimeZone, types.DateOrder, types.IntervalStyle);

    public bool AreThoseOf(TypeContext types) => TimeZone.Name == types.TimeZone.Name && DateOrder == types.DateOrder && IntervalStyle == types.IntervalStyle;

    /// <summary>Puts them into effect for one call.</summary>
    public T Within<T>(TypeContext types, Func<T> read)
    {
        LiteralSettings present = Of(types);
        ApplyTo(types);
        try
        {
            return read();
        }
        finally
        {
            present.ApplyTo(types);
        }
    }

    private void ApplyTo(TypeContext types) => (types.TimeZone, types.DateOrder, types.IntervalStyle) = (TimeZone, DateOrder, IntervalStyle);
}
