using System.Globalization;
using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>CREATE and ALTER of functions and procedures, DO in PL/pgSQL, and the statements in bodies.</summary>
public sealed partial class SqlParser
{
    /// <summary>The text is part of a body: a name in it may be a variable.</summary>
    private bool _isOfRoutine;

    /// <summary>Parses statements of a body, in which names may be variables.</summary>
    /// <param name="isStandardBody">The text is <c>RETURN ...</c> or <c>BEGIN ATOMIC ... END</c>.</param>
    internal static IReadOnlyList<Statement> ParseRoutineText(string sql, bool isStandardBody) => Run(sql, parser =>
    {
        parser._isOfRoutine = true;
        return isStandardBody ? parser.Whole(parser.ParseStandardBody()) : parser.Script();
    });

    /// <summary>What Picodata's grammar makes of the tokens; null, and nothing is eaten, when they are not of it.</summary>
    private T? TryDialect<T>(Func<T> parse, Func<T, bool> isOfDialect)
        where T : class
    {
        (int at, int depth, int height, int highest, int questions, int unused) = (_at, _depth, _height, _highestParameter, _questions, _unused.Count);
        try
        {
            if (parse() is var parsed && isOfDialect(parsed))
            {
                return parsed;
            }
        }
        catch (DbException error) when (error.SqlState is SqlStates.SyntaxError or SqlStates.FeatureNotSupported or SqlStates.UndefinedObject)
        {
            // the other grammar has the last word
        }

        (_at, _depth, _height, _highestParameter, _questions) = (at, depth, height, highest, questions);
        _unused.RemoveRange(unused, _unused.Count - unused);
        return null;
    }

    /// <summary>A block with LET or RETURN QUERY is Picodata's. So is any other that its grammar takes, for it may have parameters.</summary>
    private Statement ParseAnyDo()
    {
        (int start, int position) = (_at, Position);
        Expect(Keyword.Do);
        ParseLanguage();
        string body = StringValue();
        ParseLanguage();
        (int end, _at) = (_at, start);
        (bool isPicodata, bool readsFound) = Run(body, parser => (
            parser.HasWord(at => parser.BeginsStatement(at) && (parser.IsWord(in parser._tokens[at], "let") ? parser._tokens[at + 1].Kind is TokenKind.Word or TokenKind.QuotedWord
                : parser.IsWord(in parser._tokens[at], "return") && parser.IsWord(in parser._tokens[at + 1], "query"))),
            parser.HasWord(at => parser.IsWord(in parser._tokens[at], "found"))));
        if ((isPicodata ? ParseDo() : readsFound ? null : TryDialect(ParseDo, _ => true)) is { } block)
        {
            return block;
        }

        _at = end;
        return new PlpgsqlBlockStatement(body) { Position = position };
    }

    private bool HasWord(Func<int, bool> fits) => Enumerable.Range(0, _tokens.Length).TakeWhile(at => _tokens[at].Kind != TokenKind.End).Any(fits);

    private bool BeginsStatement(int at) => at > 0 && (_tokens[at - 1].Kind == TokenKind.Semicolon || _tokens[at - 1].Keyword is Keyword.Begin or Keyword.Then or Keyword.Else);

    /// <summary>Null when no kind of routine follows.</summary>
    private Statement? ParseCreateRoutine(bool orReplace, int position) =>
        IsWord("procedure") ? ParseAnyProcedure(orReplace, position)
        : IsWord("function") ? ParseCreateFunction(orReplace, position)
        : IsWord("aggregate") ? new AggregateParser(this).ParseCreate(orReplace, position)
        : null;

    /// <summary>Picodata's procedure is one write that takes its parameters by number.</summary>
    private Statement ParseAnyProcedure(bool orReplace, int position) =>
        TryDialect(() => ParseCreateProcedure(orReplace, position), parsed =>
            parsed is CreateProcedureStatement { Body: InsertStatement or UpdateStatement or DeleteStatement } procedure
            && (Kind is TokenKind.End or TokenKind.Semicolon || IsOptionClause() || IsWord("wait"))
            && (procedure.Parameters.All(parameter => parameter.Name is null) || (procedure.Body.ParameterCount >= procedure.Parameters.Count && procedure.Parameters.All(parameter => parameter.Name is not ("out" or "inout")))))
        ?? ParseCreateFunction(orReplace, position);

    private Statement ParseCreateFunction(bool orReplace, int position)
    {
        bool isProcedure = TakeWord() == "procedure";
        bool ifNotExists = isProcedure && AcceptIfNotExists();
        ObjectName name = ParseFunctionName();
        var function = new CreateFunctionStatement(name, isProcedure, orReplace, ParseFunctionParameters()) { IfNotExists = ifNotExists, Position = position };
        if (!isProcedure && !IsWord(in Peek(1), "null") && AcceptWord("returns"))
        {
            function = Accept(Keyword.Table)
                ? function with { ReturnsSet = true, Parameters = [.. function.Parameters, .. ParseFunctionParameters().Select(column => column with { Mode = 't' })] }
                : function with { ReturnsSet = Accept(Keyword.SetOf), Result = ParseFunctionType() };
        }

        while (ParseFunctionClause(function) is { } more)
        {
            function = more;
        }

        return function;
    }

    internal ObjectName ParseFunctionName()
    {
        int position = Position;
        return Keywords.IsTypeFunction(Word) ? new ObjectName([TakeWord()]) { Position = position } : ParseObjectName();
    }

    private CreateFunctionStatement? ParseFunctionClause(CreateFunctionStatement function)
    {
        if (IsWord("language"))
        {
            return function with { Language = function.Language is null ? ParseLanguageName() : throw Redundant() };
        }

        if (Word is Keyword.As or Keyword.Begin || IsWord("return"))
        {
            int start = function.Body is null ? _tokens[_at].Start : throw Redundant();
            if (Accept(Keyword.As))
            {
                string body = StringValue();
                return Kind == TokenKind.Comma ? throw Unsupported(Position, "a function in a library") : function with { Body = body };
            }

            (int verb, UnusedClause[] unused) = (_verb, [.. _unused]);
            ParseStandardBody();
            (_verb, _highestParameter, _questions) = (verb, 0, 0);
            _unused.RemoveAll(clause => !unused.Contains(clause));
            return function with { Body = Source(start), HasStandardBody = true };
        }

        return ParseFunctionOption(function.Options) is { } options ? function with { Options = options } : null;
    }

    private string ParseLanguageName()
    {
        _at++;
        int position = Position;
        return OptionValue().ToLowerInvariant() switch
        {
            var known when known is "sql" or "plpgsql" => known,
            var native when native is "c" or "internal" => throw Unsupported(position, $"language {native}"),
            var other => throw ErrorAt(position, $"language \"{other}\" does not exist", SqlStates.UndefinedObject),
        };
    }

    private DbException Redundant() => ErrorAt(Position, "conflicting or redundant options");

    private List<Statement> ParseStandardBody()
    {
        var statements = new List<Statement>();
        if (AcceptWord("return"))
        {
            return [ParseReturn()];
        }

        ExpectWords("begin", "atomic");
        while (!Accept(Keyword.End))
        {
            if (!Accept(TokenKind.Semicolon))
            {
                statements.Add(AcceptWord("return") ? ParseReturn() : ParseDataStatement());
                Expect(TokenKind.Semicolon);
            }
        }

        return statements;

        Statement ParseReturn() => new QueryStatement(new Query(null, new SelectBody([new SelectItem(ParseExpr(), null)], [], null) { IsReturn = true }, [], null, null, []));
    }

    /// <summary>The options with one more; null when none follows.</summary>
    private FunctionOptions? ParseFunctionOption(FunctionOptions said)
    {
        if (IsWord("window") || IsWord("transform") || IsWord("support"))
        {
            throw Unsupported(Position, $"{TakeWord().ToUpperInvariant()} of a function");
        }

        if (Word is Keyword.Set or Keyword.Reset)
        {
            return said with { Settings = [.. said.Settings, ParseFunctionSetting()] };
        }

        AcceptWord("external");
        return IsWord("immutable") || IsWord("stable") || IsWord("volatile") ? said with { Volatility = said.Volatility is null ? TakeWord() : throw Redundant() }
            : AcceptWord("strict") || AcceptWords("returns", "null", "on", "null", "input") ? said with { IsStrict = Once(said.IsStrict, true) }
            : AcceptWords("called", "on", "null", "input") ? said with { IsStrict = Once(said.IsStrict, false) }
            : AcceptWords("security", "definer") ? said with { IsSecurityDefiner = Once(said.IsSecurityDefiner, true) }
            : AcceptWords("security", "invoker") ? said with { IsSecurityDefiner = Once(said.IsSecurityDefiner, false) }
            : AcceptWord("leakproof") ? said with { IsLeakproof = Once(said.IsLeakproof, true) }
            : AcceptWords("not", "leakproof") ? said with { IsLeakproof = Once(said.IsLeakproof, false) }
            : AcceptWord("parallel") ? said with { Parallel = IsWord("safe") || IsWord("restricted") || IsWord("unsafe") ? TakeWord() : throw SyntaxError() }
            : AcceptWord("cost") ? said with { Cost = Once(said.Cost, Positive("COST")) }
            : AcceptWord("rows") ? said with { Rows = Once(said.Rows, Positive("ROWS")) }
            : null;

        T Once<T>(T? before, T now)
            where T : struct => before is null ? now : throw Redundant();

        double Positive(string what) => double.TryParse(OptionValue(), CultureInfo.InvariantCulture, out double number) && number > 0
            ? number
            : throw ErrorAt(Position, $"{what} must be positive", SqlStates.InvalidParameterValue);
    }

    private (string Name, IReadOnlyList<string>? Values) ParseFunctionSetting()
    {
        int start = _at;
        bool isReset = TakeWord() == "reset";
        string name = ParseSettingName();
        if (isReset || AcceptWords("from", "current"))
        {
            return (name, isReset ? [] : null);
        }

        _at = start;
        return ParseSet() is SetStatement { Scope: SetScope.Session } set ? (set.Name, set.Values) : throw SyntaxError(in _tokens[start + 1]);
    }

    internal List<FunctionParameter> ParseFunctionParameters()
    {
        var parameters = new List<FunctionParameter>();
        Expect(TokenKind.LeftParen);
        while (parameters.Count == 0 ? Kind != TokenKind.RightParen : Accept(TokenKind.Comma))
        {
            int position = Position;
            char? mode = ParseParameterMode();
            string name = IsParameterName() ? TakeWord() : "";
            mode ??= ParseParameterMode();
            FunctionType type = ParseFunctionType();
            int start = Accept(Keyword.Default) || Accept(TokenKind.Equal) ? _tokens[_at].Start : -1;
            parameters.Add(new FunctionParameter(name, mode ?? 'i', type, start < 0 || ParseExpr() is null ? null : Source(start)) { Position = position });
        }

        Expect(TokenKind.RightParen);
        return parameters;
    }

    private char? ParseParameterMode() =>
        AcceptWords("in", "out") || AcceptWord("inout") ? 'b' : Accept(Keyword.In) ? 'i' : AcceptWord("out") ? 'o' : Accept(Keyword.Variadic) ? 'v' : null;

    /// <summary>A word before another is a name, unless the two begin a type.</summary>
    private bool IsParameterName() =>
        Kind is TokenKind.Word or TokenKind.QuotedWord && Peek(1).Kind is TokenKind.Word or TokenKind.QuotedWord
        && Peek(1).Keyword is not (Keyword.Precision or Keyword.Varying or Keyword.With or Keyword.Without or Keyword.Array or Keyword.Default)
        && !IsWord("national") && Word != Keyword.Interval;

    private FunctionType ParseFunctionType()
    {
        int ahead = 1;
        while (Peek(ahead).Kind == TokenKind.Dot && ahead < 6)
        {
            ahead += 2;
        }

        if (Peek(ahead).Kind != TokenKind.Percent)
        {
            return new FunctionType(ParseTypeName(), IsOfColumn: false);
        }

        var column = new TypeName(ParseObjectName(), []);
        _at++;
        ExpectWord("type");
        return new FunctionType(column, IsOfColumn: true);
    }

    /// <summary>The types that tell a function from others of its name: those of its inputs.</summary>
    internal List<TypeName> ParseInputTypes(bool isAggregate = false) =>
    [
        .. (isAggregate ? new AggregateParser(this).ParseParameters() : ParseFunctionParameters()).Where(one => one.Mode != 'o')
            .Select(parameter => parameter.Type.IsOfColumn ? throw Unsupported(parameter.Position, "%TYPE in the name of a function") : parameter.Type.Name),
    ];

    /// <summary>The input types after the name of a routine; null when there is no list.</summary>
    internal List<TypeName>? ParseSignature(ObjectKind kind) => kind == ObjectKind.Aggregate ? ParseInputTypes(isAggregate: true)
        : kind.IsRoutine() && Kind == TokenKind.LeftParen ? ParseInputTypes() : null;

    private Statement ParseAlterFunction(int position)
    {
        ObjectKind kind = ObjectKinds.Routine(TakeWord())!.Value;
        ObjectName name = ParseFunctionName();
        var alter = new AlterFunctionStatement(kind, name, ParseSignature(kind), new FunctionOptions(), null) { Position = position };
        if (AcceptWords("rename", "to"))
        {
            return alter with { Action = new RenameAction(ParseFunctionName() is { Schema: null } bare ? bare.Name : throw SyntaxError(in _tokens[_at - 2])) };
        }

        if (IsWord("owner") || (Word == Keyword.Set && IsWord(in Peek(1), "schema")))
        {
            return alter with { Action = ParseAlterAction() };
        }

        alter = alter with { Options = (kind == ObjectKind.Aggregate ? null : ParseFunctionOption(alter.Options)) ?? throw SyntaxError() };
        while (ParseFunctionOption(alter.Options) is { } more)
        {
            alter = alter with { Options = more };
        }

        AcceptWord("restrict");
        return alter;
    }
}
