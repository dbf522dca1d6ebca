namespace Picodata.Sql.Parsing;

/// <summary>CREATE and ALTER of types and domains.</summary>
public sealed partial class SqlParser
{
    private Statement ParseCreateType(int position)
    {
        bool isDomain = TakeWord() == "domain";
        var statement = new CreateTypeStatement(ParseObjectName()) { Position = position };
        if (isDomain)
        {
            Accept(Keyword.As);
            var domain = new ColumnDefinition(statement.Name.Name, null, []) { Position = Position };
            domain = domain with { Type = ParseTypeName(), Collation = ParseCollation() };
            var constraints = new List<ColumnConstraint>();
            while (ParseColumnConstraint() is { } constraint)
            {
                constraints.Add(constraint);
                domain = domain with { Collation = ParseCollation() ?? domain.Collation };
            }

            return statement with { Domain = domain with { Constraints = constraints } };
        }

        return AcceptWords("as", "enum") ? statement with { Labels = ListOrNothing(StringValue) }
            : AcceptWords("as", "range") ? statement with { Range = new RangeParser(this).ParseOptions() }
            : Accept(Keyword.As) ? statement with { Attributes = ListOrNothing(ParseAttribute) }
            : Unsupported("CREATE TYPE of a base or shell type");
    }

    private List<T> ListOrNothing<T>(Func<T> item)
    {
        var items = new List<T>();
        Expect(TokenKind.LeftParen);
        while (items.Count == 0 ? Kind != TokenKind.RightParen : Accept(TokenKind.Comma))
        {
            items.Add(item());
        }

        Expect(TokenKind.RightParen);
        return items;
    }

    private ColumnDefinition ParseAttribute()
    {
        int position = Position;
        return ParseTyped(Name(), position);
    }

    private ColumnDefinition ParseTyped(string name, int position)
    {
        TypeName type = ParseTypeName();
        SkipCollation();
        return new ColumnDefinition(name, type, []) { Position = position };
    }

    private AlterTypeStatement ParseAlterUserType(int position)
    {
        bool isDomain = TakeWord() == "domain";
        ObjectName name = ParseObjectName();
        var actions = new List<AlterAction>();
        do
        {
            int at = Position;
            bool isOfAll = IsWord("owner") || (IsWord("rename") && Peek(1).Keyword == Keyword.To) || (Word == Keyword.Set && IsWord(in Peek(1), "schema"));
            actions.Add((isOfAll ? ParseAlterAction() : isDomain ? ParseDomainAction() : ParseTypeAction()) with { Position = at });
        }
        while (actions[^1] is AddColumnAction or DropColumnAction or AlterTypeAction && Accept(TokenKind.Comma));
        return new AlterTypeStatement(name, isDomain, actions) { Position = position };
    }

    private AlterAction ParseTypeAction()
    {
        if (AcceptWords("add", "value"))
        {
            (bool ifNotExists, string label, bool isBefore) = (AcceptIfNotExists(), StringValue(), AcceptWord("before"));
            return new AddLabelAction(label, ifNotExists, isBefore || AcceptWord("after") ? StringValue() : null, isBefore);
        }

        if (AcceptWords("rename", "value"))
        {
            string label = StringValue();
            Expect(Keyword.To);
            return new RenameLabelAction(label, StringValue());
        }

        AlterAction action = ParseAttributeAction();

        // CASCADE is for tables OF the type, and there are none
        AcceptBehavior();
        return action;
    }

    private AlterAction ParseAttributeAction()
    {
        if (AcceptWords("add", "attribute"))
        {
            return new AddColumnAction(ParseAttribute(), false);
        }

        if (AcceptWords("drop", "attribute"))
        {
            bool ifExists = AcceptIfExists();
            return new DropColumnAction(Name(), ifExists, AcceptBehavior());
        }

        if (AcceptWords("rename", "attribute"))
        {
            string old = Name();
            Expect(Keyword.To);
            return new RenameColumnAction(old, Name());
        }

        if (Word == Keyword.Set && Peek(1).Kind == TokenKind.LeftParen)
        {
            throw Unsupported(Position, "ALTER TYPE SET of a base type's properties");
        }

        ExpectWords("alter", "attribute");
        string name = Name();
        AcceptWords("set", "data");
        ExpectWord("type");
        return new AlterTypeAction(name, ParseTyped(name, Position).Type!, null);
    }

    private AlterAction ParseDomainAction()
    {
        if (Word == Keyword.Set && Peek(1).Keyword == Keyword.Default)
        {
            _at++;
            return ParseSetColumn("");
        }

        if (AcceptWords("drop", "default"))
        {
            return new AlterDefaultAction("", null, null);
        }

        bool isSet = Word == Keyword.Set;
        if (AcceptWords("set", "not", "null") || AcceptWords("drop", "not", "null"))
        {
            return new AlterNotNullAction("", isSet);
        }

        if (AcceptWord("add"))
        {
            return new AddConstraintAction(ParseTableConstraint());
        }

        return IsWord(in Peek(1), "constraint") && (Word == Keyword.Drop || IsWord("rename") || IsWord("validate")) ? ParseAlterAction() : throw SyntaxError();
    }
}
