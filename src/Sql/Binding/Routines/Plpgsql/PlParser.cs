using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// Reads a body in PL/pgSQL. It finds where each expression and statement of SQL ends and hands that text to <see cref="SqlParser"/>; variables get their slots here.
/// Errors are 42601, with the line as their context. Lives for one call.
/// </summary>
internal sealed partial class PlParser
{
    /// <summary>The variables of a trigger's function, in the order of their slots behind FOUND. The first two have the type of the table's rows.</summary>
    internal static readonly (string Name, VariableType? Type)[] TriggerVariables =
    [
        ("new", null), ("old", null), ("tg_name", new(SqlType.NameType)), ("tg_when", new(SqlType.Text)), ("tg_level", new(SqlType.Text)), ("tg_op", new(SqlType.Text)),
        ("tg_relid", new(SqlType.Oid_)), ("tg_relname", new(SqlType.NameType)), ("tg_table_name", new(SqlType.NameType)), ("tg_table_schema", new(SqlType.NameType)),
        ("tg_nargs", new(SqlType.Int4)), ("tg_argv", new(SqlType.ArrayOf(SqlType.Text))),
    ];

    private readonly StoredFunction function;
    private readonly string text;
    private readonly List<Token> tokens = [];
    private readonly List<PlVariable> variables = [];
    private readonly List<RoutineSql> statements = [];
    private readonly List<PlLabel> labels = [];
    private VisibleName? names;
    private (int Offset, int Line) counted = (0, 1);
    private int at, level;

    private PlParser(StoredFunction function)
    {
        this.function = function;
        text = function.Body;
    }

    private TokenKind Kind => tokens[at].Kind;

    private bool IsName => Kind is TokenKind.Word or TokenKind.QuotedWord;

    /// <summary>Lines are counted on from where they were asked for last.</summary>
    private int Line
    {
        get
        {
            int offset = at < tokens.Count ? tokens[at].Start : counted.Offset;
            counted = offset < counted.Offset ? (0, 1) : counted;
            counted = (offset, counted.Line + text.AsSpan(counted.Offset, offset - counted.Offset).Count('\n'));
            return counted.Line;
        }
    }

    public static RoutineBody Parse(StoredFunction function)
    {
        var parser = new PlParser(function);
        try
        {
            parser.Tokenize();
            return parser.ParseBody();
        }
        catch (DbException error)
        {
            throw RoutineErrors.Within(error, $"compilation of PL/pgSQL function \"{function.Name}\" near line {parser.Line}");
        }
    }

    private RoutineBody ParseBody()
    {
        foreach (StoredParameter parameter in function.Parameters)
        {
            PlVariable variable = Declare(new PlVariable(parameter.Name, variables.Count), function.Name);
            names = new VisibleName(names, $"${variable.Slot + 1}", function.Name, variable.Slot);
        }

        Declare(new PlVariable("found", variables.Count), function.Name);
        foreach ((string name, _) in function.IsTrigger ? TriggerVariables : [])
        {
            Declare(new PlVariable(name, variables.Count), function.Name);
        }

        NameConflict conflict = ParseOptions();
        labels.Add(new PlLabel(function.Name, isLoop: false));
        PlBlock block = ParseBlock(ParseLabel());
        Accept(TokenKind.Semicolon);
        return Kind == TokenKind.End ? new RoutineBody(variables, statements, block, conflict) { ParameterCount = function.Parameters.Count } : throw SyntaxError();
    }

    private NameConflict ParseOptions()
    {
        NameConflict conflict = NameConflict.Error;
        while (AcceptSymbol("#"))
        {
            if (!Accept("variable_conflict"))
            {
                throw new DbException(SqlStates.FeatureNotSupported, $"option #{Name()} is not supported");
            }

            conflict = Accept("use_variable") ? NameConflict.UseVariable : Accept("use_column") ? NameConflict.UseColumn : Accept("error") ? NameConflict.Error : throw SyntaxError();
        }

        return conflict;
    }

    private PlVariable Declare(PlVariable variable, string? label)
    {
        variables.Add(variable);
        names = variable.Name.Length == 0 ? names : new VisibleName(names, variable.Name, label, variable.Slot);
        return variable;
    }

    // ---- tokens

    /// <summary>SQL's lexer would take the second dot of <c>1..9</c> for that of a number, so it begins anew behind the two.</summary>
    private void Tokenize()
    {
        int offset = 0;
        var lexer = new Lexer(text);
        do
        {
            RunningStatement.ThrowIfCancelled(tokens.Count);
            Token token = lexer.Next();
            (token.Start, token.End) = (token.Start + offset, token.End + offset);
            if (token.Kind == TokenKind.Dot && text.AsSpan(token.End).StartsWith('.'))
            {
                (token.Kind, offset) = (TokenKind.Operator, ++token.End);
                lexer = new Lexer(text[offset..]);
            }

            tokens.Add(token);
        }
        while (tokens[^1].Kind != TokenKind.End);
    }

    private Token Peek(int ahead) => tokens[Math.Min(at + ahead, tokens.Count - 1)];

    /// <summary>True for this unquoted word in lower case, or this symbol.</summary>
    private bool Is(string word, int ahead = 0) =>
        Peek(ahead) is { Kind: TokenKind.Word or TokenKind.Operator or TokenKind.Comma or TokenKind.Semicolon or TokenKind.RightParen or TokenKind.ColonEquals or TokenKind.Equal } token
        && text.AsSpan(token.Start, token.Length).Equals(word, StringComparison.OrdinalIgnoreCase);

    private bool IsAny(ReadOnlySpan<string> words)
    {
        foreach (string word in words)
        {
            if (Is(word))
            {
                return true;
            }
        }

        return false;
    }

    private bool Accept(string word) => Skip(Is(word));

    private bool Accept(TokenKind kind) => Skip(Kind == kind);

    private bool AcceptSymbol(string symbol) => Skip(Kind == TokenKind.Operator && Is(symbol));

    private bool AcceptAssignment() => Accept(TokenKind.ColonEquals) || Accept(TokenKind.Equal);

    private bool Skip(bool isWanted)
    {
        at += isWanted ? 1 : 0;
        return isWanted;
    }

    private void Expect(string word) => Require(Accept(word));

    private void Require(bool isSo)
    {
        if (!isSo)
        {
            throw SyntaxError();
        }
    }

    private string Name()
    {
        Require(IsName || Kind == TokenKind.Parameter);
        Token token = tokens[at++];
        return token.Kind == TokenKind.Parameter ? text[token.Start..token.End] : StringLiterals.Word(text, in token);
    }

    private List<string> DottedName()
    {
        List<string> parts = [Name()];
        while (Accept(TokenKind.Dot))
        {
            parts.Add(Name());
        }

        return parts;
    }

    private string? AcceptString()
    {
        string? value = null;
        while (Kind is TokenKind.String or TokenKind.EscapeString or TokenKind.DollarString)
        {
            Token token = tokens[at++];
            value += StringLiterals.Value(text, in token);
        }

        return value;
    }

    private DbException SyntaxError() =>
        Error(Kind == TokenKind.End ? "syntax error at end of input" : $"syntax error at or near \"{TextPosition.Excerpt(text, tokens[at].Start, tokens[at].End)}\"");

    private static DbException Error(string message, string state = SqlStates.SyntaxError, string? hint = null) => new(state, message, hint: hint);

    // ---- pieces of SQL

    /// <summary>The text up to one of some words or symbols that stands outside of brackets and of CASE.</summary>
    private string TextUntil(params ReadOnlySpan<string> ends)
    {
        int first = at;
        for (int depth = 0; depth > 0 || !IsAny(ends); at++)
        {
            depth += Kind is TokenKind.LeftParen or TokenKind.LeftBracket || Is("case") ? 1 : Kind is TokenKind.RightParen or TokenKind.RightBracket || Is("end") ? -1 : 0;
            if (Kind is TokenKind.End or TokenKind.Semicolon || depth < 0)
            {
                throw ends[^1] == ";" || depth != 0 ? SyntaxError() : Error($"missing \"{ends[^1].ToUpperInvariant()}\" at end of SQL expression");
            }
        }

        return at > first ? text[tokens[first].Start..tokens[at - 1].End] : throw Error($"missing expression at or near \"{text[tokens[at].Start..tokens[at].End]}\"");
    }

    private RoutineSql Expression(params ReadOnlySpan<string> ends) => ExpressionOf(TextUntil(ends));

    private RoutineSql ExpressionOf(string written) => Sql("SELECT " + written, written);

    /// <param name="change">Makes the statement that runs of the one that was read.</param>
    private RoutineSql Sql(string sql, string? shown = null, Func<Statement, Statement>? change = null)
    {
        StackGuard.Check();
        var parsed = new RoutineSql(statements.Count, shown ?? sql, new EmptyStatement(), names);
        try
        {
            Statement statement = SqlParser.ParseRoutineText(sql, isStandardBody: false)[0];
            parsed = parsed with { Statement = change?.Invoke(statement) ?? statement };
        }
        catch (DbException refusal) when (refusal.SqlState == SqlStates.FeatureNotSupported)
        {
            parsed = parsed with { Refusal = refusal };
        }

        statements.Add(parsed);
        return parsed;
    }

    /// <summary>The variable, or the field of one, that some parts name; null when there is none.</summary>
    private PlTarget? FindTarget(IReadOnlyList<string> parts) =>
        VisibleName.Find(names, [.. parts.Take(2)], _ => true) is var (slot, count) ? new PlTarget(slot, [.. parts.Skip(count)]) : null;

    private PlTarget ParseTarget()
    {
        List<string> parts = DottedName();
        return Assignable(FindTarget(parts) ?? throw Error($"\"{string.Join('.', parts)}\" is not a known variable"));
    }

    private PlTarget Assignable(PlTarget target) =>
        variables[target.Slot] is { IsConstant: true } constant ? throw Error($"variable \"{constant.Name}\" is declared CONSTANT", SqlStates.ErrorInAssignment) : target;

    private List<PlTarget> ParseTargets()
    {
        List<PlTarget> targets = [ParseTarget()];
        while (Accept(TokenKind.Comma))
        {
            targets.Add(ParseTarget());
        }

        return targets;
    }
}
