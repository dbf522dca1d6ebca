using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Deparsing;

// Operators and conditions. PostgreSQL keeps BETWEEN, IN, LIKE and comparisons of rows as the operators that they stand for.
internal sealed partial class ExpressionText
{
    /// <summary>The types that PostgreSQL's operator takes.</summary>
    private static (SqlType Left, SqlType Right) OperandTypes(string name, SqlType left, SqlType right)
    {
        if (name.TrimStart('!') is "~~" or "~~*" or "~" or "~*" && (left == SqlType.Bpchar || left == SqlType.NameType))
        {
            return (left, SqlType.Text);
        }

        // varchar has no operators of its own
        (left, right) = (left == SqlType.Varchar && !right.IsArray ? InPlaceOfVarchar(right) : left, right == SqlType.Varchar && !left.IsArray ? InPlaceOfVarchar(left) : right);
        if (left.IsInteger && right.IsInteger && name != "^")
        {
            SqlType wider = left.Length > right.Length ? left : right;
            return name is "%" or "&" or "|" or "#" ? (wider, wider) : (left, right);
        }

        if (OperatorTable.TryResolve(name, left, right) is not { ArgumentTypes: [var first, var second] })
        {
            return (left, right);
        }

        // PostgreSQL has operators for each pair of dates and timestamps, of floats, and of name and text.
        bool isPair = name is "=" or "<>" or "<" or "<=" or ">" or ">="
            ? IsPair(type => type.Kind == DatumKind.Double) || IsPair(type => type.Category == 'D' && type != SqlType.Time && type != SqlType.TimeTz) || IsPair(type => type == SqlType.Text || type == SqlType.NameType)
            : name is "+" or "-" or "*" or "/" && IsPair(type => type.Kind == DatumKind.Double);
        return isPair ? (left, right) : (Taken(left, first, right), Taken(right, second, left));

        SqlType InPlaceOfVarchar(SqlType other) => other == SqlType.Bpchar && name is "=" or "<>" or "<" or "<=" or ">" or ">=" ? other : SqlType.Text;

        bool IsPair(Func<SqlType, bool> isOfKind) => isOfKind(left) && isOfKind(right);

        SqlType Taken(SqlType own, SqlType taken, SqlType other) =>
            (own.IsInteger && taken.IsInteger && !other.IsArray && other != SqlType.Inet && (own != SqlType.Int2 || taken != SqlType.Int4))
            || (own == SqlType.Float4 && other.Category == 'N' && name != "^") ? own : taken;
    }

    private static IEnumerable<(Expr Left, Expr Right)>? Pairs(Expr left, Expr right) => (left, right) is (RowExpr first, RowExpr second)
        ? first.Items.Concat(second.Items).Any(item => item is StarExpr or FieldStarExpr or RowExpr) ? throw Unprintable() : first.Items.Zip(second.Items)
        : null;

    private (Part Left, Part Right) Operands(string name, Expr left, Expr right)
    {
        (SqlType leftType, SqlType rightType) = OperandTypes(name, TypeOf(left), TypeOf(right));
        return (As(left, leftType), As(right, rightType));
    }

    private Part Binary(string name, Expr left, Expr right)
    {
        StackGuard.Check();
        if (Pairs(left, right) is not { } pairs)
        {
            (Part first, Part second) = Operands(name, left, right);
            return Infix(first, name, second);
        }

        if (name is "=" or "<>")
        {
            return Junction(name == "=" ? Precedence.And : Precedence.Or, [.. pairs.Select(pair => Binary(name, pair.Left, pair.Right))]);
        }

        (Part Left, Part Right)[] fields = [.. pairs.Select(pair => Operands(name, pair.Left, pair.Right))];
        return new Part($"(ROW({Joined(fields.Select(pair => pair.Left))}) {name} ROW({Joined(fields.Select(pair => pair.Right))}))", layout.IsPretty ? Precedence.Loose : Precedence.Atom);
    }

    private Part UsersOperator(OperatorExpr x)
    {
        IReadOnlyList<SqlType> types = notes.Operators[x].Operands;
        return x is BinaryExpr binary
            ? Infix(As(binary.Left, types[0]), SymbolOf(x), As(binary.Right, types[1]))
            : Group($"{SymbolOf(x)} {Operand(As(((UnaryExpr)x).Operand, types[0]))}", Precedence.Operator);
    }

    private string SymbolOf(OperatorExpr x) => notes.Operators.GetValueOrDefault(x).Operator is { } own && !catalog.IsVisible(own)
        ? $"OPERATOR({Identifiers.Quote(catalog.SchemaName(own.SchemaOid))}.{x.Operator})"
        : x.Operator;

    private Part Infix(Part left, string name, Part right)
    {
        (Precedence own, Precedence leftLeast, Precedence rightLeast) = name switch
        {
            "+" or "-" => (Precedence.Sum, Precedence.Sum, Precedence.Product),
            "*" or "/" or "%" => (Precedence.Product, Precedence.Product, Precedence.Atom),
            _ => (Precedence.Operator, Precedence.Atom, Precedence.Atom),
        };
        return Group($"{Operand(left, leftLeast)} {name} {Operand(right, rightLeast)}", own);
    }

    private Part Distinct(Expr left, Expr right)
    {
        StackGuard.Check();
        if (Pairs(left, right) is { } pairs)
        {
            return Chain(Precedence.Or, [.. pairs.Select(pair => Distinct(pair.Left, pair.Right))]);
        }

        // PostgreSQL's parser makes a test for NULL of it
        if ((right is LiteralExpr { Value.IsNull: true } ? left : left is LiteralExpr { Value.IsNull: true } ? right : null) is { } tested && TypeOf(tested).Kind != DatumKind.Record)
        {
            return Is(new IsExpr(tested, IsTest.Null, IsNegated: true));
        }

        (Part first, Part second) = Operands("=", left, right);
        return Infix(first, "IS DISTINCT FROM", second);
    }

    private Part Like(LikeExpr x)
    {
        string name = (x.IsNegated ? "!" : "") + x.Kind switch { LikeKind.Like => "~~", LikeKind.ILike => "~~*", _ => "~" };
        if (x is { Kind: not LikeKind.SimilarTo, Escape: null })
        {
            return Binary(name, x.Operand, x.Pattern);
        }

        SqlType type = TypeOf(x.Operand) == SqlType.Bytea ? SqlType.Bytea : SqlType.Text;
        string arguments = As(x.Pattern, type).Text + (x.Escape is null ? "" : ", " + As(x.Escape, type).Text);
        return Infix(As(x.Operand, OperandTypes(name, TypeOf(x.Operand), type).Left), name, new Part($"{(x.Kind == LikeKind.SimilarTo ? "similar_to_escape" : "like_escape")}({arguments})"));
    }

    private Part Is(IsExpr x) => Group(
        $"{Operand(x.Test == IsTest.Null ? Untouched(x.Operand) : Assigned(x.Operand, SqlType.Bool))} IS {(x.IsNegated ? "NOT " : "")}{x.Test.ToString().ToUpperInvariant()}", Precedence.Operator);

    private Part Not(Part operand) => Group($"NOT {Operand(operand, Precedence.Operator)}", Precedence.And);

    private Part Junction(Precedence own, IReadOnlyList<Expr> terms)
    {
        // PostgreSQL's parser continues a chain that its first term has begun.
        while ((own == Precedence.And ? (terms[0] as AndExpr)?.Terms : (terms[0] as OrExpr)?.Terms) is { } begun)
        {
            terms = [.. begun, .. terms.Skip(1)];
        }

        return Junction(own, [.. terms.Select(term => Assigned(term, SqlType.Bool))]);
    }

    private Part Junction(Precedence own, Part[] terms) =>
        terms is [var only] ? only : Group(string.Join(own == Precedence.And ? " AND " : " OR ", terms.Select(term => Operand(term, own))), own);

    /// <summary>Terms that are joined two by two.</summary>
    private Part Chain(Precedence own, Part[] terms) => terms.Length == 0 ? throw Unprintable()
        : layout.IsPretty ? Junction(own, terms)
        : new Part(new string('(', terms.Length - 1) + terms[0].Text + string.Concat(terms.Skip(1).Select(term => $" {(own == Precedence.And ? "AND" : "OR")} {term.Text})")));

    private Part Between(BetweenExpr x)
    {
        return x.IsSymmetric ? Junction(x.IsNegated ? Precedence.And : Precedence.Or, [Within(x.Low, x.High), Within(x.High, x.Low)]) : Within(x.Low, x.High);

        Part Within(Expr low, Expr high) => x.IsNegated
            ? Junction(Precedence.Or, [Binary("<", x.Operand, low), Binary(">", x.Operand, high)])
            : Junction(Precedence.And, [Binary(">=", x.Operand, low), Binary("<=", x.Operand, high)]);
    }

    /// <summary>The items that read no column make an array; the others are compared one by one.</summary>
    private Part In(InListExpr x)
    {
        string name = x.IsNegated ? "<>" : "=";
        Expr[] listed = TypeOf(x.Operand) is { Kind: DatumKind.Record } or { IsArray: true } ? [] : [.. x.Items.Where(item => !queries.ReadsOwnColumns(item))];
        var terms = new List<Part>();
        if (listed.Length > 1)
        {
            SqlType element = DomainType.BaseOf(CommonType([x.Operand, .. listed]));
            (SqlType left, SqlType right) = OperandTypes(name, TypeOf(x.Operand), element);
            Part array = ArrayOf(listed, SqlType.ArrayOf(element));
            terms.Add(Quantified(As(x.Operand, left), name, x.IsNegated, element == right ? array : Converted(array, SqlType.ArrayOf(element), SqlType.ArrayOf(right))));
        }

        terms.AddRange(x.Items.Where(item => listed.Length < 2 || queries.ReadsOwnColumns(item)).Select(item => Binary(name, x.Operand, item)));
        return Chain(x.IsNegated ? Precedence.And : Precedence.Or, [.. terms]);
    }

    private Part Quantified(QuantifiedExpr x, Expr array)
    {
        (SqlType left, SqlType right) = notes.Operators.GetValueOrDefault(x).Operands is [var first, var second]
            ? (first, second)
            : OperandTypes(x.Operator, TypeOf(x.Left), TypeOf(array).Element ?? SqlType.Unknown);
        Part items = right.Category == 'P' ? Print(array) : As(array, SqlType.ArrayOf(right));

        // without a cast a subquery would be read as the rows to compare with
        bool isQuery = IsSubquery(array) && items.Text.EndsWith(')');
        return Quantified(As(x.Left, left), SymbolOf(x), x.IsAll, isQuery ? new Part($"{(array is CastExpr ? Operand(items) : items.Text)}::{NameOf(TypeOf(array))}") : items);

        static bool IsSubquery(Expr e)
        {
            StackGuard.Check();
            return e is SubqueryExpr || (e is CastExpr cast && IsSubquery(cast.Operand));
        }
    }

    private Part Quantified(Part left, string name, bool isAll, Part array) => Group($"{Operand(left)} {name} {(isAll ? "ALL" : "ANY")} ({array.Text})", Precedence.Loose);

    /// <summary>A value or a row against the rows of a subquery.</summary>
    private Part Compared(Expr left, string name, bool isAll, Query query)
    {
        IReadOnlyList<ResultColumn> columns = notes.Queries[query].ResultColumns;
        IReadOnlyList<Expr> fields = (left as RowExpr)?.Items ?? [left];
        if (fields.Count != columns.Count || fields.Any(field => field is StarExpr or FieldStarExpr))
        {
            throw Unprintable();
        }

        Part[] parts = [.. fields.Select((field, i) => As(field, OperandTypes(name, TypeOf(field), columns[i].Type).Left))];
        string text = parts.Length > 1 ? $"({Joined(parts)})" : TypeOf(fields[0]) == SqlType.Bool ? Operand(parts[0]) : parts[0].Text;
        return new Part($"({text} {(isAll ? name + " ALL" : name == "=" ? "IN" : name + " ANY")} ({queries.OfSubquery(query)}))", Enclosed);
    }
}
