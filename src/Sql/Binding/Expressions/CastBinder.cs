using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds written casts and the type names in them.</summary>
internal static class CastBinder
{
    public static BoundExpression Bind(CastExpr x, ExpressionFrame frame)
    {
        if (x.Operand is ParameterExpr parameter && frame.Context.HasPostgresRules
            && TypeNames.Declared(x.Type, frame.Context.Catalog).Type is var declared && UserType.Of(declared) is DomainType)
        {
            frame.Context.Parameters.DescribeAs(parameter, declared);
        }

        return CastTo(frame.Context, x.Type, frame.Place, x.Position, (type, modifier) => x.Operand is ArrayExpr array && type.IsArray
            ? ExpressionBinder.BindArray(array, frame, type, modifier)
            : ExpressionBinder.BindFor(type, x.Operand, frame));
    }

    /// <summary>Builds a written cast.</summary>
    /// <param name="bind">Binds the operand, given the type and the modifier of the values.</param>
    public static BoundExpression CastTo(
        BindingContext context, TypeName name, string place, int position, Func<SqlType, int, BoundExpression> bind)
    {
        (SqlType declared, int modifier) = DeclaredType(context, name, place);
        SqlType type = DomainType.BaseOf(declared);
        BoundExpression operand = bind(type, modifier);
        if (PolymorphicTypes.IsPolymorphic(type) && operand.Type != SqlType.Unknown && PolymorphicTypes.Accepts(type, operand.Type))
        {
            return operand;
        }

        BoundExpression value = Coercion.To(context, Coercion.ForRangeCheck(operand, type), type, modifier, CastContext.Explicit, position);
        return DomainChecks.Constrain(context, value, declared, UserType.Of(declared)?.Row.Collation);
    }

    /// <summary>Resolves a type name, possibly to a domain, and returns the modifier of its values.</summary>
    public static (SqlType Type, int Modifier) DeclaredType(BindingContext context, TypeName name, string place)
    {
        (SqlType type, int modifier) = TypeNames.Declared(name, context.Catalog);
        if (UserType.Of(type) is not { } defined)
        {
            return (type, modifier);
        }

        // Definitions are stored as text, which is not updated when the table is renamed or dropped.
        if (defined is CompositeType { Relation: { } relation }
            && (context.Options.Stars is not null || place is "check constraints" or "DEFAULT expressions" or "policy expressions"))
        {
            throw Error(
                SqlStates.FeatureNotSupported, $"the row type of \"{relation.Name}\" is not supported in views and definitions of tables",
                name.Position);
        }

        context.TypeUses?.Names.Add(type);
        return (type, modifier);
    }

    public static SqlType? CastByName(string name) => SqlType.All.FirstOrDefault(t => t.Name == name && !t.IsArray);

    /// <summary>Binds <c>mood('sad')</c> as a cast when no function has the name. Returns null if no user type has it either.</summary>
    public static BoundExpression? CastByUserTypeName(FunctionCallExpr x, BoundExpression argument, ExpressionFrame frame) =>
        TypeNames.FindUserType(x.Name, frame.Context.Catalog) is { Definition: EnumType or DomainType }
            ? CastTo(frame.Context, new TypeName(x.Name, []) { Position = x.Position }, frame.Place, x.Position, (_, _) => argument)
            : null;
}
