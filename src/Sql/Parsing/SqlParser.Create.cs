using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>CREATE of everything but users.</summary>
public sealed partial class SqlParser
{
    private Statement ParseCreate()
    {
        StackGuard.Check();
        int position = Position;
        Expect(Keyword.Create);
        bool orReplace = Accept(Keyword.Or);
        if (orReplace)
        {
            ExpectWord("replace");
        }

        if (ParseCreateRoutine(orReplace, position) is { } routine)
        {
            return routine;
        }

        if (IsWord("trigger") || Word == Keyword.Constraint)
        {
            return ParseCreateTrigger(orReplace, position);
        }

        bool isTemporary = AcceptTemporary();
        bool isUnlogged = AcceptWord("unlogged");
        if (Accept(Keyword.Table))
        {
            return ParseCreateTable(position, isTemporary, isUnlogged);
        }

        if (AcceptWord("sequence"))
        {
            return ParseCreateSequence(position, isTemporary);
        }

        if (!orReplace && !isTemporary && AcceptWords("materialized", "view"))
        {
            return isUnlogged ? throw Unsupported(position, "an UNLOGGED materialized view")
                : ParseCreateTable(position, isTemporary: false, isUnlogged: false, isView: true);
        }

        if (IsWord("view") || IsWord("recursive"))
        {
            return ParseCreateView(position, orReplace, isTemporary);
        }

        if (Word == Keyword.Unique || IsWord("index"))
        {
            return ParseCreateIndex(position);
        }

        if (AcceptWord("schema"))
        {
            return ParseCreateSchema(position);
        }

        if (Word == Keyword.User || IsWord("role") || Word == Keyword.Group)
        {
            return ParseCreateUser(position);
        }

        if (AcceptWord("policy"))
        {
            return ParseCreatePolicy(position);
        }

        if (AcceptWord("database"))
        {
            return ParseCreateDatabase(position);
        }

        return ParseCreateOther(position);
    }

    private bool AcceptTemporary()
    {
        if (IsWord("global") || IsWord("local"))
        {
            _at++;
        }

        return AcceptWord("temporary") || AcceptWord("temp");
    }

    private Statement ParseCreateOther(int position)
    {
        if (IsWord("type") || IsWord("domain"))
        {
            return ParseCreateType(position);
        }

        if (IsWord("extension"))
        {
            return new ExtensionParser(this).ParseCreate(position);
        }

        if (new NotationParser(this).AcceptKind() is { } notation)
        {
            return new NotationParser(this).ParseCreate(notation, position);
        }

        foreach (string kind in ObjectKinds.NotCreated)
        {
            if (IsWord(kind))
            {
                return Unsupported("CREATE " + kind.ToUpperInvariant());
            }
        }

        throw SyntaxError();
    }

    private Statement ParseCreateTable(int position, bool isTemporary, bool isUnlogged, bool isView = false)
    {
        bool ifNotExists = AcceptIfNotExists();
        ObjectName name = ParseObjectName();
        var columns = new List<ColumnDefinition>();
        var constraints = new List<TableConstraint>();
        var likes = new List<LikeClause>();
        if (!isView && IsWord("partition"))
        {
            return ParsePartitionOf(new CreateTableStatement(name, ifNotExists, [], []) { Position = position, IsTemporary = isTemporary, IsUnlogged = isUnlogged });
        }

        bool hasTypes = false;
        if (Accept(TokenKind.LeftParen))
        {
            if (Kind != TokenKind.RightParen)
            {
                do
                {
                    hasTypes |= ParseTableElement(columns, constraints, likes);
                }
                while (Accept(TokenKind.Comma));
            }

            Expect(TokenKind.RightParen);
            hasTypes |= columns.Count == 0;
        }

        var statement = new CreateTableStatement(name, ifNotExists, columns, constraints) { Position = position, IsTemporary = isTemporary, IsUnlogged = isUnlogged, Likes = likes };
        statement = ParseTableTail(statement);
        if (Word == Keyword.As && statement.PartitionBy is null && !(hasTypes && columns.Count + likes.Count > 0))
        {
            _at++;
            int start = _tokens[_at].Start;
            statement = Word == Keyword.Execute && !isView
                ? statement with { AsExecute = ParseExecute() }
                : statement with { AsQuery = ParseQuery(), ViewText = isView ? Source(start) : null };
            if (Word == Keyword.With && !IsWord(in Peek(1), "data"))
            {
                _at++;
                ExpectWords("no", "data");
                return statement with { WithNoData = true };
            }

            if (Accept(Keyword.With))
            {
                ExpectWord("data");
            }

            return statement;
        }

        return hasTypes && !isView ? statement : throw SyntaxError();
    }

    private CreateTableStatement ParseTableTail(CreateTableStatement statement)
    {
        while (true)
        {
            int position = Position;
            if (Accept(Keyword.Using))
            {
                statement = statement with { Engine = Label() };
                if (statement.Engine == "vinyl")
                {
                    Unused(UnusedClause.Vinyl);
                }
            }
            else if (Word == Keyword.With && Peek(1).Kind == TokenKind.LeftParen)
            {
                _at++;
                statement = statement with { Storage = ParseStorageParameters() };
                Unused(UnusedClause.Storage);
            }
            else if (Word == Keyword.Without && IsWord(in Peek(1), "oids"))
            {
                _at += 2;
            }
            else if (AcceptWord("tablespace"))
            {
                Name();
                Unused(UnusedClause.Tablespace);
            }
            else if (Word == Keyword.On && Peek(1).Keyword == Keyword.Commit)
            {
                _at += 2;
                statement = statement with { OnCommit = ParseOnCommit() };
            }
            else if (AcceptWord("distributed"))
            {
                statement = statement with { Distribution = ParseDistribution(position) };
            }
            else if (IsWord("partition") && statement.PartitionBy is null)
            {
                statement = statement with { PartitionBy = ParsePartitionBy() };
            }
            else if (IsWord("inherits"))
            {
                throw ErrorAt(position, $"{Label().ToUpperInvariant()} is not supported", Core.SqlStates.FeatureNotSupported);
            }
            else
            {
                return statement;
            }
        }
    }

    private string ParseOnCommit()
    {
        if (Accept(Keyword.Drop))
        {
            return "drop";
        }

        if (Accept(Keyword.Delete))
        {
            ExpectWord("rows");
            return "delete rows";
        }

        ExpectWords("preserve", "rows");
        return "preserve rows";
    }

    private Distribution ParseDistribution(int position)
    {
        bool isGlobal = AcceptWord("globally");
        List<Identifier> columns = [];
        if (!isGlobal)
        {
            Expect(Keyword.By);
            columns = ParenthesizedNames();
        }

        bool hasTier = Word == Keyword.In && IsWord(in Peek(1), "tier");
        _at += hasTier ? 2 : 0;
        string? tier = hasTier ? TierName() : null;
        if (isGlobal && hasTier)
            Unused(UnusedClause.Tier);

        return new Distribution(isGlobal, columns, tier) { Position = position };
    }

    /// <summary>The first tier is called <c>default</c>, which is a reserved word.</summary>
    private string TierName() => Word == Keyword.Default ? TakeWord() : Name();

    private List<(string Name, string? Value)> ParseStorageParameters()
    {
        var parameters = new List<(string, string?)>();
        Expect(TokenKind.LeftParen);
        do
        {
            string name = ParseSettingName();
            parameters.Add((name, Accept(TokenKind.Equal) ? OptionValue() : null));
        }
        while (Accept(TokenKind.Comma));
        Expect(TokenKind.RightParen);
        return parameters;
    }

    private Statement ParseCreateIndex(int position)
    {
        bool isUnique = Accept(Keyword.Unique);
        ExpectWord("index");
        bool isConcurrent = Accept(Keyword.Concurrently);
        bool ifNotExists = AcceptIfNotExists();
        string? name = Word == Keyword.On && !ifNotExists ? null : ParseObjectName().Name;
        Expect(Keyword.On);
        ObjectName table = ParseTableName();
        string? method = Accept(Keyword.Using) ? Label() : null;
        List<IndexItem> items = new IndexParser(this).ParseItems();
        List<Identifier> include = AcceptWord("include") ? ParenthesizedNames() : [];
        KeyClauses? clauses = ClausesOf(include, ParseEqualNulls(), Deferral.None);
        List<(string, string?)> storage = Accept(Keyword.With) ? ParseStorageParameters() : [];
        if (AcceptWord("tablespace"))
        {
            Name();
            Unused(UnusedClause.Tablespace);
        }

        if (storage.Count > 0)
        {
            Unused(UnusedClause.Storage);
        }

        int? start = Accept(Keyword.Where) ? _tokens[_at].Start : null;
        Expr? where = start is null ? null : ParseExpr();
        return new CreateIndexStatement(name, isUnique, ifNotExists, table, method, items)
        {
            Position = position,
            Clauses = clauses,
            Storage = storage,
            Where = where,
            WhereText = start is null ? null : Source(start.Value),
            IsConcurrent = isConcurrent,
        };
    }

    internal IndexItem ParseIndexItem()
    {
        int position = Position, first = _at;
        bool isPrimary = Kind == TokenKind.LeftParen || (Kind == TokenKind.Word && Peek(1).Kind == TokenKind.LeftParen);
        Expr expr = isPrimary ? ParsePrimary() : ParseNamed();
        int parentheses = _tokens[first].Kind == TokenKind.LeftParen ? 1 : 0;
        Token last = _tokens[_at - 1 - parentheses];
        string text = _sql[_tokens[first + parentheses].Start..(last.Start + last.Length)];
        string? collation = ParseCollation(), operatorClass = null;
        if (expr is CollateExpr collate)
        {
            (expr, collation) = (collate.Operand, collation ?? collate.Collation.Name);
        }

        if (IsColumnName() && Word != Keyword.Nulls)
        {
            operatorClass = ParseAnyName().Name;
        }

        bool isDescending = Accept(Keyword.Desc);
        if (!isDescending)
        {
            Accept(Keyword.Asc);
        }

        NullsOrder nulls = ParseNullsOrder();
        IndexItem item = expr is ColumnExpr { Parts: [var column] }
            ? new(column, null, isDescending, nulls)
            : new(null, expr, isDescending, nulls) { Text = text };
        return item with { Position = position, Collation = collation, OperatorClass = operatorClass };
    }

    private Statement ParseCreateView(int position, bool orReplace, bool isTemporary)
    {
        bool isRecursive = AcceptWord("recursive");
        ExpectWord("view");
        bool ifNotExists = AcceptIfNotExists();
        ObjectName name = ParseObjectName();
        List<Identifier> columns = Kind == TokenKind.LeftParen ? ParenthesizedNames() : [];
        List<(string, string?)> parameters = Accept(Keyword.With) ? ParseStorageParameters() : [];
        Expect(Keyword.As);
        int start = _tokens[_at].Start;
        Query query = ParseQuery();
        string text = Source(start);
        if (Accept(Keyword.With) && !AcceptWords("no", "data") && !AcceptWord("data"))
        {
            parameters.Add(("check_option", ParseCheckOption()));
        }

        if (isRecursive && columns.Count > 0)
        {
            string self = Identifiers.Quote(name.Name), list = string.Join(", ", columns.Select(column => Identifiers.Quote(column.Name)));
            text = $"WITH RECURSIVE {self} ({list}) AS ({text}) SELECT {list} FROM {self}";
            query = ParseQuery(text);
        }

        return new CreateViewStatement(name, orReplace, columns, query, text)
        {
            Position = position,
            IsTemporary = isTemporary,
            Parameters = parameters,
            IfNotExists = ifNotExists,
        };
    }

    private Statement ParseCreateSequence(int position, bool isTemporary)
    {
        bool ifNotExists = AcceptIfNotExists();
        ObjectName name = ParseObjectName();
        return new CreateSequenceStatement(name, ifNotExists, ParseSequenceOptions()) { Position = position, IsTemporary = isTemporary };
    }

    private SequenceOptions ParseSequenceOptions()
    {
        SequenceOptions options = SequenceOptions.None;
        while (ParseSequenceOption(options) is { } next)
        {
            options = next;
        }

        return options;
    }

    private SequenceOptions? ParseSequenceOption(SequenceOptions options)
    {
        if (Accept(Keyword.As))
        {
            return options with { Type = ParseTypeName() };
        }

        if (Accept(Keyword.Start))
        {
            Accept(Keyword.With);
            return options with { Start = SignedInteger() };
        }

        if (AcceptWord("increment"))
        {
            Accept(Keyword.By);
            return options with { Increment = SignedInteger() };
        }

        if (AcceptWord("minvalue"))
        {
            return options with { Minimum = SignedInteger() };
        }

        if (AcceptWord("maxvalue"))
        {
            return options with { Maximum = SignedInteger() };
        }

        if (AcceptWord("cache"))
        {
            return options with { Cache = SignedInteger() };
        }

        if (AcceptWord("cycle"))
        {
            return options with { IsCycle = true };
        }

        return ParseRareSequenceOption(options);
    }

    private SequenceOptions? ParseRareSequenceOption(SequenceOptions options)
    {
        if (AcceptWords("no", "minvalue"))
        {
            return options with { NoMinimum = true };
        }

        if (AcceptWords("no", "maxvalue"))
        {
            return options with { NoMaximum = true };
        }

        if (AcceptWords("no", "cycle"))
        {
            return options with { IsCycle = false };
        }

        if (AcceptWords("sequence", "name"))
        {
            return options with { Name = ParseObjectName().Name };
        }

        if (AcceptWords("owned", "by"))
        {
            return options with { OwnedBy = AcceptWord("none") ? [] : ParseAnyName().Parts };
        }

        if (AcceptWord("restart"))
        {
            bool hasValue = Accept(Keyword.With) || Kind is TokenKind.Integer or TokenKind.Minus;
            return options with { IsRestart = true, Restart = hasValue ? SignedInteger() : null };
        }

        return null;
    }
}
