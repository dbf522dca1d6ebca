using Picodata.Server;
using Picodata.Sql;
using Picodata.Sql.Commands;
using Picodata.Storage;
using Picodata.Unit.Golden;

namespace Picodata.Unit.Server;

/// <summary>Restores objects into an engine in this process, from the rows that <see cref="Backup"/> has copied.</summary>
internal sealed class ObjectBench(SqlBench bench) : IAsyncDisposable
{
    private readonly Dictionary<string, PgClient> sessions = [];
    private readonly List<(uint Space, byte[] Tuple)> backup = [];

    public SqlBench Bench => bench;

    /// <summary>Is told what the restore does.</summary>
    public Action<string> Watch { get; set; } = _ => { };

    /// <inheritdoc cref="ObjectRequest.Requester"/>
    public uint? Requester { get; set; }

    /// <summary>All objects, in the order of their names.</summary>
    public string[] Objects => [.. bench.Engine.CatalogObjects.Select(one => one.ToString()).Order(StringComparer.Ordinal)];

    public static async Task<ObjectBench> OpenAsync(string sql, Func<Database, IShards>? makeShards = null)
    {
        var opened = new ObjectBench(await SqlBench.OpenAsync(makeShards: makeShards));
        await opened.RunAsync(sql);
        opened.Backup();
        return opened;
    }

    public static TypedObject Table(string name, string? @as = null) => new(CatalogKind.Table, name, @as);

    public static TypedObject Schema(string name, string? @as = null) => new(CatalogKind.Schema, name, @as);

    public static TypedObject Database(string name, string? @as = null) => new(CatalogKind.Database, name, @as);

    /// <param name="source">Null for this engine.</param>
    public void Backup(SqlBench? source = null)
    {
        backup.Clear();
        using DatabaseImage image = (source ?? bench).Database.OpenImage();
        while (image.MoveNext())
        {
            backup.Add((image.SpaceId, image.Tuple.ToArray()));
        }
    }

    /// <summary>The rows of the last statement, as <c>a|b;c|d</c>.</summary>
    public async Task<string> RunAsync(string sql, string database = PgClient.FirstDatabase)
    {
        PgClient session = sessions.GetValueOrDefault(database) ?? (sessions[database] = await bench.ConnectAsync(database));
        return string.Join(';', (await session.QueryAsync(sql, default))[^1].Rows.Select(row => string.Join('|', row)));
    }

    /// <summary>The SQLSTATE of a statement's error; null when it has none.</summary>
    public async Task<string?> StateAsync(string sql, string database = PgClient.FirstDatabase) =>
        ((PgServerException?)await Xunit.Record.ExceptionAsync(() => RunAsync(sql, database)))?.SqlState;

    public Task<LoadedObjects> RestoreAsync(params TypedObject[] typed) => RestoreAsync(isUndrop: false, typed);

    public async Task<LoadedObjects> RestoreAsync(bool isUndrop, params TypedObject[] typed)
    {
        using var past = new PastCatalog(Rows([]));
        var load = new ObjectLoad(
            (database, _) => bench.ConnectAsync(database ?? PgClient.FirstDatabase), Rows, (work, _, _) => Watch(work));
        var request = new ObjectRequest([.. typed.Select(one => one.Wish(past, "then"))], isUndrop) { Requester = Requester };
        return await load.RunAsync(request, past, default);
    }

    public async ValueTask DisposeAsync()
    {
        sessions.Values.ToList().ForEach(session => session.Dispose());
        await bench.DisposeAsync();
    }

    private ReplayedRows Rows(IReadOnlyCollection<uint> spaces)
    {
        var rows = new ReplayedRows();
        foreach ((uint space, byte[] tuple) in backup.Where(row => row.Space < SystemSpaces.FirstUserSpace || spaces.Contains(row.Space)))
        {
            rows.Add(space, tuple);
        }

        return rows;
    }
}
