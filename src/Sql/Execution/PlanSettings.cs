using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>The settings of a session that a plan depends on.</summary>
internal readonly record struct PlanSettings(LiteralSettings Literals, DateStyle Style, SqlRules Rules)
{
    public static PlanSettings Of(TypeContext types) => new(LiteralSettings.Of(types), types.DateStyle, types.Rules);

    public bool AreThoseOf(TypeContext types) => Literals.AreThoseOf(types) && Style == types.DateStyle && Rules == types.Rules;
}
