using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>Rarer clauses of definitions.</summary>
public sealed partial class SqlParser
{
    private static readonly string[] LikeOptions = ["comments", "compression", "constraints", "defaults", "generated", "identity", "indexes", "statistics", "storage"];

    private LikeClause ParseLikeClause(int at)
    {
        int position = Position;
        Expect(Keyword.Like);
        ObjectName source = ParseObjectName();
        string[] chosen = [];
        while (IsWord("including") || IsWord("excluding"))
        {
            bool includes = TakeWord() == "including";
            string[] named = Accept(Keyword.All) ? LikeOptions : [Array.Find(LikeOptions, AcceptWord) ?? throw SyntaxError()];
            chosen = [.. includes ? chosen.Union(named) : chosen.Except(named)];
        }

        return new LikeClause(source, at, chosen) { Position = position };
    }

    /// <summary>True for NULLS NOT DISTINCT.</summary>
    private bool ParseEqualNulls()
    {
        if (!AcceptWord("nulls"))
        {
            return false;
        }

        bool areEqual = Accept(Keyword.Not);
        Expect(Keyword.Distinct);
        return areEqual;
    }

    internal Deferral ParseDeferral()
    {
        int position = Position;
        bool? isDeferrable = null;
        bool isDeferred = false;
        while (Word is Keyword.Deferrable or Keyword.Initially || (Word == Keyword.Not && Peek(1).Keyword == Keyword.Deferrable))
        {
            if (Accept(Keyword.Initially))
            {
                isDeferred = IsWord("deferred");
                ExpectWord(isDeferred ? "deferred" : "immediate");
            }
            else
            {
                isDeferrable = !Accept(Keyword.Not);
                Expect(Keyword.Deferrable);
            }
        }

        if (isDeferred && isDeferrable == false)
        {
            throw ErrorAt(position, "constraint declared INITIALLY DEFERRED must be DEFERRABLE", SqlStates.SyntaxError);
        }

        return isDeferred ? Deferral.Deferred : isDeferrable == true ? Deferral.Immediate : Deferral.None;
    }

    /// <summary>Null when nothing is said.</summary>
    private static KeyClauses? ClausesOf(List<Identifier> include, bool nullsAreEqual, Deferral deferral) =>
        include.Count > 0 || nullsAreEqual || deferral != Deferral.None ? new KeyClauses(include, nullsAreEqual, deferral) : null;

    private SetIdentityAction? ParseSetIdentity(string column)
    {
        SetIdentityAction? action = null;
        while (Word == Keyword.Set || IsWord("restart"))
        {
            int start = _at;
            Accept(Keyword.Set);
            SequenceOptions options = action?.Options ?? SequenceOptions.None;
            if (AcceptWord("generated"))
            {
                action = new SetIdentityAction(column, ParseAlways(), options);
            }
            else if (ParseSequenceOption(options) is { Name: null, OwnedBy: null } more)
            {
                action = new SetIdentityAction(column, action?.IsAlways, more);
            }
            else
            {
                _at = start;
                break;
            }
        }

        return action;
    }

    /// <summary>True for ALWAYS, false for BY DEFAULT.</summary>
    private bool ParseAlways()
    {
        if (AcceptWord("always"))
        {
            return true;
        }

        Expect(Keyword.By);
        Expect(Keyword.Default);
        return false;
    }

    private AlterAction? ParseTableSetting()
    {
        if (AcceptWords("validate", "constraint"))
        {
            return new ValidateConstraintAction(Name());
        }

        if (Word == Keyword.Set && (IsWord(in Peek(1), "logged") || IsWord(in Peek(1), "unlogged")))
        {
            _at++;
            return new SetLoggedAction(TakeWord() == "logged");
        }

        if (Word is Keyword.Set or Keyword.Reset && Peek(1).Kind == TokenKind.LeftParen)
        {
            bool isReset = TakeWord() == "reset";
            return new SetParametersAction(ParseStorageParameters(), isReset);
        }

        string? missing = IsWord("inherit") || (IsWord("no") && IsWord(in Peek(1), "inherit")) ? "INHERIT"
            : IsWord("of") ? "a table OF a type"
            : null;
        return missing is null ? null : throw Unsupported(Position, missing);
    }

    /// <summary>Behind WITH: <c>local</c> or <c>cascaded</c>.</summary>
    private string ParseCheckOption()
    {
        bool isLocal = !AcceptWord("cascaded") && AcceptWord("local");
        ExpectWords("check", "option");
        return isLocal ? "local" : "cascaded";
    }

    private ReindexStatement ParseReindex()
    {
        int position = Position;
        ExpectWord("reindex");
        if (Kind == TokenKind.LeftParen)
        {
            ParseExplainFacets([]);
        }

        ObjectKind? kind = AcceptWord("system") ? ObjectKind.Database : ParseDropKind();
        if (kind is not (ObjectKind.Table or ObjectKind.Index or ObjectKind.Schema or ObjectKind.Database))
        {
            throw SyntaxError();
        }

        if (Accept(Keyword.Concurrently))
        {
            Unused(UnusedClause.Concurrently);
        }

        return new ReindexStatement(kind.Value, ParseObjectName()) { Position = position };
    }

    private DropAbsentStatement? ParseDropAbsent(int position)
    {
        int start = _at;
        foreach (string kind in ObjectKinds.Absent)
        {
            if (kind.Split(' ').All(AcceptWord) && AcceptIfExists() && Kind is not (TokenKind.End or TokenKind.Semicolon))
            {
                return new DropAbsentStatement(Unsupported(kind.ToUpperInvariant()).What) { Position = position };
            }

            _at = start;
        }

        return null;
    }
}
