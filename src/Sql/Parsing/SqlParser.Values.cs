using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>Syntax that belongs to single types and built-in functions.</summary>
public sealed partial class SqlParser
{
    /// <summary><c>B'101'</c> and <c>X'1f'</c> are texts of the type bit, which begin with their letter.</summary>
    private CastExpr ParseBitString()
    {
        int position = Position;
        Token token = _tokens[_at++];
        var text = new LiteralExpr(Datum.Text(_sql[token.Start] + StringLiterals.Value(_sql, in token)), SqlType.Unknown) { Position = position };
        return new CastExpr(text, new TypeName(new ObjectName(["bit"]), []) { Position = position }) { Position = position };
    }

    /// <summary><c>normalize(text [, form])</c>.</summary>
    private Expr ParseNormalize(int position)
    {
        _at += 2;
        Expr text = ParseExpr();
        Expr[] arguments = Accept(TokenKind.Comma) ? [text, AcceptNormalForm() ?? throw SyntaxError()] : [text];
        Expect(TokenKind.RightParen);
        return Call("normalize", position, arguments);
    }

    /// <summary><c>[form] NORMALIZED</c> after IS; null when something else follows.</summary>
    private Expr? AcceptNormalized(Expr text, bool isNegated, int position)
    {
        LiteralExpr? form = AcceptNormalForm();
        if (form is null && !IsWord("normalized"))
        {
            return null;
        }

        ExpectWord("normalized");
        Expr test = Call("is_normalized", position, form is null ? [text] : [text, form]);
        return isNegated ? new NotExpr(test) { Position = position } : test;
    }

    private LiteralExpr? AcceptNormalForm() => IsWord("nfc") || IsWord("nfd") || IsWord("nfkc") || IsWord("nfkd")
        ? new LiteralExpr(Datum.Text(TakeWord()), SqlType.Unknown)
        : null;
}
