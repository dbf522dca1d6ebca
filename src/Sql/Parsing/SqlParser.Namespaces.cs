using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>Statements about schemas and databases, from behind the word SCHEMA or DATABASE.</summary>
public sealed partial class SqlParser
{
    private CreateSchemaStatement ParseCreateSchema(int position)
    {
        bool ifNotExists = AcceptIfNotExists();
        string? name = Word == Keyword.Authorization ? null : Name();
        string? owner = Accept(Keyword.Authorization) ? ParseGrantee() : null;
        var elements = new List<Statement>();
        while (Word is Keyword.Create or Keyword.Grant)
        {
            if (ifNotExists || IsWord(in Peek(1), "schema"))
            {
                throw ifNotExists ? ErrorAt(Position, "CREATE SCHEMA IF NOT EXISTS cannot include schema elements", SqlStates.FeatureNotSupported) : SyntaxError();
            }

            elements.Add(Word == Keyword.Grant ? ParseGrant() : ParseCreate());
        }

        return new CreateSchemaStatement(name, ifNotExists, owner) { Position = position, Elements = elements };
    }

    private AlterSchemaStatement ParseAlterSchema(int position) =>
        new(Name(), ParseNameOrOwner() ?? ParsePlacement() ?? throw SyntaxError()) { Position = position };

    private AlterAction? ParseNameOrOwner()
    {
        int position = Position;
        return AcceptWords("rename", "to") ? new RenameAction(Name()) { Position = position }
            : AcceptWords("owner", "to") ? new OwnerAction(ParseGrantee()) { Position = position }
            : null;
    }

    private CreateDatabaseStatement ParseCreateDatabase(int position) => new(Name(), ParseDatabaseOptions()) { Position = position };

    private AlterDatabaseStatement ParseAlterDatabase(int position) =>
        new(Name(), ParseNameOrOwner() ?? ParsePlacement() ?? ParseDatabaseSetting() ?? new DatabaseOptionsAction(ParseDatabaseOptions()))
        {
            Position = position,
        };

    private PlacementAction? ParsePlacement()
    {
        // A custom setting may be called replicaset.something.
        if (Word is not (Keyword.Set or Keyword.Reset) || Peek(2).Kind == TokenKind.Dot)
        {
            return null;
        }

        if (AcceptWords("reset", "replicaset"))
        {
            return new PlacementAction(null);
        }

        if (!AcceptWords("set", "replicaset"))
        {
            return null;
        }

        _ = Accept(Keyword.To) || Accept(TokenKind.Equal);
        return new PlacementAction(Accept(Keyword.Default) ? null : OptionValue());
    }

    private AlterAction? ParseDatabaseSetting()
    {
        if (Accept(Keyword.Reset))
        {
            return new DatabaseSettingAction(ParseSettingName(), []);
        }

        if (!Accept(Keyword.Set))
        {
            return null;
        }

        if (IsWord("tablespace"))
        {
            return new DatabaseOptionsAction(ParseDatabaseOptions());
        }

        if (AcceptWords("time", "zone"))
        {
            return new DatabaseSettingAction("timezone", ParseSettingValues());
        }

        string name = ParseSettingName();
        if (Word == Keyword.From)
        {
            throw Unsupported(Position, "SET ... FROM CURRENT");
        }

        if (!Accept(Keyword.To))
        {
            Expect(TokenKind.Equal);
        }

        return new DatabaseSettingAction(name, ParseSettingValues());
    }

    private Dictionary<string, string> ParseDatabaseOptions()
    {
        Accept(Keyword.With);
        var options = new Dictionary<string, string>(StringComparer.Ordinal);
        while (Kind is not (TokenKind.End or TokenKind.Semicolon))
        {
            int position = Position;
            string name = AcceptWords("connection", "limit") ? "connection_limit" : Label();
            Accept(TokenKind.Equal);
            if (!Accept(Keyword.Default) && !options.TryAdd(name, OptionValue()))
            {
                throw ErrorAt(position, "conflicting or redundant options", SqlStates.SyntaxError);
            }

            if (name == "tablespace" && options.GetValueOrDefault(name) is not (null or "pg_default"))
            {
                Unused(UnusedClause.Tablespace);
            }
        }

        return options;
    }

    private DropDatabaseStatement ParseDropDatabase(int position)
    {
        bool ifExists = AcceptIfExists();
        string name = Name();
        bool isForced = Accept(Keyword.With) || Kind == TokenKind.LeftParen;
        if (isForced)
        {
            Expect(TokenKind.LeftParen);
            ExpectWord("force");
            Expect(TokenKind.RightParen);
        }

        return new DropDatabaseStatement(name, ifExists, isForced) { Position = position };
    }
}
