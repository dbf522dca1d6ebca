using System.Text.Json;
using System.Text.RegularExpressions;
using Npgsql;
using Xunit;

namespace Picodata.EndToEnd.Matrix;

/// <summary>A way to lose data and to get it back.</summary>
public enum Way
{
    HotCopy,
    Full,
    Incremental,
    PointInTime,
    RowsLater,
    Table,
    Schema,
    Database,
    LostReplicaset,
}

/// <summary>
/// Takes a cluster through one <see cref="Way"/>. The cluster has a full backup from before the samples' changes, and an archive.
/// Every way first destroys what it brings back.
/// </summary>
internal sealed partial class WaysBack : IDisposable
{
    private const string Point = "matrix";

    private readonly TempDirectory directory = new();
    private readonly MatrixCluster replacement;

    public WaysBack(Shape shape)
    {
        Source = new MatrixCluster(shape, directory.Sub("source"), "--backup-dir", Shelf, "--archive-dir", Archive);
        replacement = new MatrixCluster(shape, directory.Sub("replacement"));
    }

    public MatrixCluster Source { get; }

    private string Shelf => directory.Sub("shelf");

    private string Archive => directory.Sub("archive");

    private string[] FromArchive => ["restore", "--path", Shelf, "--archive", Archive];

    public void Dispose()
    {
        Source.Dispose();
        replacement.Dispose();
        directory.Dispose();
    }

    /// <summary>Returns the cluster that holds the data afterwards.</summary>
    public Task<MatrixCluster> TakeAsync(Way way) => way switch
    {
        Way.HotCopy => HotCopyAsync(),
        Way.Full => BackupAsync(isIncremental: false),
        Way.Incremental => BackupAsync(isIncremental: true),
        Way.PointInTime => PointInTimeAsync(),
        Way.RowsLater => RowsLaterAsync(),
        Way.Table => TablesAsync(),
        Way.Schema => SchemasAsync(),
        Way.Database => DatabaseAsync(),
        _ => LostReplicasetAsync(),
    };

    [GeneratedRegex("--execute ([0-9a-f]{8})")]
    private static partial Regex PlanId();

    private async Task<MatrixCluster> HotCopyAsync()
    {
        await UntilArchivedAsync("copied");
        foreach ((InstanceProcess from, InstanceProcess to) in Source.Nodes.Zip(replacement.Nodes))
        {
            (int exitCode, _, string errors) = await Peer.RunAsync(Peer.Require("rsync"), ["-r", from.Directory + "/", to.Directory]);
            Assert.True(exitCode == 0, errors);
        }

        Source.Kill();
        foreach (InstanceProcess node in replacement.Nodes)
        {
            node.Launch();
        }

        if (Source.Shape != Shape.Single)
        {
            await RecoverAsync();
        }

        await Task.WhenAll(replacement.Nodes.Select(node => node.UntilReadyAsync()));
        await replacement.UntilAsync("all replicasets answer", async () =>
        {
            await using NpgsqlConnection connection = await replacement.OpenAsync();
            return await SampleDatabase.AnswerAsync(connection, $"SELECT count(*) FROM {SampleDatabase.Ledger}") is (_, null);
        });
        return replacement;
    }

    private async Task RecoverAsync()
    {
        // the copies have new addresses, which their catalog does not know
        string[] recover = ["recover", "--peer", string.Join(',', replacement.Nodes.Select(node => node.IprotoAddress))];
        string plan = "";
        await replacement.UntilAsync("all copies wait for the recovery", () => Task.FromResult(
            replacement.Nodes.All(node => node.LogLines().Any(line => line.Contains("picodata recover", StringComparison.Ordinal)))));
        await replacement.UntilAsync("recover has a plan", async () =>
        {
            (_, string output, string errors) = await Peer.RunAsync(InstanceProcess.Program, [.. recover, "--plan"]);
            return PlanId().IsMatch(plan = output + errors);
        }, () => plan);
        await Peer.PicodataAsync(0, [.. recover, "--execute", PlanId().Match(plan).Groups[1].Value]);
    }

    private async Task<MatrixCluster> BackupAsync(bool isIncremental)
    {
        string backup = await BackUpAsync(isIncremental ? "BACKUP INCREMENTAL" : "BACKUP");
        using JsonDocument manifest = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(backup, "manifest.json")));
        Assert.Equal(isIncremental, manifest.RootElement.GetProperty("parent").ValueKind != JsonValueKind.Null);
        return await ReplaceAsync(["restore", "--path", backup]);
    }

    private async Task<MatrixCluster> PointInTimeAsync()
    {
        await Source.Home.ScalarAsync($"SELECT pico_create_restore_point('{Point}')");
        await Source.RunAsync($"DELETE FROM {SampleDatabase.Ledger}; DROP SCHEMA {Sample.All[0].Schema} CASCADE;");
        await UntilArchivedAsync("damaged");
        return await ReplaceAsync([.. FromArchive, "--to-name", Point]);
    }

    private async Task<MatrixCluster> RowsLaterAsync()
    {
        string[] restore = ["restore", "--path", await BackUpAsync("BACKUP")];
        await ReplaceAsync([.. restore, "--rows-later"]);
        await using (NpgsqlConnection connection = await replacement.OpenAsync())
        {
            Assert.Equal("55000", (await SampleDatabase.AnswerAsync(connection, $"SELECT count(*) FROM {SampleDatabase.Ledger}")).Answer);
        }

        await Peer.PicodataAsync(0, [.. restore, "--rows", "--peer", replacement.Home.IprotoAddress]);
        return replacement;
    }

    private async Task<MatrixCluster> TablesAsync()
    {
        const string Tables = """
            SELECT string_agg(nspname || '.' || relname, ',') FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relkind IN ('r', 'p') AND NOT relispartition AND nspname NOT IN ('public', 'pg_catalog', 'information_schema')
            """;
        await using NpgsqlConnection connection = await Source.OpenAsync();
        string[] tables = (await SampleDatabase.AnswerAsync(connection, Tables)).Answer.Split(',');
        await Source.RunAsync($"DROP TABLE {string.Join(", ", tables)} CASCADE");
        await UntilArchivedAsync("dropped");
        await UndropAsync(Sample.All, [.. tables.SelectMany(table => new[] { "--table", $"{MatrixCluster.Database}.{table}" })]);
        return Source;
    }

    private async Task<MatrixCluster> SchemasAsync()
    {
        await Source.RunAsync(string.Concat(Sample.All.Select(sample => $"DROP SCHEMA {sample.Schema} CASCADE;\n")));
        await UntilArchivedAsync("dropped");
        foreach (Sample sample in Sample.All)
        {
            await UndropAsync([sample], "--schema", $"{MatrixCluster.Database}.{sample.Schema}");
        }

        return Source;
    }

    private async Task<MatrixCluster> DatabaseAsync()
    {
        await Source.Home.ScalarAsync($"DROP DATABASE {MatrixCluster.Database} WITH (FORCE)");
        await UntilArchivedAsync("dropped");
        await UndropAsync(Sample.All, "--database", MatrixCluster.Database);
        return Source;
    }

    /// <summary>The only replicaset comes back from the newest archived commit. One of several is settled in the running cluster.</summary>
    private async Task<MatrixCluster> LostReplicasetAsync()
    {
        await UntilArchivedAsync("lost");
        if (Source.Shape == Shape.Single)
        {
            return await ReplaceAsync(FromArchive);
        }

        // one of two voters is no majority
        await (Source.Shape == Shape.Spread ? Source.RescueHomeAsync() : Task.CompletedTask);
        if (!Source.Nodes[^1].HasExited)
        {
            Source.Nodes[^1].Kill();
        }

        Directory.Delete(Source.Nodes[^1].Directory, recursive: true);
        await Peer.PicodataAsync(
            0, "settle", Source.LastReplicaset, "--peer", Source.Home.IprotoAddress, "--path", Shelf, "--archive", Archive, "--execute");
        return Source;
    }

    private async Task<string> BackUpAsync(string statement) => Path.Combine(Shelf, (string)(await Source.Home.ScalarAsync(statement))!);

    /// <summary>The command must name what these samples say is omitted, and nothing else.</summary>
    private async Task UndropAsync(IEnumerable<Sample> samples, params string[] what)
    {
        string[] omitted = [.. samples.SelectMany(sample => sample.Omitted)];
        (int exitCode, _, string errors) =
            await Peer.RunAsync(InstanceProcess.Program, [.. FromArchive, "--peer", Source.Home.IprotoAddress, "--undrop", .. what]);
        bool isNamed = omitted.All(item => errors.Contains($"LEFT OUT: {item}", StringComparison.Ordinal))
            && errors.Split("LEFT OUT").Length == omitted.Length + 1;
        Assert.True(isNamed && exitCode == (omitted.Length == 0 ? 0 : 3), $"{string.Join(' ', what)} ended with {exitCode}:\n{errors}");
    }

    /// <summary>All machines are lost. A cluster of the same shape takes their place.</summary>
    private async Task<MatrixCluster> ReplaceAsync(string[] restore)
    {
        Source.Kill();
        await Peer.PicodataAsync(0, [.. restore, "--instance-dir", replacement.Home.Directory]);
        await replacement.StartAsync();
        return replacement;
    }

    /// <summary>Waits until the archive reaches everything that was committed so far.</summary>
    private async Task UntilArchivedAsync(string name)
    {
        await Source.Home.ScalarAsync($"SELECT pico_create_restore_point('{name}')");
        string[] plan = [.. FromArchive, "--to-name", name, "--instance-dir", directory.Sub("planned"), "--plan"];
        (int ExitCode, string Output, string Errors) last = default;
        await Source.UntilAsync(
            $"the archive reaches the point {name}",
            async () => (last = await Peer.RunAsync(InstanceProcess.Program, plan)).ExitCode == 0,
            () => last.Output + last.Errors);
    }
}
