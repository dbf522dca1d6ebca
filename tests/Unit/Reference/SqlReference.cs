using System.Runtime.CompilerServices;
using System.Text;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Parsing;
using Picodata.Sql.SystemViews;
using Picodata.Unit.Sql.Execution;

namespace Picodata.Unit.Reference;

/// <summary>Writes the lists of docs/reference/sql.md by asking the product. An example that fails otherwise than with 0A000 throws.</summary>
internal sealed class SqlReference(SqlClient client)
{
    /// <summary>PostgreSQL's types for users, and Picodata's.</summary>
    private const string Types = """
        bigint,bit,bit varying,boolean,box,bytea,"char",char,cidr,circle,date,datemultirange,daterange,datetime,decimal,double precision,inet,int4multirange,int4range,int8multirange,int8range,integer,integer[],interval,json,jsonb,jsonpath,line,lseg,macaddr,macaddr8,money,name,numeric,nummultirange,numrange,oid,path,pg_lsn,pg_snapshot,point,polygon,real,regclass,regtype,smallint,string,text,time,timestamp,timestamptz,timetz,tsmultirange,tsquery,tsrange,tstzmultirange,tstzrange,tsvector,unsigned,uuid,varchar,xml
        """;

    private const int Width = 160;

    private readonly StringBuilder page = new();

    /// <summary>The classes of the statements that the examples have shown.</summary>
    public HashSet<Type> Shown { get; } = [];

    public static string Beside(string name, [CallerFilePath] string path = "") => Path.GetFullPath(Path.Combine(Path.GetDirectoryName(path)!, name));

    public async Task<string> WriteAsync()
    {
        page.Append("\n## Statements\n");
        foreach ((string title, List<string[]> examples) in Sections("statements.txt"))
        {
            await StatementsAsync(title, examples);
        }

        await TypesAsync();
        await DifferencesAsync();
        await CatalogAsync();
        return page.ToString();
    }

    private static List<(string Title, List<string[]> Lines)> Sections(string file)
    {
        List<(string, List<string[]> Lines)> sections = [];
        foreach (string line in File.ReadLines(Beside(file)).Where(line => !line.StartsWith('#')))
        {
            if (line.StartsWith('['))
            {
                sections.Add((line[1..^1], []));
            }
            else
            {
                sections[^1].Lines.Add(line.Split(" | "));
            }
        }

        return sections;
    }

    private async Task StatementsAsync(string title, List<string[]> examples)
    {
        List<string> working = [], idle = [], refused = [];
        string statement = "";
        foreach (string[] example in examples)
        {
            client.Notices.Clear();
            bool works = await RunsAsync(example[1]);
            string name = example[0];
            bool isClause = name.StartsWith("...", StringComparison.Ordinal);
            statement = isClause ? statement : name;
            name = isClause ? $"{statement} {name}" : name;
            if (!works)
            {
                refused.Add(name);
            }
            else if (client.Notices.Count > 0)
            {
                idle.Add($"- {name}: {client.Notices[0]}.");
            }
            else if (isClause && working[^1].StartsWith(statement, StringComparison.Ordinal))
            {
                working[^1] = working[^1].EndsWith(']') ? $"{working[^1][..^1]}; {example[0][4..]}]" : $"{working[^1]} [{example[0][4..]}]";
            }
            else if (name.Length > 0)
            {
                working.Add(name);
            }
        }

        page.Append($"\n### {title}\n");
        List("", working, "; ");
        List("**Refused:** ", refused, "; ");
        if (idle.Count > 0)
        {
            page.Append("\n**Accepted with a notice:**\n\n").AppendJoin('\n', idle).Append('\n');
        }
    }

    private async Task<bool> RunsAsync(string sql)
    {
        try
        {
            Shown.UnionWith(SqlParser.ParseScript(sql).Select(statement => statement.GetType()));
            await client.RunAsync(sql);
            return true;
        }
        catch (DbException error)
        {
            return error.SqlState == SqlStates.FeatureNotSupported ? false : throw new InvalidOperationException($"{sql}: {error.SqlState} {error.Message}");
        }
    }

    private async Task TypesAsync()
    {
        List<string> keys = [], columns = [], values = [], refused = [];
        foreach (string type in Types.Split(','))
        {
            List<string> kind = await MakesAsync($"{type} primary key") ? keys : await MakesAsync(type) ? columns : await RunsAsync($"select null::{type}") ? values : refused;
            kind.Add(type);
        }

        page.Append("\n## Types\n");
        List("**For columns and keys:** ", keys);
        List("**For columns, not for keys:** ", columns);
        List("**For expressions only:** ", values);
        List("**Refused:** ", refused);
    }

    private async Task<bool> MakesAsync(string column) =>
        await client.TryAsync($"begin; create table typed (c {column}); rollback", SqlStates.FeatureNotSupported, SqlStates.UndefinedObject, SqlStates.InvalidTableDefinition) is not null;

    private async Task CatalogAsync()
    {
        const string Functions = "select distinct proname from pg_proc where pronamespace = 'pg_catalog'::regnamespace and prokind = ";
        page.Append("\n## Functions\n\n`\\df NAME` in psql shows the types that one takes. PostgreSQL's other functions are refused by name.\n");
        page.Append("Not listed are those that the binder makes itself: `coalesce`, `greatest`, `least`, `nullif`, `grouping`, `json_to_record`, `json_populate_record` and their kin.\n");
        List("**Aggregates:** ", await NamesAsync(Functions + "'a'"));
        List("**Window functions:** ", await NamesAsync(Functions + "'w'"));

        // pg_proc also has the functions that read and write types, which are not for users
        List("**Others:** ", [.. (await NamesAsync(Functions + "'f'")).Except(TypeRows.TypeFunctions.Select(function => function.Name))]);
        page.Append("\n## Catalogs and settings\n");
        foreach (string schema in (string[])["pg_catalog", "information_schema"])
        {
            List($"**{schema}:** ", await NamesAsync($"select relname from pg_class where relnamespace = '{schema}'::regnamespace and relkind in ('r', 'v')"));
        }

        IEnumerable<SettingDef> settings = SettingDef.All.Where(setting => !setting.IsReadOnly).OrderBy(setting => setting.Name, StringComparer.OrdinalIgnoreCase);
        List("**Settings of a session:** ", [.. settings.Where(setting => setting.WithoutEffect is null).Select(setting => setting.Name)]);
        List("**Settings that are accepted with a notice:** ", [.. settings.Where(setting => setting.WithoutEffect is not null).Select(setting => setting.Name)]);
    }

    private async Task<List<string>> NamesAsync(string query) => [.. (await client.LinesAsync(query + " order by 1")).Split('\n', StringSplitOptions.RemoveEmptyEntries)];

    private async Task DifferencesAsync()
    {
        foreach ((string other, List<string[]> lines) in Sections("differences.txt"))
        {
            page.Append($"\n## Answers that differ from {other}'s\n\n| statement | here | there | why |\n|---|---|---|---|\n");
            foreach (string[] line in lines)
            {
                page.Append($"| `{line[0]}` | {await AnswerAsync(line[0])} | {line[1]} | {line[2]} |\n");
            }

            if (other == "PostgreSQL")
            {
                page.Append("\nThe comparison with PostgreSQL 15 accepts these too:\n\n");
                page.AppendJoin("", File.ReadLines(Beside("../../Compare/accepted.txt")).Where(entry => !entry.StartsWith('#')).Select(entry => $"- {entry}\n"));
            }
        }
    }

    private async Task<string> AnswerAsync(string sql)
    {
        try
        {
            return (await client.LinesAsync(sql)).Trim();
        }
        catch (DbException error)
        {
            return $"error {error.SqlState}";
        }
    }

    /// <summary>A paragraph; none for an empty list.</summary>
    private void List(string head, List<string> items, string separator = ", ")
    {
        if (items.Count == 0)
        {
            return;
        }

        page.Append('\n').Append(head);
        int column = head.Length;
        foreach ((int index, string item) in items.Index())
        {
            bool breaks = column + item.Length > Width;
            page.Append(index == 0 ? "" : breaks ? separator.TrimEnd() + "\n" : separator).Append(item);
            column = (breaks ? 0 : column) + item.Length + separator.Length;
        }

        page.Append(".\n");
    }
}
