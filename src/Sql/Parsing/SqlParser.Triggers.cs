namespace Picodata.Sql.Parsing;

/// <summary>CREATE, ALTER and DROP TRIGGER.</summary>
public sealed partial class SqlParser
{
    private CreateTriggerStatement ParseCreateTrigger(bool orReplace, int position)
    {
        bool isConstraint = Accept(Keyword.Constraint);
        ExpectWord("trigger");
        string name = Name();
        TriggerKind kind = AcceptWord("after") ? TriggerKind.None
            : !isConstraint && AcceptWord("before") ? TriggerKind.Before
            : !isConstraint && AcceptWords("instead", "of") ? TriggerKind.Instead
            : throw SyntaxError();
        var columns = new List<Identifier>();
        do
        {
            TriggerKind next = Accept(Keyword.Insert) ? TriggerKind.Insert : Accept(Keyword.Delete) ? TriggerKind.Delete : Accept(Keyword.Update) ? TriggerKind.Update
                : Accept(Keyword.Truncate) ? TriggerKind.Truncate : throw SyntaxError();
            kind |= kind.HasFlag(next) ? throw ErrorAt(Position, "duplicate trigger events specified") : next;
            columns.AddRange(next == TriggerKind.Update && AcceptWord("of") ? NameList() : []);
        }
        while (Accept(Keyword.Or));
        Expect(Keyword.On);
        var trigger = new CreateTriggerStatement(name, orReplace, kind, columns, ParseObjectName()) { Position = position };
        if (isConstraint && Word == Keyword.From)
        {
            throw Unsupported(Position, "FROM of a constraint trigger");
        }

        return ParseTriggerAction(isConstraint ? trigger with { Deferral = ParseDeferral() } : ParseReferencing(trigger));
    }

    private CreateTriggerStatement ParseReferencing(CreateTriggerStatement trigger)
    {
        for (bool isSaid = AcceptWord("referencing"); isSaid; isSaid = IsWord("old") || IsWord("new"))
        {
            bool isOld = AcceptWord("old");
            ExpectWords(isOld ? ["table"] : ["new", "table"]);
            Accept(Keyword.As);
            trigger = (isOld ? trigger.OldRows : trigger.NewRows) is not null
                ? throw ErrorAt(Position, $"{(isOld ? "OLD" : "NEW")} TABLE cannot be specified multiple times", Core.SqlStates.InvalidObjectDefinition)
                : isOld ? trigger with { OldRows = Name() } : trigger with { NewRows = Name() };
        }

        return trigger;
    }

    private CreateTriggerStatement ParseTriggerAction(CreateTriggerStatement trigger)
    {
        if (Accept(Keyword.For))
        {
            AcceptWord("each");
            trigger = AcceptWord("row") ? trigger with { Kind = trigger.Kind | TriggerKind.Row } : AcceptWord("statement") ? trigger : throw SyntaxError();
        }

        if (trigger.Deferral is not null && !trigger.Kind.HasFlag(TriggerKind.Row))
        {
            throw SyntaxError();
        }

        if (Accept(Keyword.When))
        {
            Expect(TokenKind.LeftParen);
            int start = _tokens[_at].Start;
            ParseExpr();
            trigger = trigger with { When = Source(start) };
            Expect(TokenKind.RightParen);
        }

        Expect(Keyword.Execute);
        ExpectWord(IsWord("procedure") ? "procedure" : "function");
        ObjectName function = ParseFunctionName();
        var arguments = new List<string>();
        Expect(TokenKind.LeftParen);
        while (arguments.Count == 0 ? Kind != TokenKind.RightParen : Accept(TokenKind.Comma))
        {
            arguments.Add(OptionValue());
        }

        Expect(TokenKind.RightParen);
        return trigger with { Function = function, Arguments = arguments };
    }

    /// <summary>ENABLE or DISABLE TRIGGER; null, and nothing is eaten, for any other action.</summary>
    private AlterAction? ParseTriggerSwitch()
    {
        char? said = AcceptWords("disable", "trigger") ? 'D' : AcceptWords("enable", "trigger") ? 'O'
            : AcceptWords("enable", "replica", "trigger") ? 'R' : AcceptWords("enable", "always", "trigger") ? 'A' : null;
        return said is not { } firing ? null
            : firing is 'D' or 'O' && Accept(Keyword.All) ? new SwitchAllTriggersAction(IsEnabled: firing == 'O')
            : new SwitchTriggerAction(firing is 'D' or 'O' && Accept(Keyword.User) ? null : Name(), firing);
    }

    private DropTriggerStatement ParseDropTrigger(int position)
    {
        bool ifExists = AcceptIfExists();
        (string name, ObjectName table) = ParsePolicyName();
        AcceptBehavior();
        return new DropTriggerStatement(name, table, ifExists) { Position = position };
    }

    private RenameTriggerStatement ParseAlterTrigger(int position)
    {
        (string name, ObjectName table) = ParsePolicyName();
        ExpectWords("rename", "to");
        return new RenameTriggerStatement(name, table, Name()) { Position = position };
    }
}
