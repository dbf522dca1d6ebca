namespace Picodata.Sql;

/// <summary>Where names are looked up: the setting <c>search_path</c> for one user in one database, by the schemas of one catalog. Immutable.</summary>
public sealed class SearchPath
{
    private readonly uint[] denied;

    /// <param name="named">The schemas of the setting that exist and may be used, in its order.</param>
    /// <param name="temporary">The session's own schema; null while it has none.</param>
    /// <param name="denied">Oids of the schemas that the user may not look into.</param>
    /// <param name="fallback">Searched last without being named.</param>
    internal SearchPath(uint database, IReadOnlyList<SchemaDef> named, SchemaDef? temporary = null, uint[]? denied = null, SchemaDef? fallback = null)
    {
        Database = database;
        Named = named;
        Temporary = temporary;
        Fallback = fallback;
        this.denied = denied ?? [];
        SchemaDef?[] unnamed = [temporary, SchemaDef.PgCatalog];
        Searched = [.. unnamed.Except(named).Concat(named).Append(fallback).OfType<SchemaDef>().Distinct()];
    }

    /// <summary>Oid of the database.</summary>
    public uint Database { get; }

    /// <summary>What <c>current_schemas(false)</c> gives. New objects are made in the first.</summary>
    public IReadOnlyList<SchemaDef> Named { get; }

    /// <summary>All that are searched, in order: the session's own and pg_catalog come first unless the setting says where.</summary>
    public IReadOnlyList<SchemaDef> Searched { get; }

    /// <summary>The session's own schema; null while it has none.</summary>
    public SchemaDef? Temporary { get; }

    /// <summary><c>public</c> in a cluster whose programs know schemas by name only, when the setting leaves it out.</summary>
    internal SchemaDef? Fallback { get; }

    /// <summary>The setting begins with <c>pg_temp</c>.</summary>
    internal bool MakesTemporary { get; init; }

    /// <summary>That of texts in the catalog, whose names were checked when they were written.</summary>
    internal bool IsOfTexts { get; init; }

    /// <summary>Equal for paths that give all names the same meaning.</summary>
    internal string Key => field ??=
        $"{Database}|{string.Join(',', Named.Select(schema => schema.Oid))}|{Temporary?.Oid}|{string.Join(',', denied)}|{Fallback?.Oid}|{MakesTemporary}|{IsOfTexts}";

    /// <summary>pg_catalog, then public: what a session has that says nothing.</summary>
    internal static SearchPath Plain(Namespaces all, uint database, bool isOfTexts = false) =>
        new(database, all.FindSchema(database, "public") is { } only ? [only] : []) { IsOfTexts = isOfTexts };

    /// <summary>False without the right USAGE.</summary>
    internal bool MayUse(SchemaDef schema) => Array.IndexOf(denied, schema.Oid) < 0;
}
