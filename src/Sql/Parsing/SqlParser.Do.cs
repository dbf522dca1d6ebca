using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>DO blocks. A parser of its own reads the body, and knows at each name which variables are visible.</summary>
public sealed partial class SqlParser
{
    private static readonly string[] PlpgsqlWords =
    [
        "declare", "begin", "exception", "perform", "execute", "for", "foreach", "while", "loop", "case", "assert", "get", "call", "select",
        "create", "alter", "drop", "grant", "revoke", "truncate", "set", "commit", "rollback",
    ];

    /// <summary>Numbers of the visible variables by name, for the block and each IF around this place. Null outside of blocks.</summary>
    private List<Dictionary<string, int>>? _variables;
    private int _variableCount;
    private bool _blockWrites;

    private int VariableNumber(string name)
    {
        for (int i = 0; i < _variables?.Count; i++)
        {
            if (_variables[i].TryGetValue(name, out int number))
            {
                return number;
            }
        }

        return 0;
    }

    private DoStatement ParseDo()
    {
        int position = Position;
        Expect(Keyword.Do);
        ParseLanguage();
        Token literal = _tokens[_at];
        string body = StringValue();
        ParseLanguage();
        return Run(body, own =>
        {
            int offset = literal.Start + ((literal.Length - body.Length) / 2);
            SqlParser parser = _sql.AsSpan(offset).StartsWith(body) ? own.Within(_sql, offset) : own;
            List<BlockStatement> statements = parser.WholeBlock();
            (_highestParameter, _questions) = (parser._highestParameter, parser._questions);
            parser._unused.ForEach(Unused);
            return new DoStatement(statements) { Position = position, VariableCount = parser._variableCount };
        });
    }

    /// <summary>A parser for the same tokens as a part of a longer text, so that positions in errors are those that the client has.</summary>
    private SqlParser Within(string text, int offset)
    {
        for (int i = 0; i == 0 || _tokens[i - 1].Kind != TokenKind.End; i++)
        {
            _tokens[i].Start += offset;
            _tokens[i].End += offset;
        }

        return new SqlParser(text, _tokens);
    }

    private List<BlockStatement> WholeBlock()
    {
        if (!Accept(Keyword.Begin))
        {
            throw NotInBlock();
        }

        List<BlockStatement> statements = ParseBlockBody();
        Expect(Keyword.End);
        Accept(TokenKind.Semicolon);
        return Whole(statements);
    }

    private DbException NotInBlock() => Array.Find(PlpgsqlWords, word => IsWord(word)) is { } known
        ? Unsupported(Position, $"PL/pgSQL's {known.ToUpperInvariant()} in a block with LET or RETURN QUERY, or under EXPLAIN,")
        : SyntaxError();

    private List<BlockStatement> ParseBlockBody()
    {
        _variables ??= [];
        _variables.Add([]);
        var body = new List<BlockStatement>();
        while (Word is not (Keyword.End or Keyword.Else) && !IsWord("elsif"))
        {
            int position = Position;
            if (!Accept(Keyword.Null))
            {
                body.Add(ParseBlockStatement() with { Position = position });
            }

            Expect(TokenKind.Semicolon);
        }

        _variables.RemoveAt(_variables.Count - 1);
        return body;
    }

    private BlockStatement ParseBlockStatement()
    {
        if (AcceptWord("if"))
        {
            BlockIf choice = ParseBlockIf();
            Expect(Keyword.End);
            ExpectWord("if");
            return choice;
        }

        if (_blockWrites && (IsWord("let") || IsWord("return")))
        {
            throw ErrorAt(Position, "LET and RETURN QUERY statements must precede all DML statements", SqlStates.SyntaxError);
        }

        if (AcceptWords("return", "query"))
        {
            int start = _tokens[_at].Start;
            return new BlockReturn(ParseQuery()) { Text = Source(start) };
        }

        return AcceptWord("let") ? ParseLet() : AcceptWord("raise") ? ParseRaise() : ParseBlockWrite();
    }

    private BlockDml ParseBlockWrite()
    {
        int start = _tokens[_at].Start;
        Statement write = Word is Keyword.Insert or Keyword.Update or Keyword.Delete or Keyword.With ? ParseDataStatement() : throw NotInBlock();
        if (write is QueryStatement)
        {
            throw ErrorAt(write.Position, "a query in a block needs LET or RETURN QUERY", SqlStates.SyntaxError);
        }

        write.SourceStart = start;
        write.SourceLength = PreviousEnd - start;
        _blockWrites = true;
        return new BlockDml(write) { Text = Source(start) };
    }

    private BlockLet ParseLet()
    {
        int position = Position;
        string name = Name();
        Dictionary<string, int> own = _variables![^1];
        if (VariableNumber(name) > 0 && !own.ContainsKey(name))
        {
            throw ErrorAt(position, $"variable \"{name}\" is already defined outside of this IF", SqlStates.DuplicateObject);
        }

        Expect(TokenKind.Equal);
        int start = _tokens[_at].Start;
        Query query = ParenthesizedQuery();
        own[name] = ++_variableCount;
        return new BlockLet(name, query) { Number = _variableCount, Text = Source(start) };
    }

    private BlockRaise ParseRaise()
    {
        int position = Position;
        string level = Kind == TokenKind.Word ? TakeWord() : "exception";
        if (level is not ("debug" or "log" or "info" or "notice" or "warning" or "exception"))
        {
            throw ErrorAt(position, $"unrecognized RAISE level \"{level}\"", SqlStates.SyntaxError);
        }

        string message = StringValue();
        var arguments = new List<Expr>();
        while (Accept(TokenKind.Comma))
        {
            arguments.Add(ParseExpr());
        }

        int places = message.Replace("%%", "", StringComparison.Ordinal).AsSpan().Count('%');
        return arguments.Count == 0 || arguments.Count == places
            ? new BlockRaise(level, message, arguments)
            : throw ErrorAt(position, $"too {(arguments.Count < places ? "few" : "many")} parameters specified for RAISE", SqlStates.SyntaxError);
    }

    private BlockIf ParseBlockIf()
    {
        Enter();
        int start = _tokens[_at].Start;
        Expr condition = ParseExpr();
        string text = Source(start);
        Expect(Keyword.Then);
        List<BlockStatement> body = ParseBlockBody();
        List<BlockStatement> otherwise = AcceptWord("elsif") ? [ParseBlockIf()] : Accept(Keyword.Else) ? ParseBlockBody() : [];
        Leave();
        return new BlockIf(condition, body, otherwise) { Text = text };
    }
}
