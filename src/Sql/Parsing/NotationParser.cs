namespace Picodata.Sql.Parsing;

/// <summary>CREATE OPERATOR. Null: not given.</summary>
public sealed record CreateOperatorStatement(ObjectName Name) : Statement
{
    public TypeName? Left { get; init; }

    public TypeName? Right { get; init; }

    public ObjectName? Function { get; init; }

    public string? Commutator { get; init; }

    public string? Negator { get; init; }

    public bool Hashes { get; init; }

    public bool Merges { get; init; }
}

/// <summary>CREATE CAST.</summary>
/// <param name="Function">Null for WITH INOUT.</param>
/// <param name="ArgumentTypes">Of the function; null when there is no list.</param>
/// <param name="Context">implicit, assignment or explicit.</param>
public sealed record CreateCastStatement(
    TypeName Source, TypeName Target, ObjectName? Function, IReadOnlyList<TypeName>? ArgumentTypes, string Context) : Statement;

/// <summary>Parses the statements about operators and casts. DROP, ALTER and COMMENT become those of functions.</summary>
internal sealed class NotationParser(SqlParser sql)
{
    /// <summary>Eats the word OPERATOR or CAST. Null for other words, and for operator classes and families.</summary>
    public ObjectKind? AcceptKind()
    {
        bool isGroup = (sql.IsWord(in sql.Peek(1), "class") || sql.IsWord(in sql.Peek(1), "family")) && sql.Peek(2).Kind != TokenKind.Dot;
        return sql.AcceptWord("cast") ? ObjectKind.Cast : !isGroup && sql.AcceptWord("operator") ? ObjectKind.Operator : null;
    }

    public Statement ParseCreate(ObjectKind kind, int position) =>
        (kind == ObjectKind.Cast ? ParseCreateCast() : (Statement)ParseCreateOperator()) with { Position = position };

    public DropStatement ParseDrop(ObjectKind kind, int position)
    {
        bool ifExists = sql.AcceptIfExists();
        var names = new List<ObjectName>();
        var types = new Dictionary<ObjectName, List<TypeName>>();
        do
        {
            (ObjectName name, List<TypeName> operands) = ParseSignature(kind);
            names.Add(name);
            types[name] = operands;
        }
        while (kind == ObjectKind.Operator && sql.Accept(TokenKind.Comma));
        return new DropStatement(kind, names, ifExists, sql.AcceptBehavior()) { Position = position, ArgumentTypes = types };
    }

    public AlterFunctionStatement ParseAlter(ObjectKind kind, int position)
    {
        (ObjectName name, List<TypeName> operands) = ParseSignature(kind);
        return kind == ObjectKind.Operator && (sql.IsWord(in sql.Peek(0), "owner") || sql.IsWord(in sql.Peek(1), "schema"))
            ? new AlterFunctionStatement(kind, name, operands, new FunctionOptions(), sql.ParseAlterAction()) { Position = position }
            : throw sql.Unsupported(sql.Position, $"this form of ALTER {kind.Word().ToUpperInvariant()}");
    }

    /// <summary>The types of an operator's operands, or the source and the target of a cast.</summary>
    public (ObjectName Name, List<TypeName> Types) ParseSignature(ObjectKind kind)
    {
        ObjectName name = kind == ObjectKind.Cast ? new ObjectName(["cast"]) { Position = sql.Position } : sql.ParseOperatorName();
        sql.Expect(TokenKind.LeftParen);
        List<TypeName> types = kind == ObjectKind.Operator && sql.AcceptWord("none") ? [] : [sql.ParseTypeName()];
        if (kind == ObjectKind.Cast)
        {
            sql.ExpectWord("as");
        }
        else if (!sql.Accept(TokenKind.Comma))
        {
            throw sql.ErrorAt(sql.Position, "missing argument: write NONE for the left operand of a prefix operator");
        }

        types.Add(sql.AcceptWord("none") ? throw sql.ErrorAt(name.Position, "postfix operators are not supported") : sql.ParseTypeName());
        sql.Expect(TokenKind.RightParen);
        return (name, types);
    }

    private CreateCastStatement ParseCreateCast()
    {
        List<TypeName> types = ParseSignature(ObjectKind.Cast).Types;
        if (sql.AcceptWord("without"))
        {
            throw sql.Unsupported(sql.Position, "a cast WITHOUT FUNCTION");
        }

        sql.ExpectWord("with");
        (ObjectName? function, List<TypeName>? arguments) = (null, null);
        if (!sql.AcceptWord("inout"))
        {
            sql.ExpectWord("function");
            (function, arguments) = (sql.ParseFunctionName(), sql.ParseSignature(ObjectKind.Function));
        }

        string context = !sql.AcceptWord("as") ? "explicit" : sql.AcceptWord("implicit") ? "implicit" : "assignment";
        if (context == "assignment")
        {
            sql.ExpectWord(context);
        }

        return new CreateCastStatement(types[0], types[1], function, arguments, context);
    }

    private CreateOperatorStatement ParseCreateOperator()
    {
        var statement = new CreateOperatorStatement(sql.ParseOperatorName());
        sql.Expect(TokenKind.LeftParen);
        do
        {
            statement = ParseOption(statement);
        }
        while (sql.Accept(TokenKind.Comma));
        sql.Expect(TokenKind.RightParen);
        return statement;
    }

    private CreateOperatorStatement ParseOption(CreateOperatorStatement given)
    {
        int position = sql.Position;
        string option = sql.Label();
        if (option is "hashes" or "merges")
        {
            bool isSet = !sql.Accept(TokenKind.Equal) || sql.OptionValue().ToLowerInvariant() is "true" or "on";
            return option == "hashes" ? given with { Hashes = isSet } : given with { Merges = isSet };
        }

        if (option is not ("leftarg" or "rightarg" or "function" or "procedure" or "commutator" or "negator" or "restrict" or "join"))
        {
            throw sql.Unsupported(position, $"option {option.ToUpperInvariant()} of an operator");
        }

        sql.Expect(TokenKind.Equal);
        if (option is "restrict" or "join")
        {
            sql.ParseFunctionName();
            sql.Unused(UnusedClause.Estimators);
            return given;
        }

        return option switch
        {
            "leftarg" => given with { Left = sql.ParseTypeName() },
            "rightarg" => given with { Right = sql.ParseTypeName() },
            "commutator" => given with { Commutator = ParseSymbol() },
            "negator" => given with { Negator = ParseSymbol() },
            _ => given with { Function = sql.ParseFunctionName() },
        };
    }

    private string ParseSymbol() => sql.Peek(0).Kind == TokenKind.String ? sql.StringValue() : sql.OperatorSymbol();
}
