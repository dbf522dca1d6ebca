using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>Which statement it is, and what may stand behind each: WAIT APPLIED and OPTION(...).</summary>
public sealed partial class SqlParser
{
    private Statement ParseTopStatement()
    {
        int start = _tokens[_at].Start;
        _verb = _at;
        _highestParameter = 0;
        _questions = 0;
        _unused.Clear();
        Statement statement = ParseStatementBody();
        ParseTail(statement);
        statement.Unused = [.. _unused];
        statement.SourceStart = start;
        statement.SourceLength = PreviousEnd - start;
        statement.ParameterCount = Math.Max(_highestParameter, _questions);
        return statement;
    }

    private void ParseTail(Statement statement)
    {
        if (AcceptWords("wait", "applied"))
        {
            if (AcceptWord("locally"))
            {
                statement.WaitsLocally = true;
            }
            else
            {
                ExpectWord("globally");
            }
        }

        if (IsOptionClause())
        {
            _at++;
            statement.OptionClause = ParseOptions();
            CheckOptions(statement);
        }
    }

    /// <summary>A clause has no effect; told once.</summary>
    internal void Unused(UnusedClause clause)
    {
        if (!_unused.Contains(clause))
        {
            _unused.Add(clause);
        }
    }

    internal DbException Unsupported(int position, string what) => ErrorAt(position, $"{what} is not supported", SqlStates.FeatureNotSupported);

    /// <summary>BACKUP and the statements about plugins read their options themselves.</summary>
    private void CheckOptions(Statement statement)
    {
        foreach (StatementOption option in statement is BackupStatement or PluginStatement ? [] : statement.OptionClause)
        {
            switch (option.Name)
            {
                case StatementOptions.MotionRowMax or StatementOptions.OpcodeMax or "read_preference" or "forward":
                    break;
                case "timeout":
                    Unused(UnusedClause.SchemaTimeout);
                    break;
                default:
                    throw ErrorAt(option.Position, $"option \"{option.Name}\" not recognized", SqlStates.SyntaxError);
            }

            if (!ReferenceEquals(option, statement.OptionClause.First(other => other.Name == option.Name)))
            {
                throw ErrorAt(option.Position, $"option \"{option.Name}\" specified more than once", SqlStates.SyntaxError);
            }

            if (option.Value is not ParameterExpr)
            {
                StatementOptions.ValueOf(option, []);
            }
        }
    }

    private List<StatementOption> ParseOptions()
    {
        var options = new List<StatementOption>();
        Expect(TokenKind.LeftParen);
        do
        {
            int position = Position;
            string name = Label();
            Expect(TokenKind.Equal);
            int valuePosition = Position;
            Expr value = Kind == TokenKind.Word && Peek(1).Kind is TokenKind.Comma or TokenKind.RightParen ? new ColumnExpr([TakeWord()]) { Position = valuePosition } : ParseExpr();
            options.Add(new StatementOption(name, value) { Position = position });
        }
        while (Accept(TokenKind.Comma));
        Expect(TokenKind.RightParen);
        return options;
    }

    /// <summary>A statement that reads or writes rows: may be explained, prepared, declared, put into WITH.</summary>
    private Statement ParseDataStatement()
    {
        int position = Position;
        switch (Word)
        {
            case Keyword.With:
                WithClause with = ParseWith();
                return Word switch
                {
                    Keyword.Insert => ParseInsert(with),
                    Keyword.Update => ParseUpdate(with),
                    Keyword.Delete => ParseDelete(with),
                    _ when IsWord("merge") => ParseMerge(with),
                    _ => new QueryStatement(ContinueQuery(with, null, position)) { Position = position },
                };
            case Keyword.Insert:
                return ParseInsert(null);
            case Keyword.Update:
                return ParseUpdate(null);
            case Keyword.Delete:
                return ParseDelete(null);
            default:
                return IsWord("merge") ? ParseMerge(null) : new QueryStatement(ParseQuery()) { Position = position };
        }
    }

    private Statement ParseStatementBody() => Word switch
    {
        Keyword.Select or Keyword.Values or Keyword.With or Keyword.Table or Keyword.Insert or Keyword.Update or Keyword.Delete => ParseDataStatement(),
        Keyword.None when Kind == TokenKind.LeftParen || IsWord("merge") => ParseDataStatement(),
        Keyword.Begin or Keyword.Start or Keyword.Commit or Keyword.End or Keyword.Rollback or Keyword.Abort or Keyword.Savepoint or Keyword.Release => ParseTransaction(),
        Keyword.Set => ParseSet(),
        Keyword.Show => ParseShow(),
        Keyword.Reset => ParseReset(),
        Keyword.Explain => ParseExplain(),
        Keyword.Copy => ParseCopy(),
        Keyword.Create => new PluginParser(this).TryParse() ?? ParseCreate(),
        Keyword.Drop => new PluginParser(this).TryParse() ?? ParseDrop(),
        Keyword.Alter => new PluginParser(this).TryParse() ?? new LargeObjectParser(this).TryParse() ?? ParseAlter(),
        Keyword.Truncate => ParseTruncate(),
        Keyword.Prepare => ParsePrepare(),
        Keyword.Execute => ParseExecute(),
        Keyword.Deallocate => ParseDeallocate(),
        Keyword.Declare => ParseDeclare(),
        Keyword.Fetch or Keyword.Move => ParseFetch(),
        Keyword.Close => ParseClose(),
        Keyword.Call => ParseProcedureCall(),
        Keyword.Do => ParseAnyDo(),
        Keyword.Backup => new BackupParser(this).ParseBackup(),
        Keyword.Grant => new LargeObjectParser(this).TryParse() ?? ParseGrant(),
        Keyword.Analyze or Keyword.Analyse => ParseVacuum(),
        _ => new LargeObjectParser(this).TryParse() ?? ParseRareStatement(),
    };

    /// <summary>Statements that begin with a word that is no keyword by number.</summary>
    private Statement ParseRareStatement()
    {
        int position = Position;
        if (IsWord("vacuum"))
        {
            return ParseVacuum();
        }

        if (IsWord("revoke"))
        {
            return ParseGrant();
        }

        if (IsWord("discard"))
        {
            return ParseDiscard();
        }

        if (AcceptWord("restore"))
        {
            return new BackupParser(this).ParseRestore(position);
        }

        if (AcceptWord("checkpoint"))
        {
            return new CheckpointStatement { Position = position };
        }

        if (IsWord("lock"))
        {
            return ParseLockTable();
        }

        if (IsWord("listen") || IsWord("unlisten") || IsWord("notify"))
        {
            return ParseNotification();
        }

        if (IsWord("comment"))
        {
            return new CommentParser(this).Parse();
        }

        if (IsWord("audit"))
        {
            return ParseAuditPolicy();
        }

        if (IsWord("reindex"))
        {
            return ParseReindex();
        }

        if (IsWord("refresh"))
        {
            return new RefreshParser(this).Parse(position);
        }

        if (AcceptWord("reassign"))
        {
            return new OwnedParser(this).ParseReassign(position);
        }

        foreach (string verb in (ReadOnlySpan<string>)["cluster", "security", "import", "load"])
        {
            if (IsWord(verb))
            {
                return Unsupported(verb.ToUpperInvariant());
            }
        }

        throw SyntaxError();
    }

    /// <summary>Reads over the rest of a statement that is known but not done here; brackets need not fit.</summary>
    private UnsupportedStatement Unsupported(string what)
    {
        int position = Position;
        while (Kind is not (TokenKind.End or TokenKind.Semicolon))
        {
            Advance();
        }

        return new UnsupportedStatement(what) { Position = position };
    }

    private ExplainStatement ParseExplain()
    {
        int position = Position;
        Expect(Keyword.Explain);
        var facets = new List<(string, string?)>();
        if (Kind == TokenKind.LeftParen && !LeadsToQuery())
        {
            ParseExplainFacets(facets);
        }
        else
        {
            if (Accept(Keyword.Analyze) || Accept(Keyword.Analyse))
            {
                facets.Add(("analyze", null));
            }

            if (Accept(Keyword.Verbose))
            {
                facets.Add(("verbose", null));
            }
        }

        Statement target = Word switch
        {
            Keyword.Do => ParseDo(),
            Keyword.Execute => ParseExecute(),
            Keyword.Declare => ParseDeclare(),
            Keyword.Create when IsWord(in Peek(1), "table") || IsWord(in Peek(1), "materialized") => ParseCreate(),
            _ => ParseDataStatement(),
        };
        return new ExplainStatement(target, facets) { Position = position };
    }

    private void ParseExplainFacets(List<(string, string?)> facets)
    {
        Expect(TokenKind.LeftParen);
        do
        {
            string name = Label();
            string? value = Kind is TokenKind.Comma or TokenKind.RightParen ? null : OptionValue();
            facets.Add((name == "analyse" ? "analyze" : name, value));
        }
        while (Accept(TokenKind.Comma));
        Expect(TokenKind.RightParen);
    }

    /// <summary>A word, string or number as text, folded when it is a word.</summary>
    internal string OptionValue()
    {
        StackGuard.Check();
        switch (Kind)
        {
            case TokenKind.Word or TokenKind.QuotedWord:
                return TakeWord();
            case TokenKind.String or TokenKind.EscapeString or TokenKind.DollarString:
                return StringValue();
            case TokenKind.Minus or TokenKind.Plus:
                string sign = Kind == TokenKind.Minus ? "-" : "";
                _at++;
                return Kind is TokenKind.Integer or TokenKind.Decimal or TokenKind.Float ? sign + OptionValue() : throw SyntaxError();
            case TokenKind.Integer or TokenKind.Decimal or TokenKind.Float:
                string number = _sql.Substring(_tokens[_at].Start, _tokens[_at].Length);
                _at++;
                return number;
            default:
                throw SyntaxError();
        }
    }

    private TruncateStatement ParseTruncate()
    {
        int position = Position;
        Expect(Keyword.Truncate);
        Accept(Keyword.Table);
        var tables = new List<ObjectName>();
        do
        {
            tables.Add(ParseTableName());
        }
        while (Accept(TokenKind.Comma));
        bool restarts = AcceptWords("restart", "identity");
        if (!restarts)
        {
            AcceptWords("continue", "identity");
        }

        return new TruncateStatement(tables, restarts, AcceptBehavior()) { Position = position };
    }

    /// <summary>CASCADE (true) or RESTRICT or nothing.</summary>
    internal bool AcceptBehavior()
    {
        if (AcceptWord("cascade"))
        {
            return true;
        }

        AcceptWord("restrict");
        return false;
    }

    private VacuumStatement ParseVacuum()
    {
        int position = Position;
        bool isVacuum = IsWord("vacuum");
        bool isAnalyze = !isVacuum;
        bool isVerbose = false;
        if (isVacuum)
        {
            Unused(UnusedClause.Vacuum);
        }

        _at++;

        if (Kind == TokenKind.LeftParen)
        {
            var facets = new List<(string Name, string? Value)>();
            ParseExplainFacets(facets);
            isAnalyze |= facets.Exists(facet => facet.Name == "analyze");
            isVerbose = facets.Exists(facet => facet.Name == "verbose");
        }
        else
        {
            while (Word is Keyword.Full or Keyword.Freeze or Keyword.Verbose or Keyword.Analyze or Keyword.Analyse)
            {
                isAnalyze |= Word is Keyword.Analyze or Keyword.Analyse;
                isVerbose |= Word == Keyword.Verbose;
                _at++;
            }
        }

        var tables = new List<ObjectName>();
        if (IsColumnName())
        {
            do
            {
                tables.Add(ParseObjectName());
                if (Kind == TokenKind.LeftParen)
                {
                    ParenthesizedNames();
                }
            }
            while (Accept(TokenKind.Comma));
        }

        return new VacuumStatement(isVacuum, isAnalyze, isVerbose, tables) { Position = position };
    }

    private LockTableStatement ParseLockTable()
    {
        int position = Position;
        _at++;
        Accept(Keyword.Table);
        var tables = new List<ObjectName>();
        do
        {
            tables.Add(ParseTableName());
        }
        while (Accept(TokenKind.Comma));
        string mode = "access exclusive";
        if (Accept(Keyword.In))
        {
            mode = Label();
            while (!IsWord("mode"))
            {
                mode += " " + Label();
            }

            _at++;
            bool isKnown = mode is "access share" or "row share" or "row exclusive" or "share update exclusive" or "share" or "share row exclusive" or "exclusive" or "access exclusive";
            if (!isKnown)
            {
                throw SyntaxError(in _tokens[_at - 2]);
            }
        }

        return new LockTableStatement(tables, mode, AcceptWord("nowait")) { Position = position };
    }

    private Statement ParseNotification()
    {
        int position = Position;
        if (AcceptWord("listen"))
        {
            return new ListenStatement(Name()) { Position = position };
        }

        if (AcceptWord("unlisten"))
        {
            return new UnlistenStatement(Accept(TokenKind.Star) ? null : Name()) { Position = position };
        }

        ExpectWord("notify");
        string channel = Name();
        return new NotifyStatement(channel, Accept(TokenKind.Comma) ? StringValue() : "") { Position = position };
    }
}
