namespace Picodata.Sql.Parsing;

/// <summary>Users, roles, privileges, audit policies.</summary>
public sealed partial class SqlParser
{
    private CreateUserStatement ParseCreateUser(int position)
    {
        bool isRole = Word != Keyword.User;
        _at++;
        bool ifNotExists = AcceptIfNotExists();
        string name = ParseGrantee();
        UserOptions options = ParseUserOptions();

        // PostgreSQL's CREATE ROLE r LOGIN is CREATE USER
        return new CreateUserStatement(name, isRole && options.CanLogin != true, ifNotExists, options) { Position = position };
    }

    private UserOptions ParseUserOptions()
    {
        Accept(Keyword.With);
        UserOptions options = UserOptions.None;
        while (ParseUserOption(options) is { } next)
        {
            options = next;
        }

        return options;
    }

    private UserOptions? ParseUserOption(UserOptions options)
    {
        if (AcceptWord("encrypted"))
        {
            if (!IsWord("password"))
            {
                throw SyntaxError();
            }
        }

        if (AcceptWord("password"))
        {
            if (AcceptWords("using", "ldap"))
            {
                return options with { Method = PasswordMethod.Ldap };
            }

            return Accept(Keyword.Null)
                ? options with { PasswordIsNull = true }
                : options with { Password = StringValue() };
        }

        if (Accept(Keyword.Using))
        {
            return options with { Method = ParseMethod() };
        }

        if (AcceptWord("login"))
        {
            return options with { CanLogin = true };
        }

        if (AcceptWord("nologin"))
        {
            return options with { CanLogin = false };
        }

        if (AcceptWord("superuser"))
        {
            return options with { IsSuperuser = true };
        }

        if (AcceptWord("nosuperuser"))
        {
            return options with { IsSuperuser = false };
        }

        return ParseRoleAttribute(options) ?? ParseIgnoredUserOption(options);
    }

    /// <summary>PostgreSQL's attributes of roles.</summary>
    private UserOptions? ParseRoleAttribute(UserOptions options)
    {
        if (AcceptWord("createrole") || AcceptWord("nocreaterole"))
        {
            return options with { CanCreateRoles = IsPositive() };
        }

        if (AcceptWord("createdb") || AcceptWord("nocreatedb"))
        {
            return options with { CanCreateDatabases = IsPositive() };
        }

        return AcceptWord("inherit") || AcceptWord("noinherit") ? options with { Inherits = IsPositive() }
            : AcceptWord("bypassrls") || AcceptWord("nobypassrls") ? options with { BypassesPolicies = IsPositive() }
            : AcceptWord("backup") || AcceptWord("nobackup") ? options with { CanBackUp = IsPositive() }
            : AcceptWords("connection", "limit") ? options with { ConnectionLimit = SignedInteger() }
            : AcceptWords("valid", "until") ? options with { ValidUntil = StringValue() }
            : null;

        // of the word that was just read
        bool IsPositive() => char.ToLowerInvariant(_sql[_tokens[_at - 1].Start]) != 'n';
    }

    private PasswordMethod ParseMethod()
    {
        if (AcceptWord("md5"))
        {
            return PasswordMethod.Md5;
        }

        if (AcceptWord("ldap"))
        {
            return PasswordMethod.Ldap;
        }

        if (AcceptWord("chap"))
        {
            Expect(TokenKind.Minus);
            ExpectWord("sha1");
            return PasswordMethod.ChapSha1;
        }

        ExpectWord("scram");
        Expect(TokenKind.Minus);
        ExpectWord("sha256");
        return PasswordMethod.ScramSha256;
    }

    private UserOptions? ParseIgnoredUserOption(UserOptions options)
    {
        foreach (string word in (ReadOnlySpan<string>)["replication", "noreplication"])
        {
            if (AcceptWord(word))
            {
                return options with { Ignored = [.. options.Ignored, word] };
            }
        }

        if (Word == Keyword.In && (IsWord(in Peek(1), "role") || Peek(1).Keyword == Keyword.Group))
        {
            _at += 2;
            return options with { InRoles = ParseGranteeList() };
        }

        return null;
    }

    private AlterUserStatement ParseAlterUser(int position)
    {
        bool isRole = Word != Keyword.User;
        _at++;
        AcceptIfExists();
        string name = ParseGrantee();
        if (AcceptWord("rename"))
        {
            Expect(Keyword.To);
            return new AlterUserStatement(name, isRole, UserOptions.None) { Position = position, NewName = Name() };
        }

        if (Word is Keyword.Set or Keyword.Reset)
        {
            bool isSet = Word == Keyword.Set;
            _at++;
            string parameter = ParseSettingName();
            IReadOnlyList<string> values = [];
            if (isSet)
            {
                if (!Accept(Keyword.To))
                {
                    Expect(TokenKind.Equal);
                }

                values = ParseSettingValues();
            }

            return new AlterUserStatement(name, isRole, UserOptions.None) { Position = position, SetParameter = parameter, ParameterValue = values.Count == 0 ? null : SettingLists.Join(parameter, values) };
        }

        int start = _at;
        UserOptions options = ParseUserOptions();
        return _at > start
            ? new AlterUserStatement(name, isRole, options) { Position = position }
            : throw SyntaxError();
    }

    /// <summary>A user or role; PUBLIC, CURRENT_USER, SESSION_USER come as these words.</summary>
    internal string ParseGrantee()
    {
        Accept(Keyword.Group);
        return Word is Keyword.Current_User or Keyword.Session_User or Keyword.Current_Role ? TakeWord() : Name();
    }

    internal List<string> ParseGranteeList()
    {
        var names = new List<string>(1);
        do
        {
            names.Add(ParseGrantee());
        }
        while (Accept(TokenKind.Comma));
        return names;
    }

    private GrantStatement ParseGrant(bool isOfFutureObjects = false)
    {
        int position = Position;
        bool isRevoke = Word != Keyword.Grant;
        _at++;
        string? notDone = null;
        bool hasGrantOption = isRevoke && AcceptWords("grant", "option", "for");
        bool hasAdminOption = isRevoke && AcceptWords("admin", "option", "for");
        var words = new List<string>();
        var onColumns = new List<ColumnPrivilege>();
        do
        {
            string word = ParsePrivilegeWord();
            if (Kind == TokenKind.LeftParen)
            {
                onColumns.Add(new ColumnPrivilege(word, ParenthesizedNames()));
            }
            else
            {
                words.Add(word);
            }
        }
        while (Accept(TokenKind.Comma));
        Keyword direction = isRevoke ? Keyword.From : Keyword.To;
        GrantStatement grant;
        if (isOfFutureObjects)
        {
            grant = new GrantStatement(isRevoke, words, ParseFutureKind(), [], [], []);
        }
        else if (Word == direction)
        {
            grant = new GrantStatement(isRevoke, [], null, [], words, []);
        }
        else if (Accept(Keyword.On))
        {
            grant = ParseGrantObjects(new GrantStatement(isRevoke, words, null, [], [], []));
        }
        else
        {
            grant = new GrantStatement(isRevoke, words, ParseGrantKind() ?? throw SyntaxError(), [], [], []);
        }

        Expect(direction);
        grant = grant with { Grantees = ParseGranteeList(), ColumnPrivileges = onColumns, Position = position };
        hasGrantOption |= !isRevoke && AcceptWords("with", "grant", "option");
        hasAdminOption |= !isRevoke && AcceptWords("with", "admin", "option");
        if (Word == Keyword.With && Peek(1).Kind == TokenKind.Word)
        {
            _at++;
            notDone = $"WITH {Label().ToUpperInvariant()} OPTION";
            ExpectWord("option");
        }

        string? grantor = !isOfFutureObjects && AcceptWords("granted", "by") ? ParseGrantee() : null;
        return hasAdminOption && grant.Roles.Count == 0 ? throw SyntaxError()
            : grant with { NotDone = notDone, Grantor = grantor, HasAdminOption = hasAdminOption, HasGrantOption = hasGrantOption, IsCascade = AcceptBehavior() };
    }

    private string ParsePrivilegeWord()
    {
        if (Accept(Keyword.All))
        {
            AcceptWord("privileges");
            return "all";
        }

        return Label();
    }

    private ObjectKind? ParseGrantKind()
    {
        if (Accept(Keyword.Table))
        {
            return ObjectKind.Table;
        }

        if (Accept(Keyword.User))
        {
            return ObjectKind.User;
        }

        foreach ((string word, ObjectKind kind) in (ReadOnlySpan<(string, ObjectKind)>)[("role", ObjectKind.Role), ("procedure", ObjectKind.Procedure), ("sequence", ObjectKind.Sequence), ("schema", ObjectKind.Schema), ("database", ObjectKind.Database), ("function", ObjectKind.Function), ("routine", ObjectKind.Routine), ("type", ObjectKind.Type), ("domain", ObjectKind.Domain)])
        {
            if (IsWord(word) && Peek(1).Keyword is not Keyword.To and not Keyword.From || (IsWord(word) && Peek(1).Kind == TokenKind.Word))
            {
                _at++;
                return kind;
            }
        }

        return null;
    }

    private GrantStatement ParseGrantObjects(GrantStatement grant)
    {
        if (Word == Keyword.All)
        {
            _at++;
            ObjectKind all = AcceptWord("tables") ? ObjectKind.Table : AcceptWord("sequences") ? ObjectKind.Sequence : AcceptWord("functions") ? ObjectKind.Function
                : AcceptWord("routines") ? ObjectKind.Routine : AcceptWord("procedures") ? ObjectKind.Procedure : throw SyntaxError();

            Expect(Keyword.In);
            ExpectWord("schema");
            return grant with { Kind = all, IsAllInSchema = true, Objects = ObjectNameList() };
        }

        ObjectKind kind = ParseGrantKind() ?? ObjectKind.Table;
        var objects = new List<ObjectName>();
        var types = new Dictionary<ObjectName, List<TypeName>>();
        do
        {
            objects.Add(ParseObjectName());
            if (kind is ObjectKind.Procedure or ObjectKind.Function or ObjectKind.Routine && Kind == TokenKind.LeftParen)
            {
                types[objects[^1]] = ParseInputTypes();
            }
        }
        while (Accept(TokenKind.Comma));
        return grant with { Kind = kind, Objects = objects, ArgumentTypes = types };
    }

    private AuditPolicyStatement ParseAuditPolicy()
    {
        int position = Position;
        _at++;
        ExpectWord("policy");
        string policy = Name();
        bool isExcept = Accept(Keyword.Except);
        if (!isExcept)
        {
            Expect(Keyword.By);
        }

        return new AuditPolicyStatement(policy, isExcept, Name()) { Position = position };
    }
}
