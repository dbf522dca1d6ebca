using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// Cursors: their declaration, OPEN, FETCH and MOVE.
internal sealed partial class PlParser
{
    private PlVariable ParseCursor(string name)
    {
        bool? isScroll = ParseScroll();
        Expect("cursor");
        VisibleName? outer = names;
        var parameters = new List<PlVariable>();
        if (Accept(TokenKind.LeftParen))
        {
            do
            {
                parameters.Add(Declare(new PlVariable(Name(), variables.Count) { Type = ParseType(",", ")") }, name));
            }
            while (Accept(","));
            Expect(")");
        }

        Require(Accept("for") || Accept("is"));
        var cursor = new PlCursor(parameters, Sql(TextUntil(";")), isScroll);
        names = outer;
        return new PlVariable(name, 0) { Type = PlType.Named("refcursor"), Cursor = cursor };
    }

    private bool? ParseScroll()
    {
        if (!Accept("no"))
        {
            return Accept("scroll") ? true : null;
        }

        Expect("scroll");
        return false;
    }

    private PlVariable ParseCursorName()
    {
        List<string> parts = DottedName();
        return FindTarget(parts) is { Fields.Count: 0 } found ? variables[found.Slot] : throw Error($"\"{string.Join('.', parts)}\" is not a known variable");
    }

    private PlOpen ParseOpen()
    {
        PlVariable cursor = ParseCursorName();
        if (cursor.Cursor is not null)
        {
            return ParseBoundOpen(cursor);
        }

        bool? isScroll = ParseScroll();
        Expect("for");
        return new PlOpen(cursor.Slot, Accept("execute") ? ParseDynamic(";") : new PlQuery(Sql(TextUntil(";"))), isScroll, []) { Kind = "OPEN" };
    }

    private PlOpen ParseBoundOpen(PlVariable variable)
    {
        PlCursor cursor = variable.Cursor!;
        var arguments = new List<PlAssign>();
        if (Accept(TokenKind.LeftParen))
        {
            do
            {
                PlTarget target = new(ParseCursorParameter(variable, arguments.Count).Slot, []);
                arguments.Add(arguments.Exists(given => given.Target.Slot == target.Slot)
                    ? throw Error($"value for parameter \"{variables[target.Slot].Name}\" of cursor \"{variable.Name}\" specified more than once")
                    : new PlAssign(target, Expression(",", ")")));
            }
            while (Accept(","));
            Expect(")");
        }

        return arguments.Count == cursor.Parameters.Count
            ? new PlOpen(variable.Slot, new PlQuery(cursor.Query), cursor.IsScroll, arguments) { Kind = "OPEN" }
            : throw Error(arguments.Count == 0 ? $"cursor \"{variable.Name}\" has arguments" : $"not enough arguments for cursor \"{variable.Name}\"");
    }

    private PlVariable ParseCursorParameter(PlVariable variable, int place)
    {
        IReadOnlyList<PlVariable> parameters = variable.Cursor!.Parameters;
        if (Peek(1).Kind is not (TokenKind.ColonEquals or TokenKind.Arrow))
        {
            return parameters.ElementAtOrDefault(place) ?? throw Error($"too many arguments for cursor \"{variable.Name}\"");
        }

        string name = Name();
        at++;
        return parameters.FirstOrDefault(parameter => parameter.Name == name) ?? throw Error($"cursor \"{variable.Name}\" has no argument named \"{name}\"");
    }

    private PlFetch ParseFetch(bool isMove)
    {
        (FetchDirection direction, RoutineSql? count) = ParseDirection();
        _ = Accept("from") || Accept("in");
        int slot = ParseCursorName().Slot;
        if (isMove)
        {
            return new PlFetch(slot, direction, count, null) { Kind = "MOVE" };
        }

        Expect("into");
        return direction is FetchDirection.Forward or FetchDirection.Backward or FetchDirection.ForwardAll or FetchDirection.BackwardAll
            ? throw Error("FETCH statement cannot return multiple rows", Core.SqlStates.FeatureNotSupported)
            : new PlFetch(slot, direction, count, ParseTargets()) { Kind = "FETCH" };
    }

    private (FetchDirection Direction, RoutineSql? Count) ParseDirection()
    {
        if (Is("from") || Is("in") || Is("into", 1) || Is(";", 1) || Peek(1).Kind == TokenKind.Dot)
        {
            return (FetchDirection.Next, null);
        }

        foreach (FetchDirection named in (ReadOnlySpan<FetchDirection>)[FetchDirection.Next, FetchDirection.Prior, FetchDirection.First, FetchDirection.Last, FetchDirection.Absolute, FetchDirection.Relative])
        {
            if (Accept(named.ToString()))
            {
                return (named, named is FetchDirection.Absolute or FetchDirection.Relative ? Expression("from", "in") : null);
            }
        }

        bool isBackward = !Accept("forward") && Accept("backward");
        return Accept("all") ? (isBackward ? FetchDirection.BackwardAll : FetchDirection.ForwardAll, null)
            : Is("from") || Is("in") ? (isBackward ? FetchDirection.Prior : FetchDirection.Next, null)
            : (isBackward ? FetchDirection.Backward : FetchDirection.Forward, Expression("from", "in"));
    }
}
