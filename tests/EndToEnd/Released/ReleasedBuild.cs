using Picodata.Peers;

namespace Picodata.EndToEnd.Released;

/// <summary>A released state, built from the history of this repository.</summary>
internal static class ReleasedBuild
{
    /// <summary>The commits of 0.1.0 and 0.2.0.</summary>
    public const string First = "8ec39f3", Second = "114953f";

    /// <summary>Its server; built once. Needs git, and the commit in the history.</summary>
    public static async Task<string> RequireAsync(string commit = First)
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
        (exitCode, output, errors) = await Peer.RunAsync("dotnet", ["build", Path.Combine(sources, "src", "Server"), "-c", "Release", "-v", "quiet", "--nologo"]);
        if (exitCode != 0)
        {
            throw new InvalidOperationException($"commit {commit} does not build: {output}{errors}");
        }
    }
}
