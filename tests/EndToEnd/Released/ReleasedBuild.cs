using System.Collections.Concurrent;
using Picodata.Peers;

namespace Picodata.EndToEnd.Released;

/// <summary>A released state, built from the history of this repository.</summary>
internal static class ReleasedBuild
{
    /// <summary>The commits of 0.1.0 and 0.2.0.</summary>
    public const string First = "8ec39f3", Second = "114953f";

    private static readonly ConcurrentDictionary<string, Lazy<Task<string>>> Servers = new();

    /// <summary>Its server; built once, also for tests that run at the same time. Needs git, and the commit in the history.</summary>
    public static Task<string> RequireAsync(string commit = First) => Servers.GetOrAdd(commit, _ => new(() => FindAsync(commit))).Value;

    private static async Task<string> FindAsync(string commit)
    {
        string sources = Path.Combine(InstanceProcess.Root, "artifacts", "released", commit);
        string server = Path.Combine(sources, "src", "Server", "bin", "Release", "net10.0", "picodata"), whole = Path.Combine(sources, ".whole");
        if (!File.Exists(whole))
        {
            await MakeAsync(Peer.Require("git"), commit, sources);
            await File.WriteAllTextAsync(whole, "");
        }

        return server;
    }

    private static async Task MakeAsync(string git, string commit, string sources)
    {
        Directory.CreateDirectory(sources);
        string archive = Path.Combine(sources, "sources.tar");
        (int exitCode, _, string errors) = await Peer.RunAsync(git, ["-C", InstanceProcess.Root, "archive", "-o", archive, commit]);
        if (exitCode != 0)
        {
            PeerProgram.Miss($"commit {commit} is not in this clone's history: {errors.Trim()}");
        }

        await System.Formats.Tar.TarFile.ExtractToDirectoryAsync(archive, sources, overwriteFiles: true);
        string output;
        (exitCode, output, errors) = await Peer.RunAsync(
            "dotnet", ["build", Path.Combine(sources, "src", "Server"), "-c", "Release", "-v:q", "--nologo", "-p:RunAnalyzers=false"]);
        if (exitCode != 0)
        {
            throw new InvalidOperationException($"commit {commit} does not build: {output}{errors}");
        }
    }
}
