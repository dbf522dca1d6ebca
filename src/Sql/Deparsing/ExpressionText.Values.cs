using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Deparsing;

// Types, literals and casts.
internal sealed partial class ExpressionText
{
    private static readonly string[] MovingMoments = ["now", "today", "tomorrow", "yesterday"];

    /// <summary>An expression where a type is wanted and PostgreSQL shows no cast to it. A literal still has that type.</summary>
    public Part Assigned(Expr e, SqlType type) => As(e, type, isShown: false);

    /// <summary>An item of a select list, or a key.</summary>
    /// <param name="untyped">The type of a literal that has none.</param>
    public Part Output(Expr e, SqlType untyped)
    {
        if (e is ColumnExpr column && notes.Values.GetValueOrDefault(e) is BoundRow row)
        {
            // A bare t.* would be spread out. The row type of a table cannot be named in a view here, so that has no form.
            return queries.WholeRow(column.Parts[^1], row) is (var text, false) ? new Part(text + "::record") : throw Unprintable();
        }

        return TypeOf(e) == SqlType.Unknown && untyped != SqlType.Unknown ? As(e, untyped) : Untouched(e);
    }

    /// <summary>The type that several expressions are brought to. It is a domain only when all are of it.</summary>
    /// <param name="untyped">For literals alone; text when null.</param>
    /// <param name="hasOthers">There is a further NULL.</param>
    public SqlType CommonType(IEnumerable<Expr> items, SqlType? untyped = null, bool hasOthers = false)
    {
        SqlType[] types = [.. items.Select(DeclaredTypeOf).Distinct()];
        return types is not [var only] ? CastTable.CommonType(Array.ConvertAll(types, DomainType.BaseOf), "a list")
            : only == SqlType.Unknown ? untyped ?? SqlType.Text
            : hasOthers ? DomainType.BaseOf(only) : only;
    }

    /// <summary>A type that was written.</summary>
    public string NameOf(TypeName name) => Declared(name) is var (type, modifier) ? NameOf(type, modifier) : "";

    private static string Quoted(string text) => text.Contains('\0') ? throw Unprintable() : $"'{text.Replace("'", "''")}'";

    /// <summary>False where PostgreSQL converts by a new label, through text or element by element.</summary>
    private static bool IsCastByFunction(SqlType from, SqlType to)
    {
        if (from.IsUserDefined || to.IsUserDefined || to.IsArray || (IsJson(from) && IsJson(to)) || (from.IsObjectReference && to == SqlType.Oid_) || (to.IsObjectReference && from == SqlType.Oid_))
        {
            return false;
        }

        return (from.Category != 'S' && to.Category != 'S') || (to == SqlType.NameType && from.Category == 'S') || (from.Category == 'S' && to == SqlType.RegClass)
            || (to.Category == 'S' && (from == SqlType.Bool || from == SqlType.Bpchar || from == SqlType.NameType || from == SqlType.Inet || from == SqlType.InternalChar));

        static bool IsJson(SqlType type) => type == SqlType.Json || type == SqlType.Jsonb;
    }

    /// <summary>Without quotes <c>bit</c> would be read as <c>bit(1)</c>.</summary>
    private string NameOf(SqlType type, int modifier = -1) =>
        (type.Element ?? type) == SqlType.Bit && modifier < 0 ? $"\"bit\"{(type.IsArray ? "[]" : "")}" : TypeModifier.Format(catalog, type.Oid, modifier);

    /// <summary>A domain has its modifier within.</summary>
    private (SqlType Type, int Modifier) Declared(TypeName name) => TypeNames.Declared(name, bound) is var (type, modifier) && !type.IsUserDefined ? (type, modifier) : (type, -1);

    /// <summary>Of its values, before it is converted for its place.</summary>
    private SqlType TypeOf(Expr e)
    {
        StackGuard.Check();
        return e switch
        {
            RowExpr => SqlType.Record,
            CollateExpr x => TypeOf(x.Operand),

            // PostgreSQL has these for text alone
            FunctionCallExpr { Name: { Schema: null, Name: "min" or "max" or "nullif" } } when notes.Values.GetValueOrDefault(e)?.Type == SqlType.Varchar => SqlType.Text,
            _ => notes.Values.GetValueOrDefault(e)?.Type ?? (e as LiteralExpr)?.Type ?? (e is DefaultExpr ? SqlType.Unknown : throw Unprintable()),
        };
    }

    /// <summary>The same, but the domain of a table's column or of a cast.</summary>
    private SqlType DeclaredTypeOf(Expr e) => e is CastExpr cast ? Declared(cast.Type).Type
        : (OriginOf(e) is { TableOid: not 0 } origin ? bound.FindRelation(origin.TableOid)?.Columns.ElementAtOrDefault(origin.ColumnNumber - 1)?.Domain : null) ?? TypeOf(e);

    private RangeColumn? OriginOf(Expr e) => e is ColumnExpr && notes.Values.GetValueOrDefault(e) is BoundColumn column ? column.Range.Columns[column.Column] : null;

    /// <summary>An expression where a type is wanted. A pseudo-type takes what it gets.</summary>
    private Part As(Expr e, SqlType type, bool isShown = true)
    {
        StackGuard.Check();
        return e switch
        {
            CollateExpr x => Collated(As(x.Operand, type, isShown), x),
            _ when type == SqlType.Unknown || e is DefaultExpr => Print(e),
            _ when type.Category == 'P' => Untouched(e),
            RowExpr row when type.Definition is CompositeType composite => Row(row, composite),
            ColumnExpr or StarExpr when notes.Values.GetValueOrDefault(e) is BoundRow => Print(e),
            LiteralExpr literal when literal.Type == SqlType.Unknown => Typed(literal, isShown ? type : DomainType.BaseOf(type), -1),
            ArrayExpr array when type.IsArray && !notes.Values.ContainsKey(e) => ArrayOf(array.Items, type),
            _ => !isShown || DeclaredTypeOf(e) == type ? Print(e) : Converted(Print(e), DeclaredTypeOf(e), type),
        };
    }

    /// <summary>The same for a built-in function. It may take wider integers here than in PostgreSQL, so casts between those are left out.</summary>
    private Part AsArgument(Expr e, SqlType type) => As(e, type.IsInteger && TypeOf(e).IsInteger ? TypeOf(e) : type);

    /// <summary>An expression that nothing gives a type to.</summary>
    private Part Untouched(Expr e) => e is LiteralExpr { Value.IsNull: true } ? new Part("NULL::unknown") : Print(e);

    private Part Converted(Part part, SqlType from, SqlType to, int modifier = -1)
    {
        bool isCall = (modifier >= 0 && !to.IsArray) || IsCastByFunction(from, to);
        if (layout.IsPretty && isCall && !IsCastByFunction(from, to) && from != to && part.Precedence != Precedence.Atom)
        {
            // PostgreSQL converts and then cuts, and gives parentheses to both steps
            part = new Part(Operand(part), Precedence.Loose);
        }

        return layout.IsPretty
            ? new Part($"{Operand(part)}::{NameOf(to, modifier)}", isCall || part.Precedence == Precedence.Atom ? Precedence.Atom : Precedence.Loose) { IsCall = isCall }
            : new Part($"({part.Text})::{NameOf(to, modifier)}") { IsCall = isCall };
    }

    private Part Collated(Part operand, CollateExpr x) => Group($"{Operand(operand)} COLLATE {Identifiers.Quote(x.Collation.Name)}", Precedence.Loose);

    private Part Literal(LiteralExpr x) => x.Type != SqlType.Unknown
        ? Constant(x.Value, TypeOf(x), -1)
        : new Part(x.Value.IsNull ? "NULL" : Quoted(x.Value.AsText));

    /// <summary>A quoted literal or NULL, as a value of a type. It is cut to a length when it is used; only an interval is read by its modifier.</summary>
    private Part Typed(LiteralExpr x, SqlType type, int modifier)
    {
        StackGuard.Check();
        if (DomainType.BaseOf(type) is var values && values != type)
        {
            return Converted(Typed(x, values, -1), values, type);
        }

        // These words are read anew by each statement, so they have no one value to show.
        if (x.Value.IsNull || ((type.Element ?? type).Category == 'D' && MovingMoments.Any(word => x.Value.AsText.Contains(word, StringComparison.OrdinalIgnoreCase))))
        {
            string text = $"{Literal(x).Text}::{NameOf(type, modifier)}";
            return new Part(text) { Typed = text };
        }

        SqlType read = NarrowIntegers.IsNarrow(type) ? NarrowIntegers.Wide(type) : type;
        Datum value = TypeCodec.For(read).ParseText(x.Value.AsText, (type.Element ?? type) == SqlType.Interval ? modifier : -1, Coercion.LiteralContext(type, bound, context));
        return Constant(value, read == type || NarrowIntegers.Fits(value, type) ? type : read, modifier);
    }

    /// <summary>A value is bare where it would be read back with its type.</summary>
    private Part Constant(Datum value, SqlType type, int modifier)
    {
        string text = type == SqlType.Bool ? value.AsBool ? "true" : "false" : TypeCodec.For(type).ToText(value, context.Types);
        bool isBare = type == SqlType.Bool || ((type == SqlType.Int4 || (type == SqlType.Numeric && text.Contains('.'))) && char.IsAsciiDigit(text[0]));
        string typed = $"{(isBare ? text : Quoted(text))}::{NameOf(type, modifier)}";
        return modifier >= 0 && type != SqlType.Interval ? new Part(typed) { IsCall = true } : new Part(isBare ? text : typed) { Typed = typed };
    }

    private Part Cast(CastExpr x) => Declared(x.Type) is var (type, modifier) && (type.Category != 'P' || type == SqlType.Record) && type != SqlType.Unknown ? Cast(x.Operand, type, modifier)
        : type == SqlType.Unknown ? Untouched(x.Operand)
        : throw Unprintable();

    private Part Cast(Expr operand, SqlType type, int modifier)
    {
        StackGuard.Check();
        return operand switch
        {
            CollateExpr x when type.Category == 'S' => Collated(Cast(x.Operand, type, modifier), x),
            LiteralExpr literal when literal.Type == SqlType.Unknown => Typed(literal, type, modifier),
            ArrayExpr array when type.IsArray => ArrayOf(array.Items, type, modifier),
            ArrayExpr array when DomainType.BaseOf(type) is { IsArray: true } values => Converted(ArrayOf(array.Items, values), values, type),
            RowExpr row when type.Definition is CompositeType composite => new Part($"{Row(row, composite).Text}::{NameOf(type)}"),
            StarExpr or ColumnExpr when notes.Values.GetValueOrDefault(operand) is BoundRow && type == SqlType.Record => new Part(Print(operand).Text + "::record"),
            _ when DeclaredTypeOf(operand) == type && modifier == ModifierOf(operand) => Print(operand),
            LiteralExpr literal when TypeOf(operand) == type => Constant(literal.Value, type, modifier),
            _ => Converted(Print(operand), DeclaredTypeOf(operand), type, modifier),
        };
    }

    private int ModifierOf(Expr e) => e is CastExpr cast ? Declared(cast.Type).Modifier : DeclaredTypeOf(e).IsUserDefined ? -1 : OriginOf(e)?.TypeModifier ?? -1;

    /// <summary>The items give the array its type.</summary>
    private Part ArrayOf(IReadOnlyList<Expr> items, SqlType type, int modifier = -1)
    {
        StackGuard.Check();
        return new(items.Count == 0
            ? $"ARRAY[]::{NameOf(type, modifier)}"
            : $"ARRAY[{Joined(items.Select(item => item is ArrayExpr inner ? ArrayOf(inner.Items, type, modifier) : Item(item, TypeOf(item).IsArray ? type : type.Element!, modifier)))}]");
    }

    private Part Item(Expr item, SqlType type, int modifier) =>
        modifier >= 0 || (item is RowExpr && type.IsUserDefined) ? Cast(item, type, modifier) : As(item, type);
}
