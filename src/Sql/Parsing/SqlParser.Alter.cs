namespace Picodata.Sql.Parsing;

/// <summary>ALTER and DROP.</summary>
public sealed partial class SqlParser
{
    private Statement ParseAlter()
    {
        int position = Position;
        Expect(Keyword.Alter);
        ObjectKind? relation = Accept(Keyword.Table) ? ObjectKind.Table
            : AcceptWord("index") ? ObjectKind.Index
            : AcceptWord("view") ? ObjectKind.View
            : AcceptWords("materialized", "view") ? ObjectKind.MaterializedView
            : null;
        if (relation is not null)
        {
            return ParseAlterTable(relation.Value, position);
        }

        if (AcceptWord("sequence"))
        {
            return ParseAlterSequence(position);
        }

        if (IsWord("type") || IsWord("domain"))
        {
            return ParseAlterUserType(position);
        }

        if (AcceptWord("system"))
        {
            return ParseAlterSystem(position);
        }

        if (Word == Keyword.User || IsWord("role") || Word == Keyword.Group)
        {
            return ParseAlterUser(position);
        }

        if (AcceptWords("default", "privileges"))
        {
            return ParseDefaultPrivileges(position);
        }

        if (AcceptWord("policy"))
        {
            return ParseAlterPolicy(position);
        }

        if (ObjectKinds.Routines.Any(routine => IsWord(routine.Word)) || IsWord("trigger"))
        {
            return AcceptWord("trigger") ? ParseAlterTrigger(position) : ParseAlterFunction(position);
        }

        if (IsWord("schema") || IsWord("database"))
        {
            return TakeWord() == "schema" ? ParseAlterSchema(position) : ParseAlterDatabase(position);
        }

        if (new NotationParser(this).AcceptKind() is { } notation)
        {
            return new NotationParser(this).ParseAlter(notation, position);
        }

        foreach (string kind in ObjectKinds.NotAltered)
        {
            if (IsWord(kind))
            {
                return Unsupported("ALTER " + kind.ToUpperInvariant());
            }
        }

        throw SyntaxError();
    }

    private Statement ParseAlterTable(ObjectKind kind, int position)
    {
        bool ifExists = AcceptIfExists();
        ObjectName name = ParseTableName();
        var actions = new List<AlterAction>();
        do
        {
            int actionPosition = Position;
            actions.Add(ParseAlterAction() with { Position = actionPosition });
        }
        while (Accept(TokenKind.Comma));
        return new AlterTableStatement(kind, name, ifExists, actions) { Position = position };
    }

    internal AlterAction ParseAlterAction()
    {
        if (AcceptWord("add"))
        {
            return ParseAddAction();
        }

        if (Accept(Keyword.Drop))
        {
            return ParseDropAction();
        }

        if (AcceptWords("alter", "constraint"))
        {
            return new AlterConstraintAction(Name(), ParseDeferral());
        }

        if (Accept(Keyword.Alter))
        {
            Accept(Keyword.Column);
            string column = Name();
            return ParseSetIdentity(column) ?? ParseAlterColumn(column);
        }

        if (AcceptWord("rename"))
        {
            return ParseRenameAction();
        }

        if (AcceptWord("owner"))
        {
            Expect(Keyword.To);
            return new OwnerAction(Label());
        }

        if (Word == Keyword.Set && IsWord(in Peek(1), "schema"))
        {
            _at += 2;
            return new SetSchemaAction(Name());
        }

        return (AlterAction?)ParseRowSecurity() ?? ParseTriggerSwitch() ?? ParsePartitionAction() ?? ParseTableSetting() ?? (AlterAction?)ParseMark() ?? ParseIgnoredAction();
    }

    private AlterAction ParseAddAction()
    {
        if (IsTableConstraint())
        {
            return new AddConstraintAction(ParseTableConstraint());
        }

        Accept(Keyword.Column);
        bool ifNotExists = AcceptIfNotExists();
        return new AddColumnAction(ParseColumn(), ifNotExists);
    }

    private AlterAction ParseDropAction()
    {
        if (Accept(Keyword.Constraint))
        {
            bool exists = AcceptIfExists();
            string name = Name();
            return new DropConstraintAction(name, exists, AcceptBehavior());
        }

        Accept(Keyword.Column);
        bool ifExists = AcceptIfExists();
        string column = Name();
        return new DropColumnAction(column, ifExists, AcceptBehavior());
    }

    private AlterAction ParseAlterColumn(string column)
    {
        if (Word == Keyword.Set && IsWord(in Peek(1), "data"))
        {
            _at += 2;
            return ParseAlterType(column);
        }

        if (IsWord("type"))
        {
            return ParseAlterType(column);
        }

        if (Accept(Keyword.Set))
        {
            return ParseSetColumn(column);
        }

        if (Accept(Keyword.Drop))
        {
            if (Accept(Keyword.Default))
            {
                return new AlterDefaultAction(column, null, null);
            }

            if (AcceptWord("identity"))
            {
                return new AlterIdentityAction(column, true, AcceptIfExists(), false, null);
            }

            if (AcceptWord("expression"))
            {
                return new DropExpressionAction(column, AcceptIfExists());
            }

            Expect(Keyword.Not);
            Expect(Keyword.Null);
            return new AlterNotNullAction(column, false);
        }

        if (AcceptWord("add") && IsWord("generated") && ParseGenerated() is IdentityConstraint identity)
        {
            return new AlterIdentityAction(column, false, false, identity.IsAlways, identity.Options);
        }

        throw SyntaxError();
    }

    private AlterAction ParseSetColumn(string column)
    {
        if (Accept(Keyword.Default))
        {
            int start = _tokens[_at].Start;
            Expr value = ParseExpr();
            return new AlterDefaultAction(column, value, Source(start));
        }

        if (Accept(Keyword.Not))
        {
            Expect(Keyword.Null);
            return new AlterNotNullAction(column, true);
        }

        if (AcceptWord("statistics") || AcceptWord("storage") || AcceptWord("compression"))
        {
            OptionValue();
            Unused(UnusedClause.ColumnStorage);
            return new IgnoredAction("set column storage", column);
        }

        ParseStorageParameters();
        Unused(UnusedClause.ColumnStorage);
        return new IgnoredAction("set column options", column);
    }

    private AlterTypeAction ParseAlterType(string column)
    {
        ExpectWord("type");
        TypeName type = ParseTypeName();
        string? collation = ParseCollation();
        return new AlterTypeAction(column, type, Accept(Keyword.Using) ? ParseExpr() : null) { Collation = collation };
    }

    private AlterAction ParseRenameAction()
    {
        if (Accept(Keyword.To))
        {
            return new RenameAction(Name());
        }

        if (Accept(Keyword.Constraint))
        {
            string constraint = Name();
            Expect(Keyword.To);
            return new RenameConstraintAction(constraint, Name());
        }

        Accept(Keyword.Column);
        string column = Name();
        Expect(Keyword.To);
        return new RenameColumnAction(column, Name());
    }

    private MarkAction? ParseMark()
    {
        MarkAction? mark = AcceptWords("cluster", "on") ? new MarkAction(null, Name())
            : AcceptWords("set", "without", "cluster") ? new MarkAction(null, null)
            : !AcceptWords("replica", "identity") ? null
            : AcceptWords("using", "index") ? new MarkAction("i", Name())
            : new MarkAction(AcceptWord("default") ? "d" : AcceptWord("full") ? "f" : AcceptWord("nothing") ? "n" : throw SyntaxError(), null);
        if (mark is not null)
        {
            Unused(mark.ReplicaIdentity is null ? UnusedClause.Clustering : UnusedClause.ReplicaIdentity);
        }

        return mark;
    }

    /// <summary>Known actions that have no effect here, up to the next comma or the end.</summary>
    private IgnoredAction ParseIgnoredAction()
    {
        Unused(UnusedAction() ?? throw SyntaxError());
        int start = _tokens[_at].Start;
        int brackets = 0;
        while (Kind is not (TokenKind.End or TokenKind.Semicolon) && (brackets > 0 || Kind != TokenKind.Comma))
        {
            brackets += Kind == TokenKind.LeftParen ? 1 : Kind == TokenKind.RightParen ? -1 : 0;
            _at++;
        }

        return new IgnoredAction(Source(start));
    }

    /// <summary>Which known action follows, of those from which nothing follows; 0A000 for one that would change where rows are, or what is left of them.</summary>
    private UnusedClause? UnusedAction()
    {
        if (Word == Keyword.Set && Peek(1).Keyword == Keyword.Without)
        {
            return UnusedClause.Clustering;
        }

        if (IsWord("enable") || IsWord("disable"))
        {
            return UnusedClause.Rules;
        }

        if (Word is not (Keyword.Set or Keyword.Reset))
        {
            return null;
        }

        return IsWord(in Peek(1), "access") && IsWord(in Peek(3), "heap") ? UnusedClause.Storage
            : IsWord(in Peek(1), "tablespace") ? UnusedClause.Tablespace
            : throw Unsupported(Position, "this change of how a table is kept");
    }

    private Statement ParseAlterSequence(int position)
    {
        bool ifExists = AcceptIfExists();
        ObjectName name = ParseObjectName();
        if (IsWord("rename") || IsWord("owner") || (Word == Keyword.Set && IsWord(in Peek(1), "schema")))
        {
            return new AlterTableStatement(ObjectKind.Sequence, name, ifExists, [ParseAlterAction()]) { Position = position };
        }

        int start = _at;
        SequenceOptions options = ParseSequenceOptions();
        return _at > start
            ? new AlterSequenceStatement(name, ifExists, options) { Position = position }
            : throw SyntaxError();
    }

    private AlterSystemStatement ParseAlterSystem(int position)
    {
        bool isReset = Accept(Keyword.Reset);
        if (!isReset)
        {
            Expect(Keyword.Set);
        }

        string name = Kind is TokenKind.String ? StringValue() : ParseSettingName();
        Expr? value = null;
        if (!isReset)
        {
            if (!Accept(TokenKind.Equal))
            {
                Expect(Keyword.To);
            }

            value = Accept(Keyword.Default) ? null : ParseExpr();
        }

        bool allTiers = false;
        string? tier = null;
        if (Accept(Keyword.For))
        {
            allTiers = Accept(Keyword.All);
            if (allTiers)
            {
                ExpectWord("tiers");
            }
            else
            {
                ExpectWord("tier");
                tier = Kind == TokenKind.String ? StringValue() : TierName();
            }
        }

        return new AlterSystemStatement(name, value, isReset, allTiers, tier) { Position = position };
    }

    private Statement ParseDrop()
    {
        int position = Position;
        Expect(Keyword.Drop);
        if (AcceptWord("policy"))
        {
            return ParseDropPolicy(position);
        }

        if (AcceptWord("trigger"))
        {
            return ParseDropTrigger(position);
        }

        if (IsWord("owned"))
        {
            return new OwnedParser(this).ParseDrop(position);
        }

        if (new NotationParser(this).AcceptKind() is { } notation)
        {
            return new NotationParser(this).ParseDrop(notation, position);
        }

        if (ParseDropAbsent(position) is { } absent)
        {
            return absent;
        }

        ObjectKind? kind = ParseDropKind();
        if (kind is null)
        {
            foreach (string word in ObjectKinds.NotDropped)
            {
                if (IsWord(word))
                {
                    return Unsupported("DROP " + word.ToUpperInvariant());
                }
            }

            throw SyntaxError();
        }

        if (kind == ObjectKind.Database)
        {
            return ParseDropDatabase(position);
        }

        bool isConcurrent = Accept(Keyword.Concurrently), ifExists = AcceptIfExists();
        var names = new List<ObjectName>();
        var types = new Dictionary<ObjectName, List<TypeName>>();
        do
        {
            names.Add(ParseObjectName());
            if (ParseSignature(kind.Value) is { } inputs)
            {
                types[names[^1]] = inputs;
            }
        }
        while (Accept(TokenKind.Comma));
        bool isCascade = AcceptBehavior();
        return new DropStatement(kind.Value, names, ifExists, isCascade) { Position = position, ArgumentTypes = types, IsConcurrent = isConcurrent };
    }

    private ObjectKind? ParseDropKind()
    {
        ObjectKind? kind = Word switch
        {
            Keyword.Table => ObjectKind.Table,
            Keyword.User => ObjectKind.User,
            Keyword.Group => ObjectKind.Role,
            _ => null,
        };
        if (kind is not null)
        {
            _at++;
            return kind;
        }

        if (AcceptWords("materialized", "view"))
        {
            return ObjectKind.MaterializedView;
        }

        foreach ((string word, ObjectKind other) in ObjectKinds.Words)
        {
            if (AcceptWord(word))
            {
                return other;
            }
        }

        return null;
    }
}
