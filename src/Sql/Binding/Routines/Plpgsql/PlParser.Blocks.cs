using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// Blocks with their declarations and exceptions; branches and loops.
internal sealed partial class PlParser
{
    private string? ParseLabel()
    {
        if (!AcceptSymbol("<<"))
        {
            return null;
        }

        string label = Name();
        Require(AcceptSymbol(">>"));
        return label;
    }

    private PlBlock ParseBlock(string? name)
    {
        VisibleName? outer = names;
        var declared = new List<PlVariable>();
        var taken = new HashSet<string>();
        while (Accept("declare"))
        {
            while (!Is("begin") && !Is("declare"))
            {
                ParseDeclaration(name, declared, taken);
            }
        }

        int line = Line;
        Expect("begin");
        labels.Add(new PlLabel(name, isLoop: false));
        var block = new PlBlock(labels[^1], declared, ParseStatements()) { Line = line, Kind = "statement block" };
        if (Accept("exception"))
        {
            block = block with { ErrorSlot = variables.Count };
            Declare(new PlVariable("sqlstate", variables.Count) { IsConstant = true }, name);
            Declare(new PlVariable("sqlerrm", variables.Count) { IsConstant = true }, name);
            block = block with { Catches = ParseCatches() };
        }

        Expect("end");
        EndLabel(outer);
        return block;
    }

    private void EndLabel(VisibleName? outer)
    {
        if (IsName && Name() is var written && written != labels[^1].Name)
        {
            throw Error(labels[^1].Name is { } own ? $"end label \"{written}\" differs from block's label \"{own}\"" : $"end label \"{written}\" specified for unlabeled block");
        }

        labels.RemoveAt(labels.Count - 1);
        names = outer;
    }

    private void ParseDeclaration(string? label, List<PlVariable> declared, HashSet<string> taken)
    {
        string name = Name();
        if (!taken.Add(name))
        {
            throw Error($"duplicate declaration at or near \"{name}\"");
        }

        if (Is("alias") && Is("for", 1))
        {
            at += 2;
            List<string> parts = DottedName();
            PlTarget known = FindTarget(parts) is { Fields.Count: 0 } found ? found : throw Error($"variable \"{string.Join('.', parts)}\" does not exist", SqlStates.UndefinedObject);
            names = new VisibleName(names, name, label, known.Slot);
        }
        else
        {
            PlVariable variable = Is("cursor") || Is("scroll") || (Is("no") && Is("scroll", 1)) ? ParseCursor(name) : ParseVariable(name);
            declared.Add(Declare(variable with { Slot = variables.Count }, label));
        }

        Expect(";");
    }

    private PlVariable ParseVariable(string name)
    {
        bool isConstant = Accept("constant");
        PlType type = ParseType("collate", "not", "default", ":=", "=", ";");
        if (Accept("collate"))
        {
            throw Error("COLLATE of a variable is not supported", SqlStates.FeatureNotSupported);
        }

        bool isNotNull = Accept("not");
        Require(!isNotNull || Accept("null"));
        RoutineSql? value = Accept("default") || AcceptAssignment() ? Expression(";") : null;
        return isNotNull && value is null
            ? throw Error($"variable \"{name}\" must have a default value, since it's declared NOT NULL", SqlStates.NullValueNotAllowed)
            : new PlVariable(name, 0) { Type = type, IsConstant = isConstant, IsNotNull = isNotNull, Default = value };
    }

    private PlType ParseType(params ReadOnlySpan<string> ends)
    {
        int first = at;
        List<string> parts = DottedName();
        if (!Accept(TokenKind.Percent))
        {
            at = first;
            return new PlType(SqlParser.ParseTypeName(TextUntil(ends)));
        }

        var type = new PlType(new TypeName(new ObjectName(parts), []));
        if (Accept("rowtype"))
        {
            return type with { IsOfRows = true };
        }

        Expect("type");
        return FindTarget(parts) is { } like ? type with { Like = like } : type with { IsOfColumn = true };
    }

    private List<PlCatch> ParseCatches()
    {
        var catches = new List<PlCatch>();
        do
        {
            Expect("when");
            var states = new List<string?>();
            do
            {
                IEnumerable<string?> named = Accept("others") ? new string?[] { null } : [.. PlConditions.StatesOf(ParseCondition())];
                states.AddRange(named);
            }
            while (Accept("or"));
            Expect("then");
            catches.Add(new PlCatch(states, ParseStatements()));
        }
        while (Is("when"));
        return catches;
    }

    private string ParseCondition() =>
        !Accept("sqlstate") ? Name() : AcceptString() is { } state && PlConditions.IsState(state) ? state : throw Error("invalid SQLSTATE code");

    private List<PlStatement> ParseStatements()
    {
        StackGuard.CheckLevel(++level);
        var body = new List<PlStatement>();
        while (!IsAny(["end", "else", "elsif", "elseif", "when", "exception"]) || IsAssignment())
        {
            RunningStatement.ThrowIfCancelled(at);
            int line = Line;
            if (!Accept("null"))
            {
                body.Add(ParseStatement() with { Line = line });
            }

            Expect(";");
        }

        level--;
        return body;
    }

    private PlChoice ParseIf()
    {
        var branches = new List<PlBranch>();
        do
        {
            branches.Add(ParseBranch(Expression("then")));
        }
        while (Accept("elsif") || Accept("elseif"));
        List<PlStatement> otherwise = Accept("else") ? ParseStatements() : [];
        Expect("end");
        Expect("if");
        return new PlChoice(branches, otherwise) { Kind = "IF" };
    }

    private PlBranch ParseBranch(RoutineSql condition)
    {
        Expect("then");
        return new PlBranch(condition, ParseStatements());
    }

    private PlChoice ParseCase()
    {
        VisibleName? outer = names;
        RoutineSql? value = Is("when") ? null : Expression("when");
        PlVariable? operand = value is null ? null : Declare(new PlVariable($"operand of CASE {variables.Count}", variables.Count), null);
        var branches = new List<PlBranch>();
        do
        {
            Expect("when");
            branches.Add(ParseBranch(operand is null ? Expression("then") : ExpressionOf($"\"{operand.Name}\" IN ({TextUntil("then")})")));
        }
        while (Is("when"));
        List<PlStatement>? otherwise = Accept("else") ? ParseStatements() : null;
        Expect("end");
        Expect("case");
        names = outer;
        return new PlChoice(branches, otherwise, operand is null ? null : new PlAssign(new PlTarget(operand.Slot, []), value!)) { Kind = "CASE" };
    }

    private PlLoop ParseLoop(string? name)
    {
        VisibleName? outer = names;
        PlRounds? rounds = Accept("while") ? new PlWhile(Expression("loop")) : Accept("for") ? ParseFor(name) : Accept("foreach") ? ParseForeach() : null;
        Expect("loop");
        labels.Add(new PlLabel(name, isLoop: true));
        string kind = rounds switch
        {
            PlWhile => "WHILE",
            PlRange => "FOR with integer loop variable",
            PlRows { Query.IsDynamic: true } => "FOR over EXECUTE statement",
            PlRows => "FOR over SELECT rows",
            PlCursorRows => "FOR over cursor",
            PlElements => "FOREACH over array",
            _ => "LOOP",
        };
        var loop = new PlLoop(labels[^1], rounds, ParseStatements()) { Kind = kind };
        Expect("end");
        Expect("loop");
        EndLabel(outer);
        return loop;
    }

    /// <summary>What follows IN tells whether the names before it are declared already.</summary>
    private PlRounds ParseFor(string? label)
    {
        int targets = at;
        TextUntil("in");
        bool isOneName = at++ == targets + 1;
        if (IsName && !Is("execute") && FindTarget([NameAt(at)]) is { } found && variables[found.Slot].Cursor is not null)
        {
            Require(isOneName);
            PlOpen open = ParseBoundOpen(ParseCursorName());
            return new PlCursorRows(Declare(new PlVariable(NameAt(targets), variables.Count) { Type = PlType.Named("record") }, label).Slot, open);
        }

        bool isReverse = Accept("reverse");
        PlQuery? query = Accept("execute") ? ParseDynamic("loop") : null;
        string first = query is null ? TextUntil("..", "loop") : "";
        if (query is null && Accept(".."))
        {
            (RoutineSql from, RoutineSql to, RoutineSql? step) = (ExpressionOf(first), Expression("by", "loop"), Accept("by") ? Expression("loop") : null);
            PlVariable counter = isOneName
                ? Declare(new PlVariable(NameAt(targets), variables.Count), label)
                : throw Error("integer FOR loop must have only one target variable");
            return new PlRange(counter.Slot, from, to, step, isReverse);
        }

        query ??= isReverse ? throw Error("cannot specify REVERSE in query FOR loop") : new PlQuery(Sql(first));
        (int end, at) = (at, targets);
        if (isOneName && FindTarget([NameAt(at)]) is null)
        {
            throw Error("loop variable of loop over rows must be a record variable or list of scalar variables");
        }

        var rows = new PlRows(ParseTargets(), query);
        Expect("in");
        at = end;
        return rows;
    }

    private string NameAt(int place)
    {
        (int now, at) = (at, place);
        string name = Name();
        at = now;
        return name;
    }

    private PlElements ParseForeach()
    {
        List<PlTarget> targets = ParseTargets();
        int slice = 0;
        if (Accept("slice"))
        {
            Require(Kind == TokenKind.Integer && int.TryParse(text.AsSpan(tokens[at].Start, tokens[at].Length), out slice));
            at++;
        }

        Expect("in");
        Expect("array");
        return new PlElements(targets, slice, Expression("loop"));
    }

    private PlJump ParseJump(bool isExit)
    {
        string? name = IsName && !Is("when") ? Name() : null;
        PlLabel? label = labels.FindLast(around => name is null ? around.IsLoop : around.Name == name);
        if (label is null || (!isExit && !label.IsLoop))
        {
            throw Error(
                label is not null ? $"block label \"{name}\" cannot be used in CONTINUE"
                : name is not null ? $"there is no label \"{name}\" attached to any block or loop enclosing this statement"
                : isExit ? "EXIT cannot be used outside a loop, unless it has a label" : "CONTINUE cannot be used outside a loop");
        }

        return new PlJump(label, isExit, Accept("when") ? Expression(";") : null) { Kind = isExit ? "EXIT" : "CONTINUE" };
    }
}
