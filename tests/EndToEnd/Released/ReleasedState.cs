using System.Formats.Tar;
using System.IO.Compression;
using Npgsql;

namespace Picodata.EndToEnd.Released;

/// <summary>What the released state has stored: directories in archives beside this file, and its answers to <c>questions.sql</c>.</summary>
internal static class ReleasedState
{
    /// <summary>The directory of an instance that was killed, <c>i1</c>; with its backups, <c>shelf</c>, and its archive, <c>log</c>.</summary>
    public const string Single = "single";

    /// <summary>The directories of a cluster of three replicasets that was killed, <c>i1</c> to <c>i3</c>.</summary>
    public const string Cluster = "cluster";

    /// <summary>A backup and the archive of a sharded cluster of 114953f, in <c>backups</c> and <c>archive</c>.</summary>
    public const string ShardedBackup = "sharded-backup";

    /// <summary>The directory of an instance of 114953f with partitioned tables, <c>i1</c>, and its backup in <c>shelf</c>.</summary>
    public const string Partitioned = "partitioned";

    /// <summary>What instances of the cluster are known by to each other: they cannot all be moved at once. Below those that <see cref="Ports"/> gives.</summary>
    public static readonly int[] ClusterPorts = [11_871, 11_872, 11_873];

    public static string Folder { get; } = Path.Combine(InstanceProcess.Root, "tests", "EndToEnd", "Released");

    public static async Task UnpackAsync(string name, string directory)
    {
        await using FileStream file = File.OpenRead(Path.Combine(Folder, name + ".tar.gz"));
        await using var tar = new GZipStream(file, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(tar, directory, overwriteFiles: false);
    }

    public static async Task PackAsync(string name, string directory)
    {
        await using FileStream file = File.Create(Path.Combine(Folder, name + ".tar.gz"));
        await using var tar = new GZipStream(file, CompressionLevel.SmallestSize);
        await TarFile.CreateFromDirectoryAsync(directory, tar, includeBaseDirectory: false);
    }

    /// <summary>Runs the statements of a file one by one.</summary>
    public static async Task RunAsync(InstanceProcess instance, string file)
    {
        await using NpgsqlConnection connection = await instance.OpenAsync();
        foreach (string sql in Statements(file))
        {
            await using var command = new NpgsqlCommand(sql, connection);
            await command.ExecuteNonQueryAsync();
        }
    }

    /// <summary>The questions, each with its rows behind it.</summary>
    public static async Task<string> AnswersAsync(InstanceProcess instance)
    {
        var text = new System.Text.StringBuilder();
        foreach (string question in Statements("questions.sql"))
        {
            text.Append("-- ").Append(question).Append('\n');
            foreach (string row in await Interop.Tarantool.RowsAsync(instance, question))
            {
                text.Append(row).Append('\n');
            }
        }

        return text.ToString();
    }

    private static string[] Statements(string file) => File.ReadAllText(Path.Combine(Folder, file)).Split(";\n", StringSplitOptions.RemoveEmptyEntries);
}
