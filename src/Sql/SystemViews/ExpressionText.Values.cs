using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.SystemViews;

// Literals, casts, arrays and calls.
internal sealed partial class ExpressionText
{
    private static readonly string[] ValueKeywords =
        ["current_date", "current_time", "current_timestamp", "localtime", "localtimestamp", "current_user", "session_user", "user", "current_role", "current_catalog"];

    private static readonly string[] MovingMoments = ["now", "today", "tomorrow", "yesterday"];

    private string NameOf(SqlType type, int modifier = -1) => TypeModifier.Format(catalog, type.Oid, modifier);

    private static string Quoted(string text) => $"'{text.Replace("'", "''")}'";

    /// <summary>Integers of all widths meet without a cast, and a polymorphic parameter takes what it gets.</summary>
    private static bool ShowsCast(SqlType from, SqlType to) => from != to && !(from.IsInteger && to.IsInteger) && to.Category != 'P' && to != SqlType.Unknown;

    /// <summary>An expression where a type is wanted.</summary>
    private Part As(Expr e, SqlType type)
    {
        SqlType own = TypeOf(e);
        return !ShowsCast(own, type) ? Print(e)
            : e is LiteralExpr literal && own == SqlType.Unknown ? Typed(literal, type, -1)
            : Converted(Print(e), NameOf(type));
    }

    private Part Converted(Part part, string type) => new(isPretty ? $"{Operand(part)}::{type}" : $"({part.Text})::{type}");

    private Part Literal(LiteralExpr x) => x.Type != SqlType.Unknown
        ? Constant(x.Value, TypeOf(x), -1)
        : new Part(x.Value.IsNull ? "NULL" : Quoted(x.Value.AsText));

    /// <summary>A quoted literal or NULL, as a value of a type.</summary>
    private Part Typed(LiteralExpr x, SqlType type, int modifier)
    {
        if (x.Value.IsNull)
        {
            return new Part($"NULL::{NameOf(type, modifier)}");
        }

        // These words are read anew by each statement, so they have no one value to show.
        string text = x.Value.AsText;
        return (type.Element ?? type).Category == 'D' && MovingMoments.Any(word => text.Contains(word, StringComparison.OrdinalIgnoreCase))
            ? new Part($"{Quoted(text)}::{NameOf(type, modifier)}")
            : Constant(TypeCodec.For(type).ParseText(text, modifier, context.Types), type, modifier);
    }

    /// <summary>A value is bare where it would be read back with its type.</summary>
    private Part Constant(Datum value, SqlType type, int modifier)
    {
        if (type == SqlType.Bool)
        {
            return new Part(value.AsBool ? "true" : "false");
        }

        string text = TypeCodec.For(type).ToText(value, context.Types);
        bool isBare = (type == SqlType.Int4 || (type == SqlType.Numeric && text.Contains('.'))) && char.IsAsciiDigit(text[0]);
        return new Part(isBare && modifier < 0 ? text : $"{(isBare ? text : Quoted(text))}::{NameOf(type, modifier)}");
    }

    private Part Cast(CastExpr x)
    {
        SqlType type = TypeOf(x);
        if (type.Category == 'P' || (!TypeNames.IsBuiltIn(x.Type) && TypeNames.FindUserType(x.Type.Name, catalog) is not { Definition: EnumType }))
        {
            // The binder tells neither a domain nor a row type by the type of the result.
            return Unprintable();
        }

        int modifier = x.Type.Modifiers.Count > 0 || x.Type.IntervalFields is not null ? TypeNames.Resolve(x.Type).Modifier : -1;
        return x.Operand switch
        {
            LiteralExpr literal when literal.Type == SqlType.Unknown => Typed(literal, type, modifier),
            ArrayExpr { Items.Count: 0 } => new Part($"ARRAY[]::{NameOf(type, modifier)}"),
            ArrayExpr array when type.IsArray && modifier < 0 && !array.Items.Any(item => item is ArrayExpr) => ArrayOf(array.Items, type.Element!),
            _ when TypeOf(x.Operand) == type && modifier < 0 => Print(x.Operand),
            _ => Converted(Print(x.Operand), NameOf(type, modifier)),
        };
    }

    /// <summary>The items give the array its type, so a cast between integers is shown here.</summary>
    private Part ArrayOf(IReadOnlyList<Expr> items, SqlType element) =>
        new($"ARRAY[{string.Join(", ", items.Select(item => (TypeOf(item) is { IsInteger: true } own && own != element ? Converted(Print(item), NameOf(element)) : As(item, element)).Text))}]");

    private Part Call(FunctionCallExpr x)
    {
        string name = x.Name.Name;
        string Arguments(Func<int, SqlType> typeAt) => string.Join(", ", x.Arguments.Select((argument, i) => As(argument, typeAt(i)).Text));
        switch (x.Name.Schema is null or "pg_catalog" ? name : null)
        {
            case { } when ValueKeywords.Contains(name):
                return new Part(name.ToUpperInvariant() + (x.Arguments.Count == 0 ? "" : $"({Arguments(_ => SqlType.Int4)})"));
            case "coalesce" or "greatest" or "least":
                SqlType common = TypeOf(x);
                return new Part($"{name.ToUpperInvariant()}({Arguments(_ => common)})");
            case "nullif":
                (SqlType left, SqlType right) = OperandTypes("=", TypeOf(x.Arguments[0]), TypeOf(x.Arguments[1]));
                return new Part($"NULLIF({Arguments(i => i == 0 ? left : right)})");
            case "extract" when x.Arguments is [LiteralExpr { Value.Kind: DatumKind.Text } field, var source] && field.Value.AsText.All(char.IsAsciiLetter):
                return new Part($"EXTRACT({field.Value.AsText} FROM {Print(source).Text})");
            case "nextval" or "currval" when x.Arguments is [LiteralExpr sequence]:
                return new Part($"{name}({As(sequence, SqlType.RegClass).Text})");
        }

        IReadOnlyList<SqlType>? types = ParameterTypes(x);
        string schema = x.Name.Schema is null or "pg_catalog" ? "" : Deparser.Identifier(x.Name.Schema) + ".";
        return types is null ? Unprintable() : new Part($"{schema}{Deparser.Identifier(name)}({Arguments(i => types[i])})");
    }

    /// <summary>A call that was folded to a constant no longer tells its function, so that is looked up again.</summary>
    private IReadOnlyList<SqlType>? ParameterTypes(FunctionCallExpr x)
    {
        ResolvedFunction? function = binder.BindPart(x, range) is BoundCall { Function: var called } && called.Name == x.Name.Name
            ? called
            : FunctionTable.BuiltIn.TryResolve(x.Name.Name, [.. x.Arguments.Select(TypeOf)]);
        return function is not null && function.ArgumentTypes.Count >= x.Arguments.Count ? function.ArgumentTypes : null;
    }
}
