using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// Statements that hold no others.
internal sealed partial class PlParser
{
    private static readonly string[] RaiseLevels = ["debug", "log", "info", "notice", "warning", "exception"];
    private static readonly string[] RaiseOptions = ["errcode", "message", "detail", "hint", "column", "constraint", "datatype", "table", "schema"];
    private static readonly string[] CurrentItems = ["row_count", "pg_context"];

    private static readonly string[] StackedItems =
    [
        "returned_sqlstate", "message_text", "pg_exception_detail", "pg_exception_hint", "pg_exception_context", "column_name", "constraint_name",
        "pg_datatype_name", "table_name", "schema_name",
    ];

    private PlStatement ParseStatement()
    {
        string? label = ParseLabel();
        if (label is null && IsAssignment())
        {
            return ParseAssignment();
        }

        if (Is("declare") || Is("begin"))
        {
            return ParseBlock(label);
        }

        if (label is not null || IsAny(["loop", "while", "for", "foreach"]))
        {
            return ParseLoop(label);
        }

        int first = at;
        string word = Kind == TokenKind.Word ? Name() : "";
        return word switch
        {
            "if" => ParseIf(),
            "case" => ParseCase(),
            "exit" or "continue" => ParseJump(word == "exit"),
            "return" => ParseReturn(),
            "raise" => ParseRaise(),
            "assert" => new PlAssert(Expression(",", ";"), Accept(",") ? Expression(";") : null) { Kind = "ASSERT" },
            "perform" => new PlRun(new PlQuery(Sql("SELECT " + TextUntil(";"))), null, DropsRows: true) { Kind = "PERFORM" },
            "execute" => ParseExecute(),
            "call" => ParseCall(),
            "get" => ParseDiagnostics(),
            "open" => ParseOpen(),
            "fetch" or "move" => ParseFetch(word == "move"),
            "close" => new PlClose(ParseCursorName().Slot) { Kind = "CLOSE" },
            "commit" or "rollback" => new PlEndTransaction(word == "commit", ParseChain()) { Kind = word.ToUpperInvariant() },
            _ => ParseSql(first),
        };
    }

    private bool IsAssignment()
    {
        int ahead = 1;
        while (Peek(ahead).Kind == TokenKind.Dot)
        {
            ahead += 2;
        }

        return (IsName || Kind == TokenKind.Parameter) && Peek(ahead).Kind is TokenKind.ColonEquals or TokenKind.Equal or TokenKind.LeftBracket;
    }

    private PlAssign ParseAssignment()
    {
        int first = at;
        PlTarget target = ParseTarget();
        if (AcceptAssignment())
        {
            return new PlAssign(target, Expression(";")) { Kind = "assignment" };
        }

        at = first;
        string part = TextUntil(":=", "=");
        at++;
        string value = TextUntil(";");
        return new PlAssign(target, Sql($"SELECT {part}, {value}", value, AssignsPart)) { Kind = "assignment" };

        static Statement AssignsPart(Statement both) =>
            both is QueryStatement { Query: { Body: SelectBody { Items: [{ Expr: SubscriptExpr place }, var assigned] } body } query } select
                ? select with { Query = query with { Body = body with { Items = [new SelectItem(new PartAssignmentExpr(place, assigned.Expr), null)] } } }
                : throw Error("assignment to a field of an array's element is not supported", SqlStates.FeatureNotSupported);
    }

    /// <summary>INTO may stand anywhere outside of brackets, and is cut out of the text.</summary>
    private PlRun ParseSql(int first)
    {
        at = first;
        Require(Kind is TokenKind.Word or TokenKind.LeftParen);
        bool isDefinition = Is("create") || Is("alter");
        (PlInto? into, int cutFrom, int cutTo) = (null, 0, 0);
        for (int depth = 0; depth > 0 || Kind != TokenKind.Semicolon;)
        {
            Require(Kind != TokenKind.End);
            if (depth == 0 && !isDefinition && Is("into") && !Is("insert", -1) && !Is("merge", -1))
            {
                cutFrom = tokens[at++].Start;
                into = into is null ? ParseInto() : throw Error("INTO specified more than once");
                cutTo = tokens[at - 1].End;
                continue;
            }

            // BEGIN ATOMIC has semicolons of its own
            depth += Kind == TokenKind.LeftParen || (isDefinition && (Is("case") || (Is("begin") && Is("atomic", 1)))) ? 1
                : Kind == TokenKind.RightParen || (isDefinition && Is("end")) ? -1 : 0;
            at++;
        }

        (int start, int end) = (tokens[first].Start, tokens[at - 1].End);
        return new PlRun(new PlQuery(Sql(into is null ? text[start..end] : $"{text[start..cutFrom]} {text[cutTo..end]}".TrimEnd())), into) { Kind = "SQL statement" };
    }

    private PlInto ParseInto()
    {
        bool isStrict = Accept("strict");
        return new PlInto(ParseTargets(), isStrict);
    }

    private PlRun ParseExecute()
    {
        RoutineSql sql = Expression("into", "using", ";");
        PlInto? into = Accept("into") ? ParseInto() : null;
        List<RoutineSql> values = ParseUsing(";");
        into ??= Accept("into") ? ParseInto() : null;
        return new PlRun(new PlQuery(sql, values), into, DropsRows: true) { Kind = "EXECUTE" };
    }

    private PlQuery ParseDynamic(string end) => new(Expression("using", end), ParseUsing(end));

    private List<RoutineSql> ParseUsing(string end)
    {
        var values = new List<RoutineSql>();
        while (Accept(values.Count == 0 ? "using" : ","))
        {
            values.Add(Expression(",", "into", end));
        }

        return values;
    }

    private PlCall ParseCall()
    {
        RoutineSql sql = Sql("CALL " + TextUntil(";"));
        IEnumerable<PlTarget?> targets = ((sql.Statement as CallStatement)?.Arguments ?? []).Select(argument => argument switch
        {
            ColumnExpr name => FindTarget(name.Parts),
            ParameterExpr parameter => FindTarget([$"${parameter.Number}"]),
            _ => null,
        });
        return new PlCall(sql, [.. targets]) { Kind = "CALL" };
    }

    private bool ParseChain()
    {
        if (!Accept("and"))
        {
            return false;
        }

        bool chains = !Accept("no");
        Expect("chain");
        return chains;
    }

    private PlStatement ParseReturn()
    {
        if (!Is("next") && !Is("query"))
        {
            if (!Is(";") && RefusedReturn() is var (message, state))
            {
                throw Error(message, state);
            }

            return new PlReturn(RefusedReturn() is null ? Expression(";") : null, IsNext: false) { Kind = "RETURN" };
        }

        string kind = "RETURN " + Name().ToUpperInvariant();
        if (!function.ReturnsSet)
        {
            throw Error($"cannot use {kind} in a non-SETOF function", SqlStates.DatatypeMismatch);
        }

        if (kind == "RETURN QUERY")
        {
            return new PlReturnQuery(Accept("execute") ? ParseDynamic(";") : new PlQuery(Sql(TextUntil(";")))) { Kind = kind };
        }

        return function.HasOutputs && !Is(";")
            ? throw Error("RETURN NEXT cannot have a parameter in function with OUT parameters", SqlStates.DatatypeMismatch)
            : new PlReturn(function.HasOutputs ? null : Expression(";"), IsNext: true) { Kind = kind };
    }

    /// <summary>Why RETURN takes no value here; null when it needs one.</summary>
    private (string Message, string State)? RefusedReturn() => function switch
    {
        { IsProcedure: true } => ("RETURN cannot have a parameter in a procedure", SqlStates.SyntaxError),
        { ReturnsSet: true } => ("RETURN cannot have a parameter in function returning set", SqlStates.DatatypeMismatch),
        { HasOutputs: true } => ("RETURN cannot have a parameter in function with OUT parameters", SqlStates.DatatypeMismatch),
        _ when function.ResultOid == SqlType.Void.Oid => ("RETURN cannot have a parameter in function returning void", SqlStates.DatatypeMismatch),
        _ => null,
    };

    private PlRaise ParseRaise()
    {
        string? level = Array.Find(RaiseLevels, Accept);
        string? format = AcceptString();
        string? condition = format is null && !Is("using") && (level is not null || !Is(";")) ? ParseCondition() : null;
        _ = condition is null ? null : PlConditions.StatesOf(condition);
        var arguments = new List<RoutineSql>();
        while (format is not null && Accept(","))
        {
            arguments.Add(Expression(",", "using", ";"));
        }

        int places = format?.Replace("%%", "", StringComparison.Ordinal).AsSpan().Count('%') ?? 0;
        if (places != arguments.Count)
        {
            throw Error($"too {(arguments.Count < places ? "few" : "many")} parameters specified for RAISE");
        }

        var options = new List<(string, RoutineSql)>();
        while (Accept(options.Count == 0 ? "using" : ","))
        {
            string name = Array.Find(RaiseOptions, Accept) ?? throw Error($"unrecognized RAISE statement option at or near \"{Name()}\"");
            Require(AcceptAssignment());
            options.Add((name, Expression(",", ";")));
        }

        return new PlRaise(level ?? "exception", condition, format, arguments, options) { Kind = "RAISE" };
    }

    private PlDiagnostics ParseDiagnostics()
    {
        bool isStacked = !Accept("current") && Accept("stacked");
        Expect("diagnostics");
        var items = new List<(PlTarget, string)>();
        do
        {
            PlTarget target = ParseTarget();
            Require(AcceptAssignment());
            string item = Name();
            if (!(isStacked ? StackedItems : CurrentItems).Contains(item) && item != "pg_context")
            {
                throw Error(StackedItems.Contains(item) || CurrentItems.Contains(item)
                    ? $"diagnostics item {item.ToUpperInvariant()} is not allowed in GET {(isStacked ? "STACKED" : "CURRENT")} DIAGNOSTICS"
                    : $"unrecognized GET DIAGNOSTICS item at or near \"{item}\"");
            }

            items.Add((target, item));
        }
        while (Accept(","));
        return new PlDiagnostics(items, isStacked) { Kind = isStacked ? "GET STACKED DIAGNOSTICS" : "GET DIAGNOSTICS" };
    }
}
