namespace Picodata.Sql.Parsing;

public enum PluginVerb { Create, Drop, Enable, Disable, Migrate, AddService, RemoveService, Set }

/// <summary>One <c>entity.key = 'value'</c> of ALTER PLUGIN ... SET. The entity is a service, or the migration context.</summary>
public sealed record PluginSetting(string Entity, string Key, string Value);

/// <summary>CREATE, ALTER or DROP PLUGIN.</summary>
public sealed record PluginStatement(PluginVerb Verb, string Name, string Version) : Statement
{
    /// <summary>IF NOT EXISTS of CREATE, or IF EXISTS of DROP.</summary>
    public bool IsConditional { get; init; }

    public bool WithData { get; init; }

    public string Service { get; init; } = "";

    public string Tier { get; init; } = "";

    public IReadOnlyList<PluginSetting> Settings { get; init; } = [];

    /// <summary>Picodata's command tag.</summary>
    public string Tag => Verb switch
    {
        PluginVerb.Create => "CREATE PLUGIN",
        PluginVerb.Drop => "DROP PLUGIN",
        PluginVerb.Enable => "ALTER PLUGIN ENABLE",
        PluginVerb.Disable => "ALTER PLUGIN DISABLE",
        PluginVerb.Migrate => "ALTER PLUGIN MIGRATE TO",
        PluginVerb.AddService => "ALTER PLUGIN ADD SERVICE TO TIER",
        PluginVerb.RemoveService => "ALTER PLUGIN REMOVE SERVICE FROM TIER",
        _ => "ALTER PLUGIN SET",
    };
}

/// <summary>Parses the statements about plugins.</summary>
internal sealed class PluginParser(SqlParser sql)
{
    /// <summary>Null, and nothing is eaten, for any other statement.</summary>
    public Statement? TryParse()
    {
        int position = sql.Position;
        if (!sql.IsWord(in sql.Peek(1), "plugin"))
        {
            return null;
        }

        string verb = sql.Label();
        sql.ExpectWord("plugin");
        return (verb switch { "create" => ParseCreate(), "drop" => ParseDrop(), _ => ParseAlter() }) with { Position = position };
    }

    private PluginStatement ParseCreate()
    {
        bool isConditional = sql.AcceptIfNotExists();
        return new PluginStatement(PluginVerb.Create, sql.Label(), ParseVersion()) { IsConditional = isConditional };
    }

    private PluginStatement ParseDrop()
    {
        bool isConditional = sql.AcceptIfExists();
        var drop = new PluginStatement(PluginVerb.Drop, sql.Label(), ParseVersion()) { IsConditional = isConditional };
        if (!sql.AcceptWord("with"))
        {
            return drop;
        }

        sql.ExpectWord("data");
        return drop with { WithData = true };
    }

    private PluginStatement ParseAlter()
    {
        string name = sql.Label();
        if (sql.AcceptWord("migrate"))
        {
            sql.ExpectWord("to");
            return new PluginStatement(PluginVerb.Migrate, name, ParseVersion());
        }

        var alter = new PluginStatement(PluginVerb.Enable, name, ParseVersion());
        return sql.AcceptWord("enable") ? alter
            : sql.AcceptWord("disable") ? alter with { Verb = PluginVerb.Disable }
            : sql.AcceptWord("add") ? ParseTier(alter with { Verb = PluginVerb.AddService }, "to")
            : sql.AcceptWord("remove") ? ParseTier(alter with { Verb = PluginVerb.RemoveService }, "from")
            : alter with { Verb = PluginVerb.Set, Settings = ParseSettings() };
    }

    private PluginStatement ParseTier(PluginStatement alter, string preposition)
    {
        sql.ExpectWord("service");
        string service = sql.Label();
        sql.ExpectWord(preposition);
        sql.ExpectWord("tier");
        return alter with { Service = service, Tier = sql.Label() };
    }

    private List<PluginSetting> ParseSettings()
    {
        sql.ExpectWord("set");
        var settings = new List<PluginSetting>();
        do
        {
            string entity = sql.Label();
            sql.Expect(TokenKind.Dot);
            string key = sql.Label();
            sql.Expect(TokenKind.Equal);
            settings.Add(new PluginSetting(entity, key, sql.StringValue()));
        }
        while (sql.Accept(TokenKind.Comma));
        return settings;
    }

    /// <summary>The lexer reads 1.2.3 as the numbers 1.2 and .3.</summary>
    private string ParseVersion()
    {
        (Token first, Token second) = (sql.Peek(0), sql.Peek(1));
        string text = first.Kind == TokenKind.Decimal && second.Kind == TokenKind.Decimal && first.End == second.Start
            ? sql.TextOf(first) + sql.TextOf(second)
            : "";
        if (text.Split('.') is not [not "", not "", not ""])
        {
            throw sql.ErrorAt(sql.Position, "expected the plugin's version: three numbers without quotes, such as 1.2.0");
        }

        sql.Expect(TokenKind.Decimal);
        sql.Expect(TokenKind.Decimal);
        return text;
    }
}
