namespace Picodata.Sql.Parsing;

/// <summary>Row-level security.</summary>
public sealed partial class SqlParser
{
    private CreatePolicyStatement ParseCreatePolicy(int position)
    {
        (string name, ObjectName table) = ParsePolicyName();
        bool isPermissive = true;
        if (Accept(Keyword.As))
        {
            isPermissive = AcceptWord("permissive");
            if (!isPermissive)
            {
                ExpectWord("restrictive");
            }
        }

        PolicyCommand command = Accept(Keyword.For) ? ParsePolicyCommand() : PolicyCommand.All;
        List<string>? roles = Accept(Keyword.To) ? ParseGranteeList() : null;
        (string? condition, string? check) = ParsePolicyConditions();
        return new CreatePolicyStatement(name, table, isPermissive, command, roles ?? [], condition, check) { Position = position };
    }

    private AlterPolicyStatement ParseAlterPolicy(int position)
    {
        (string name, ObjectName table) = ParsePolicyName();
        if (AcceptWord("rename"))
        {
            Expect(Keyword.To);
            return new AlterPolicyStatement(name, table, Name(), null, null, null) { Position = position };
        }

        List<string>? roles = Accept(Keyword.To) ? ParseGranteeList() : null;
        (string? condition, string? check) = ParsePolicyConditions();
        return new AlterPolicyStatement(name, table, null, roles, condition, check) { Position = position };
    }

    private DropPolicyStatement ParseDropPolicy(int position)
    {
        bool ifExists = AcceptIfExists();
        (string name, ObjectName table) = ParsePolicyName();
        AcceptBehavior();
        return new DropPolicyStatement(name, table, ifExists) { Position = position };
    }

    private (string Name, ObjectName Table) ParsePolicyName()
    {
        string name = Name();
        Expect(Keyword.On);
        return (name, ParseObjectName());
    }

    private PolicyCommand ParsePolicyCommand()
    {
        PolicyCommand? command = Word switch
        {
            Keyword.All => PolicyCommand.All,
            Keyword.Select => PolicyCommand.Select,
            Keyword.Insert => PolicyCommand.Insert,
            Keyword.Update => PolicyCommand.Update,
            Keyword.Delete => PolicyCommand.Delete,
            _ => null,
        };
        if (command is null)
        {
            throw SyntaxError();
        }

        _at++;
        return command.Value;
    }

    private (string? Using, string? Check) ParsePolicyConditions()
    {
        string? condition = Accept(Keyword.Using) ? ParsePolicyCondition() : null;
        if (Word != Keyword.With)
        {
            return (condition, null);
        }

        _at++;
        Expect(Keyword.Check);
        return (condition, ParsePolicyCondition());
    }

    private string ParsePolicyCondition()
    {
        Expect(TokenKind.LeftParen);
        int start = _tokens[_at].Start;
        ParseExpr();
        string text = Source(start);
        Expect(TokenKind.RightParen);
        return text;
    }

    /// <summary>Of ALTER TABLE; null when it is about something else.</summary>
    private RowSecurityAction? ParseRowSecurity()
    {
        if (AcceptWords("enable", "row", "level", "security"))
        {
            return new RowSecurityAction(true, null);
        }

        if (AcceptWords("disable", "row", "level", "security"))
        {
            return new RowSecurityAction(false, null);
        }

        if (AcceptWords("force", "row", "level", "security"))
        {
            return new RowSecurityAction(null, true);
        }

        return AcceptWords("no", "force", "row", "level", "security") ? new RowSecurityAction(null, false) : null;
    }
}
