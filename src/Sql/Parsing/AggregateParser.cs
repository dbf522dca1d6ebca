using System.Globalization;

namespace Picodata.Sql.Parsing;

/// <summary>The options of CREATE AGGREGATE. Null: not given.</summary>
public sealed record AggregateOptions
{
    public ObjectName? Transition { get; init; }

    public TypeName? StateType { get; init; }

    public string? InitialState { get; init; }

    public ObjectName? Final { get; init; }

    public bool FinalTakesExtra { get; init; }

    public ObjectName? Combine { get; init; }

    public int StateSpace { get; init; }

    /// <summary>safe, restricted or unsafe.</summary>
    public string? Parallel { get; init; }
}

/// <summary>Parses CREATE AGGREGATE, and the signatures of aggregates.</summary>
internal sealed class AggregateParser(SqlParser sql)
{
    public CreateFunctionStatement ParseCreate(bool orReplace, int position)
    {
        sql.ExpectWord("aggregate");
        ObjectName name = sql.ParseFunctionName();

        // in the old syntax, the option BASETYPE gives the one parameter
        bool isOld = sql.Peek(0).Kind == TokenKind.LeftParen && sql.Peek(2).Kind == TokenKind.Equal;
        List<FunctionParameter>? parameters = isOld ? null : ParseParameters();
        var options = new AggregateOptions();
        sql.Expect(TokenKind.LeftParen);
        do
        {
            (parameters, options) = isOld && sql.AcceptWord("basetype") ? (ParseBaseType(), options) : (parameters, ParseOption(options));
        }
        while (sql.Accept(TokenKind.Comma));
        sql.Expect(TokenKind.RightParen);
        parameters = parameters
            ?? throw sql.ErrorAt(position, "aggregate input type must be specified", Core.SqlStates.InvalidFunctionDefinition);
        return new CreateFunctionStatement(name, IsProcedure: false, orReplace, parameters) { Aggregate = options, Position = position };
    }

    /// <summary>An aggregate without parameters is written <c>(*)</c>.</summary>
    public List<FunctionParameter> ParseParameters()
    {
        if (sql.Peek(0).Kind == TokenKind.LeftParen && sql.Peek(1).Kind is TokenKind.Star or TokenKind.RightParen)
        {
            sql.Expect(TokenKind.LeftParen);
            sql.Expect(TokenKind.Star);
            sql.Expect(TokenKind.RightParen);
            return [];
        }

        RefuseOrderedSet();
        List<FunctionParameter> parameters = sql.ParseFunctionParameters();
        return parameters.Find(parameter => parameter.Mode is 'o' or 'b' || parameter.Default is not null) switch
        {
            null => parameters,
            { Default: null } output => throw sql.Unsupported(output.Position, "an output parameter of an aggregate"),
            var other => throw sql.ErrorAt(other.Position, "a parameter of an aggregate cannot have a default"),
        };
    }

    /// <summary>The type "any" means no parameter.</summary>
    private List<FunctionParameter> ParseBaseType()
    {
        sql.Expect(TokenKind.Equal);
        int position = sql.Position;
        TypeName type = sql.Peek(0).Kind == TokenKind.String ? new TypeName(new ObjectName([sql.StringValue()]), []) : sql.ParseTypeName();
        return type.Name.Name.Equals("any", StringComparison.OrdinalIgnoreCase)
            ? []
            : [new FunctionParameter("", 'i', new FunctionType(type, IsOfColumn: false), null) { Position = position }];
    }

    private void RefuseOrderedSet()
    {
        for (int ahead = 0, depth = 0; sql.Rest[ahead].Kind != TokenKind.End && (depth > 0 || ahead == 0); ahead++)
        {
            depth += sql.Rest[ahead].Kind switch { TokenKind.LeftParen => 1, TokenKind.RightParen => -1, _ => 0 };
            if (sql.Rest[ahead].Keyword == Keyword.Order)
            {
                throw sql.Unsupported(sql.Position, "a user-defined ordered-set aggregate");
            }
        }
    }

    private AggregateOptions ParseOption(AggregateOptions given)
    {
        int position = sql.Position;
        string option = sql.Label() switch { "sfunc1" => "sfunc", "stype1" => "stype", "initcond1" => "initcond", var other => other };
        if (option == "finalfunc_extra")
        {
            return given with { FinalTakesExtra = !sql.Accept(TokenKind.Equal) || Choice("true", "on", "false", "off") is "true" or "on" };
        }

        if (option is not ("sfunc" or "stype" or "initcond" or "finalfunc" or "finalfunc_modify" or "combinefunc"
            or "sspace" or "parallel"))
        {
            throw sql.Unsupported(position, $"option {option.ToUpperInvariant()} of an aggregate");
        }

        sql.Expect(TokenKind.Equal);
        return option switch
        {
            "sfunc" => given with { Transition = sql.ParseFunctionName() },
            "stype" => given with { StateType = sql.ParseTypeName() },
            "initcond" => given with { InitialState = sql.OptionValue() },
            "finalfunc" => given with { Final = sql.ParseFunctionName() },
            "combinefunc" => given with { Combine = sql.ParseFunctionName() },
            "parallel" => given with { Parallel = Choice("safe", "restricted", "unsafe") },
            "sspace" => int.TryParse(sql.OptionValue(), CultureInfo.InvariantCulture, out int bytes)
                ? given with { StateSpace = bytes }
                : throw sql.ErrorAt(position, "sspace requires an integer value"),
            _ => Choice("read_only", "shareable", "read_write") == "read_only"
                ? given
                : throw sql.Unsupported(position, "a final function that modifies the state"),
        };

        string Choice(params string[] words) => sql.OptionValue().ToLowerInvariant() is var word && words.Contains(word)
            ? word
            : throw sql.ErrorAt(position, $"{option} must be one of {string.Join(", ", words)}");
    }
}
