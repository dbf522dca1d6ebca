using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Gives a session the catalog as it sees it: from its database, along its <c>search_path</c>, with its rights. Used by one thread at a time.</summary>
/// <param name="database">Oid of the session's database.</param>
/// <param name="temporary">Oid that the session's own schema has when there is one; 0 where it can have none.</param>
internal sealed class SessionPath(SessionSettings settings, uint database, uint temporary)
{
    /// <summary>False in clusters that were founded when schemas existed by name only: there every path ends in public.</summary>
    public const string StrictParameter = "sql_strict_schemas";

    public const string Setting = SettingLists.SearchPath;

    private const int MostViews = 64;

    /// <summary>Functions with a path or a user of their own go to and fro, and their plans are to last.</summary>
    private readonly Dictionary<(string Text, uint Actor), CatalogState> views = [];

    private readonly SettingWatch ofPath = settings.Watch(Setting);
    private (CatalogState? All, UserCatalog? Users, uint Actor) known;
    private CatalogState seen = null!;

    /// <summary>The names in a search path: quoted ones as they are, others in lower case. Null when it is no list.</summary>
    public static List<string>? Split(string text)
    {
        var names = new List<string>();
        ReadOnlySpan<char> rest = text.AsSpan().Trim();
        while (!rest.IsEmpty)
        {
            int length = rest[0] == '"' ? QuotedLength(rest) : rest.IndexOfAny(", \t\r\n") is >= 0 and var end ? end : rest.Length;
            ReadOnlySpan<char> behind = rest[Math.Max(length, 0)..].TrimStart();
            if (length <= 0 || behind is [not ',', ..] or [','])
            {
                return null;
            }

            names.Add(rest[0] == '"' ? rest[1..(length - 1)].ToString().Replace("\"\"", "\"", StringComparison.Ordinal) : rest[..length].ToString().ToLowerInvariant());
            rest = behind.IsEmpty ? behind : behind[1..].TrimStart();
        }

        return names;
    }

    /// <summary>With both quotes; -1 when the second is missing.</summary>
    private static int QuotedLength(ReadOnlySpan<char> text)
    {
        for (int at = 1; at < text.Length; at++)
        {
            if (text[at] == '"' && (++at == text.Length || text[at] != '"'))
            {
                return at;
            }
        }

        return -1;
    }

    /// <summary>The same object as long as the catalog, the rights, the setting and the user are the same.</summary>
    /// <param name="users">They decide which schemas may be used, and may be newer than the catalog.</param>
    public CatalogState See(CatalogState all, UserCatalog users)
    {
        bool isKnown = ReferenceEquals(all, known.All) && ReferenceEquals(users, known.Users);
        if (ofPath.IsCurrent && isKnown && settings.Identity!.ActorId == known.Actor)
        {
            return seen;
        }

        (string text, uint actor) = (settings.Get(Setting), settings.Identity!.ActorId);
        if (!isKnown || views.Count >= MostViews)
        {
            views.Clear();
        }

        seen = views.GetValueOrDefault((text, actor)) ?? (views[(text, actor)] = all.Along(Resolve(all, users, text, actor)));
        (known, ofPath.IsCurrent) = ((all, users, actor), true);
        return seen;
    }

    private SearchPath Resolve(CatalogState state, UserCatalog users, string text, uint actor)
    {
        Namespaces all = state.Catalog.Namespaces;
        SchemaDef? own = all.FindSchema(temporary);
        uint[] denied = actor == UserCatalog.Admin ? []
            : [.. all.Schemas.Where(schema => schema.Database == database && !schema.IsTemporary && !AccessGate.MayUse(users, actor, schema)).Select(schema => schema.Oid)];
        List<string> names = (Split(text) ?? [text]).FindAll(name => name.Length > 0);
        SchemaDef[] named = [.. names.Select(Find).OfType<SchemaDef>().Distinct()];
        SchemaDef? fallback = names.Count > 0 && database == DatabaseDef.FirstOid && !state.Config.Bool(StrictParameter) ? Find("public") : null;
        return new SearchPath(database, named, own, denied, named.Contains(fallback) ? null : fallback)
        {
            MakesTemporary = names.Find(name => name == "pg_temp" || Find(name) is not null) == "pg_temp",
        };

        SchemaDef? Find(string name) => name == "pg_temp" ? own
            : all.FindSchema(database, name == "$user" ? state.Users.Find(actor)?.Name ?? "" : name) is { } schema && !denied.Contains(schema.Oid) && (!schema.IsTemporary || schema == own) ? schema
            : null;
    }
}
