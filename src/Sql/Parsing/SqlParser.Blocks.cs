using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>Procedures: their bodies are texts of their own.</summary>
public sealed partial class SqlParser
{
    private void ParseLanguage()
    {
        if (AcceptWord("language"))
        {
            int position = Position;
            string language = OptionValue();
            if (language is not ("sql" or "plpgsql"))
            {
                throw ErrorAt(position, $"language \"{language}\" does not exist", SqlStates.UndefinedObject);
            }
        }
    }

    private Statement ParseCreateProcedure(bool orReplace, int position)
    {
        _at++;
        bool ifNotExists = AcceptIfNotExists();
        ObjectName name = ParseObjectName();
        List<ProcedureParameter> parameters = ParseProcedureParameters();
        ParseLanguage();
        Statement body;
        string text;
        if (Accept(Keyword.As))
        {
            text = StringValue();
            body = ParseStatement(text.Trim());
            ParseLanguage();
        }
        else
        {
            Expect(Keyword.Begin);
            ExpectWord("atomic");
            int start = _tokens[_at].Start;
            body = ParseDataStatement();
            body.SourceStart = 0;
            text = Source(start);
            body.SourceLength = text.Length;
            body.ParameterCount = _highestParameter;
            Accept(TokenKind.Semicolon);
            Expect(Keyword.End);
        }

        return new CreateProcedureStatement(name, ifNotExists, orReplace, parameters, body, text.Trim()) { Position = position };
    }

    private List<ProcedureParameter> ParseProcedureParameters()
    {
        var parameters = new List<ProcedureParameter>();
        Expect(TokenKind.LeftParen);
        if (Accept(TokenKind.RightParen))
        {
            return parameters;
        }

        do
        {
            bool hasName = Kind is TokenKind.Word or TokenKind.QuotedWord && Peek(1).Kind is TokenKind.Word or TokenKind.QuotedWord
                && Peek(1).Keyword is not (Keyword.Precision or Keyword.Varying or Keyword.With or Keyword.Without or Keyword.Array) && !IsWord("double");
            string? name = hasName ? Name() : null;
            parameters.Add(new ProcedureParameter(name, ParseTypeName()));
        }
        while (Accept(TokenKind.Comma));
        Expect(TokenKind.RightParen);
        return parameters;
    }
}
