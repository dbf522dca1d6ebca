namespace Picodata.Sql.Parsing;

/// <summary>Columns and constraints of CREATE TABLE and ALTER TABLE.</summary>
public sealed partial class SqlParser
{
    /// <summary>A column or a table constraint; true when it is more than a bare name (as CREATE TABLE AS has).</summary>
    private bool ParseTableElement(List<ColumnDefinition> columns, List<TableConstraint> constraints, List<LikeClause> likes)
    {
        if (IsTableConstraint())
        {
            constraints.Add(ParseTableConstraint());
            return true;
        }

        if (Word == Keyword.Like)
        {
            likes.Add(ParseLikeClause(columns.Count));
            return true;
        }

        if (IsColumnName() && Peek(1).Kind is TokenKind.Comma or TokenKind.RightParen)
        {
            int position = Position;
            columns.Add(new ColumnDefinition(Name(), null, []) { Position = position });
            return false;
        }

        columns.Add(ParseColumn());
        return true;
    }

    private bool IsTableConstraint() => Word switch
    {
        Keyword.Constraint or Keyword.Unique or Keyword.Check or Keyword.Foreign => true,
        Keyword.Primary => true,
        _ => IsWord("exclude") && (Peek(1).Keyword == Keyword.Using || Peek(1).Kind == TokenKind.LeftParen),
    };

    private ColumnDefinition ParseColumn()
    {
        int position = Position;
        string name = Name();
        TypeName type = ParseTypeName();
        string? collation = ParseCollation();

        var constraints = new List<ColumnConstraint>();
        while (ParseColumnConstraint() is { } constraint)
        {
            constraints.Add(constraint);
            SkipDeferrability();
            collation = ParseCollation() ?? collation;
        }

        return new ColumnDefinition(name, type, constraints) { Position = position, Collation = collation };
    }

    /// <summary>COLLATE of a column, a domain or an index.</summary>
    private string? ParseCollation() => Accept(Keyword.Collate) ? ParseAnyName().Name : null;

    /// <summary>COLLATE where none is kept.</summary>
    private void SkipCollation()
    {
        if (ParseCollation() is not (null or "default" or "C" or "POSIX" or "ucs_basic"))
        {
            Unused(UnusedClause.Collation);
        }
    }

    /// <summary>DEFERRABLE of other constraints than keys.</summary>
    private void SkipDeferrability()
    {
        if (ParseDeferral() != Deferral.None)
        {
            Unused(UnusedClause.Deferrable);
        }
    }

    private ColumnConstraint? ParseColumnConstraint()
    {
        int position = Position;
        string? name = Accept(Keyword.Constraint) ? Name() : null;
        ColumnConstraint? constraint = Word switch
        {
            Keyword.Not => ParseNotNull(),
            Keyword.Null => ParseNull(),
            Keyword.Default => ParseDefault(),
            Keyword.Primary => ParseColumnKey(),
            Keyword.Unique => ParseColumnUnique(),
            Keyword.Check => ParseColumnCheck(),
            Keyword.References => new ReferencesConstraint(ParseForeignTarget()),
            _ => IsWord("generated") ? ParseGenerated() : null,
        };
        return constraint is not null ? constraint with { Name = name, Position = position }
            : name is null ? null
            : throw SyntaxError();
    }

    private NotNullConstraint ParseNotNull()
    {
        Expect(Keyword.Not);
        Expect(Keyword.Null);
        return new NotNullConstraint(true);
    }

    private NotNullConstraint ParseNull()
    {
        Expect(Keyword.Null);
        return new NotNullConstraint(false);
    }

    private DefaultConstraint ParseDefault()
    {
        Expect(Keyword.Default);
        int start = _tokens[_at].Start;

        // stops before NOT NULL, which is a constraint of its own
        Expr value = ParseExpr(IsLevel);
        return new DefaultConstraint(value, Source(start));
    }

    private PrimaryKeyConstraint ParseColumnKey()
    {
        Expect(Keyword.Primary);
        ExpectWord("key");
        bool isDescending = Accept(Keyword.Desc);
        if (!isDescending)
        {
            Accept(Keyword.Asc);
        }

        return new PrimaryKeyConstraint(isDescending, ParseKeyClauses(false));
    }

    private UniqueConstraint ParseColumnUnique()
    {
        Expect(Keyword.Unique);
        return new UniqueConstraint(ParseKeyClauses(ParseEqualNulls()));
    }

    private CheckConstraint ParseColumnCheck()
    {
        Expect(Keyword.Check);
        (Expr condition, string text) = ParseCheckBody();
        if (AcceptWords("not", "valid"))
        {
            Unused(UnusedClause.NotValid);
        }

        return new CheckConstraint(condition, text);
    }

    internal (Expr Condition, string Text) ParseCheckBody()
    {
        Expect(TokenKind.LeftParen);
        int start = _tokens[_at].Start;
        Expr condition = ParseExpr();
        string text = Source(start);
        Expect(TokenKind.RightParen);
        if (AcceptWords("no", "inherit"))
        {
            Unused(UnusedClause.NoInherit);
        }

        return (condition, text);
    }

    private ColumnConstraint ParseGenerated()
    {
        _at++;
        bool isAlways = ParseAlways();
        Expect(Keyword.As);
        if (AcceptWord("identity"))
        {
            SequenceOptions options = SequenceOptions.None;
            if (Accept(TokenKind.LeftParen))
            {
                options = ParseSequenceOptions();
                Expect(TokenKind.RightParen);
            }

            return new IdentityConstraint(isAlways, options);
        }

        Expect(TokenKind.LeftParen);
        int start = _tokens[_at].Start;
        Expr value = ParseExpr();
        string text = Source(start);
        Expect(TokenKind.RightParen);
        ExpectWord("stored");
        return isAlways ? new GeneratedConstraint(value, text) : throw ErrorAt(value.Position, "for a generated column, GENERATED ALWAYS must be specified", Core.SqlStates.SyntaxError);
    }

    internal KeyClauses? ParseKeyClauses(bool nullsAreEqual)
    {
        List<Identifier> include = AcceptWord("include") ? ParenthesizedNames() : [];
        if (Word == Keyword.With && Peek(1).Kind == TokenKind.LeftParen)
        {
            _at++;
            StorageParameters.CheckIndex(ParseStorageParameters());
            Unused(UnusedClause.Storage);
        }

        if (Word == Keyword.Using && IsWord(in Peek(1), "index") && IsWord(in Peek(2), "tablespace"))
        {
            _at += 3;
            Name();
            Unused(UnusedClause.Tablespace);
        }

        return ClausesOf(include, nullsAreEqual, ParseDeferral());
    }

    private TableConstraint ParseTableConstraint()
    {
        int position = Position;
        string? name = Accept(Keyword.Constraint) ? Name() : null;
        TableConstraint constraint;
        switch (Word)
        {
            case Keyword.Primary:
                _at++;
                ExpectWord("key");
                constraint = ParseKeyConstraint(true);
                break;
            case Keyword.Unique:
                _at++;
                constraint = ParseKeyConstraint(false);
                break;
            case Keyword.Check:
                _at++;
                (Expr condition, string text) = ParseCheckBody();
                constraint = new TableCheck(condition, text, AcceptWords("not", "valid"));
                break;
            case Keyword.Foreign:
                constraint = ParseForeignKey();
                break;
            default:
                constraint = AcceptWord("exclude") ? new IndexParser(this).ParseExclusion() : throw SyntaxError();
                break;
        }

        SkipDeferrability();
        return constraint with { Name = name, Position = position };
    }

    private TableConstraint ParseKeyConstraint(bool isPrimary)
    {
        if (Word == Keyword.Using && IsWord(in Peek(1), "index"))
        {
            _at += 2;
            return new TableUsingIndex(Name(), isPrimary, ParseDeferral());
        }

        bool nullsAreEqual = !isPrimary && ParseEqualNulls();
        List<IndexItem> items = new IndexParser(this).ParseItems();
        KeyClauses? clauses = ParseKeyClauses(nullsAreEqual);
        return isPrimary ? new TablePrimaryKey(items, clauses) : new TableUnique(items, clauses);
    }
}
