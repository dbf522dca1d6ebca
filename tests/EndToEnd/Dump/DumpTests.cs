using System.Text.RegularExpressions;
using Npgsql;
using Picodata.EndToEnd.Interop;
using Xunit;

namespace Picodata.EndToEnd.Dump;

/// <summary>PostgreSQL's own programs carry a database into the product, and out of it again.</summary>
[Trait("peer", "postgres")]
[Trait("turn", "1")]
public sealed partial class DumpTests : IDisposable
{
    private static readonly string Folder = Path.Combine(InstanceProcess.Root, "tests", "EndToEnd", "Dump");

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_database_of_PostgreSQL_comes_back_equal()
    {
        await using PostgresPeer first = await PostgresPeer.StartAsync(Peer.Require("initdb")), second = await PostgresPeer.StartAsync(Peer.Require("initdb"));
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await LoadAsync(Of(first), await SampleAsync());

        await CarryAsync(Of(first), Of(instance));
        await LogInAsync(instance);
        await instance.StopAsync();
        await instance.StartAgainAsync();
        await CarryAsync(Of(instance), Of(second));

        // a restart empties unlogged tables
        Assert.Equal(Lasting(await DumpAsync(Of(first), "pg_dump")), Lasting(await DumpAsync(Of(second), "pg_dump")));
        Assert.Equal(Clerk(await DumpAsync(Of(first), "pg_dumpall", "--globals-only")), Clerk(await DumpAsync(Of(second), "pg_dumpall", "--globals-only")));

        static string[] Lasting(string dump) => [.. dump.Split('\n').Where(line => line != "k\tv")];
        static string[] Clerk(string dump) => [.. dump.Split('\n').Where(line => line.Contains("clerk", StringComparison.Ordinal))];
    }

    [Fact]
    public async Task All_databases_go_from_one_cluster_to_another()
    {
        using InstanceProcess from = await InstanceProcess.StartAsync(directory.Sub("from")), to = await InstanceProcess.StartAsync(directory.Sub("to"));
        await LoadAsync(Of(from), await StrongSampleAsync());
        await LoadAsync(Of(from), "create database other;\n\\connect other\ncreate table t (a int primary key); insert into t values (1);");

        string dump = await DumpAsync(Of(from), "pg_dumpall");
        await LoadAsync(Of(to), dump);

        Assert.Contains("COPY public.t (a) FROM stdin;\n1\n", dump, StringComparison.Ordinal);
        Assert.Equal(dump, await DumpAsync(Of(to), "pg_dumpall"));
    }

    [Fact]
    public async Task Functions_are_loaded_whatever_their_bodies_and_parameters_rely_on()
    {
        using InstanceProcess from = await InstanceProcess.StartAsync(directory.Sub("from"));
        using InstanceProcess to = await InstanceProcess.StartAsync(directory.Sub("to"));
        await LoadAsync(Of(from), """
            create table t (id int primary key, code int, v text);
            create unique index on t (code);
            create procedure by_key(a int) begin atomic insert into t values (a) on conflict (id) do nothing; end;
            create procedure by_index(a int) begin atomic insert into t values (a, a) on conflict (code) do nothing; end;
            create function grouped() returns text begin atomic select v from t group by id; end;
            create sequence s;
            create function drawn() returns bigint return nextval('s');
            create function z() returns int language sql as 'select 1';
            create function a(n int default z(), m bigint default nextval('s')) returns int language sql as 'select n';
            create function counted(r t[]) returns int language sql as 'select cardinality(r)';
            """);

        string dump = await DumpAsync(Of(from), "pg_dumpall");
        await LoadAsync(Of(to), dump);

        Assert.Equal(dump, await DumpAsync(Of(to), "pg_dumpall"));
    }

    [Fact]
    public async Task A_database_and_a_public_schema_that_are_closed_to_all_stay_closed()
    {
        using InstanceProcess from = await InstanceProcess.StartAsync(directory.Sub("from"));
        using InstanceProcess to = await InstanceProcess.StartAsync(directory.Sub("to"));
        await LoadAsync(Of(from), """
            create database shop; revoke all on database shop from public;
            \connect shop
            revoke usage on schema public from public;
            """);

        string dump = await DumpAsync(Of(from), "pg_dumpall");
        await LoadAsync(Of(to), dump);

        Assert.Matches("REVOKE CONNECT.* ON DATABASE shop FROM PUBLIC", dump);
        Assert.Contains("REVOKE USAGE ON SCHEMA public FROM PUBLIC", dump, StringComparison.Ordinal);
        Assert.Equal(dump, await DumpAsync(Of(to), "pg_dumpall"));
    }

    [Fact]
    public async Task What_is_spread_outlasts_kill_and_restore()
    {
        string[] before;
        string backup;
        await using (ClusterProcesses cluster = await ClusterProcesses.StartTwoReplicasetsAsync(directory.Sub("c")))
        {
            InstanceProcess home = cluster["i1"];
            await LoadAsync(Of(home), await StrongSampleAsync());
            before = await ContentAsync(home);
            backup = Path.Combine(home.Directory, "backup", (string)(await home.ScalarAsync("BACKUP"))!);

            cluster.Kill("i1");
            cluster.Kill("i2");
            await Task.WhenAll(cluster.StartAgainAsync("i1"), cluster.StartAgainAsync("i2"));
            await cluster.UntilAsync("both replicasets answer", async () => await cluster.AskAsync("SELECT count(*) FROM item") is 200L);
            Assert.Equal(before, await ContentAsync(home));
        }

        await Peer.PicodataAsync(0, "restore", "--path", backup, "--instance-dir", directory.Sub("new"));
        using InstanceProcess restored = await InstanceProcess.StartAsync(directory.Sub("new"));
        Assert.Equal(before, await ContentAsync(restored));
        await Tarantool.CopyAsync(restored.Directory, directory.Sub("copy"));
        await restored.ScalarAsync("DELETE FROM shelf WHERE upper(label) = 'S7' AND feels = 'sad'");
        Assert.Equal(196L, await restored.ScalarAsync("SELECT count(*) FROM item"));

        restored.Kill();
        using InstanceProcess copy = await InstanceProcess.StartAsync(directory.Sub("copy"));
        Assert.Equal(before, await ContentAsync(copy));

        // Spread rows come in any order. A crash skips values of sequences, and empties unlogged tables.
        static async Task<string[]> ContentAsync(InstanceProcess instance) =>
            [.. (await DumpAsync(Of(instance), "pg_dump")).Split('\n').Where(line => line != "k\tv" && !line.Contains(".setval(", StringComparison.Ordinal)).Order(StringComparer.Ordinal)];
    }

    /// <summary>With a password that the product's rules take.</summary>
    private static async Task<string> StrongSampleAsync() => (await SampleAsync()).Replace("'weak,", "'N0t weak,", StringComparison.Ordinal);

    private static async Task<string> SampleAsync() =>
        await File.ReadAllTextAsync(Path.Combine(Folder, "roles.sql")) + await File.ReadAllTextAsync(Path.Combine(Folder, "shop.sql")) + await File.ReadAllTextAsync(Path.Combine(Folder, "visits.sql"));

    private static async Task CarryAsync(Dictionary<string, string> from, Dictionary<string, string> to)
    {
        await LoadAsync(to, await DumpAsync(from, "pg_dumpall", "--globals-only"));
        await LoadAsync(to, await DumpAsync(from, "pg_dump"));
    }

    private static async Task LogInAsync(InstanceProcess instance)
    {
        var address = new NpgsqlConnectionStringBuilder(instance.ConnectionString) { Username = "clerk", Password = "weak, but PostgreSQL takes it" };
        await using var source = NpgsqlDataSource.Create(address);
        await using NpgsqlCommand command = source.CreateCommand("select count(*) from customer");
        Assert.Equal(2L, await command.ExecuteScalarAsync());
    }

    /// <summary>Without the lines that differ from run to run, and without the role that every server here has.</summary>
    private static async Task<string> DumpAsync(Dictionary<string, string> server, string program, params string[] arguments)
    {
        (int exitCode, string output, string errors) = await Peer.RunAsync(Peer.Require(program), arguments, server);
        Assert.True(exitCode == 0 && errors.Length == 0, errors);
        return Passing().Replace(output, "");
    }

    private static async Task LoadAsync(Dictionary<string, string> server, string script)
    {
        (int exitCode, _, string errors) = await Peer.RunAsync(Peer.Require("psql"), ["-X", "-q", "-v", "ON_ERROR_STOP=1", "-f", "-"], server, script);
        Assert.True(exitCode == 0, errors);
    }

    private static Dictionary<string, string> Of(PostgresPeer peer) => new()
    {
        ["PGHOST"] = Path.GetDirectoryName(peer.Socket)!,
        ["PGPORT"] = "5432",
        ["PGUSER"] = "admin",
        ["PGDATABASE"] = "admin",
        ["PGCLIENTENCODING"] = "UTF8",
    };

    private static Dictionary<string, string> Of(InstanceProcess instance) => new(instance.ClientVariables)
    {
        ["PGDATABASE"] = "picodata",
        ["PGCLIENTENCODING"] = "UTF8",
    };

    [GeneratedRegex(@"^(\\restrict .*|\\unrestrict .*|CREATE ROLE admin;|ALTER ROLE admin .*)\n", RegexOptions.Multiline)]
    private static partial Regex Passing();
}
