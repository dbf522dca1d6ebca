namespace Picodata.Compare;

/// <summary>Lists what PostgreSQL's catalogs have and the product's lack, and compares that with missing.txt.</summary>
internal sealed class Inventory(Sessions sessions)
{
    private const int Width = 140;

    private const string Head = """
        # What PostgreSQL has and this server lacks. `dotnet dev.cs compare --inventory write` writes this file.
        # A function is listed when pg_proc lacks it. Casts by a type's name, json_populate_record and the trigger functions work anyway.
        """;

    private const string Catalogs = """
        from pg_class c join pg_namespace n on n.oid = c.relnamespace
        join pg_attribute a on a.attrelid = c.oid and a.attnum > 0
        where n.nspname in ('pg_catalog', 'information_schema') and c.relkind in ('r', 'v')
        """;

    /// <summary>The functions of types, operators and aggregates are not called by name.</summary>
    private const string CalledByName = """
        pronamespace = 11 and 2281 <> all (proargtypes::oid[] || prorettype) and 2275 <> all (proargtypes::oid[] || prorettype)
        and coalesce(obj_description(oid, 'pg_proc'), '')
            !~ '^(implementation of|I/O|aggregate \w+ function|deprecated|\(internal|less-equal|hash|adjust)'
        and proname !~ '^binary_upgrade|^RI_|_handler$|handler$|_validator$|in_range'
        """;

    /// <summary>Returns the lines that tell how the file differs from the servers.</summary>
    public async Task<List<string>> CompareAsync(string file, bool writes)
    {
        string version = "# PostgreSQL " + (await sessions.AskAsync(new Statement("show server_version", "inventory"))).Theirs.Rows[0];
        Names relations = await AskAsync($"select n.nspname || '.' || c.relname {Catalogs}");
        Names columns = await AskAsync($"select n.nspname || '.' || c.relname || '.' || a.attname {Catalogs}");
        columns.Missing.RemoveAll(column => !relations.Present.Contains(column[..column.LastIndexOf('.')]));
        (string Title, Names Names)[] lists =
        [
            ("types", await AskAsync("select typname from pg_type where typnamespace = 11 and typtype <> 'c' and typname !~ '^_'")),
            ("functions", await AskAsync($"select proname from pg_proc where {CalledByName}", "select proname from pg_proc")),
            ("settings", await AskAsync("select name from pg_settings")),
            ("catalogs", relations),
            ("columns", columns),
        ];
        if (writes)
        {
            IEnumerable<string> body = lists.SelectMany(list => Wrap(list.Names.Missing).Prepend($"\n[{list.Title}]"));
            await File.WriteAllLinesAsync(file, [Head, version, .. body]);
        }

        // Minor releases and packagers add settings, so another build of PostgreSQL may have more.
        string[] lines = await File.ReadAllLinesAsync(file);
        bool isSameBuild = lines.Contains(version);
        ILookup<string, string> known = Read(lines);
        return
        [
            .. from list in lists.Where(list => isSameBuild || list.Title != "settings")
               from name in list.Names.Missing.Except(known[list.Title])
               select $"{list.Title}: {name} is missing",
            .. from list in lists
               from name in known[list.Title].Intersect(list.Names.Present)
               select $"{list.Title}: {name} is not missing any more",
        ];
    }

    private static ILookup<string, string> Read(string[] lines)
    {
        var names = new List<(string Title, string Name)>();
        string title = "";
        foreach (string line in lines.Where(line => line is not ("" or ['#', ..])))
        {
            title = line is ['[', .. var next, ']'] ? next : title;
            names.AddRange(line[0] == '[' ? [] : line.Split(' ').Select(name => (title, name)));
        }

        return names.ToLookup(one => one.Title, one => one.Name);
    }

    private static List<string> Wrap(List<string> names)
    {
        var lines = new List<string>();
        foreach (string name in names)
        {
            if (lines.Count > 0 && lines[^1].Length + name.Length < Width)
            {
                lines[^1] += " " + name;
            }
            else
            {
                lines.Add(name);
            }
        }

        return lines;
    }

    private async Task<Names> AskAsync(string ofPostgres, string? ofProduct = null)
    {
        Answer theirs = (await sessions.AskAsync(new Statement(ofPostgres, "inventory"))).Theirs;
        Answer ours = (await sessions.AskAsync(new Statement(ofProduct ?? ofPostgres, "inventory"))).Ours;
        return theirs.Rows.Count == 0 || ours.Rows.Count == 0
            ? throw new IOException($"{ofPostgres}: no rows: {ours.Head}; {theirs.Head}")
            : new Names([.. ours.Rows], [.. theirs.Rows.Except(ours.Rows).Order(StringComparer.Ordinal)]);
    }

    private sealed record Names(HashSet<string> Present, List<string> Missing);
}
