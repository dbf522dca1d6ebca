using Picodata.Peers;

namespace Picodata.EndToEnd.Released;

/// <summary>The first released state, built from the history of this repository.</summary>
internal static class ReleasedBuild
{
    private const string Commit = "8ec39f3";

    private static readonly string Sources = Path.Combine(InstanceProcess.Root, "artifacts", "released", Commit);

    /// <summary>Its server; built once. Needs git, and the commit in the history.</summary>
    public static async Task<string> RequireAsync()
    {
        string server = Path.Combine(Sources, "src", "Server", "bin", "Release", "net10.0", "picodata"), whole = Path.Combine(Sources, ".whole");
        if (!File.Exists(whole))
        {
            await MakeAsync(Peer.Require("git"));
            await File.WriteAllTextAsync(whole, "");
        }

        return server;
    }

    private static async Task MakeAsync(string git)
    {
        Directory.CreateDirectory(Sources);
        string archive = Path.Combine(Sources, "sources.tar");
        (int exitCode, _, string errors) = await Peer.RunAsync(git, ["-C", InstanceProcess.Root, "archive", "-o", archive, Commit]);
        if (exitCode != 0)
        {
            PeerProgram.Miss($"commit {Commit} is not in this clone's history: {errors.Trim()}");
        }

        await System.Formats.Tar.TarFile.ExtractToDirectoryAsync(archive, Sources, overwriteFiles: true);
        string output;
        (exitCode, output, errors) = await Peer.RunAsync("dotnet", ["build", Path.Combine(Sources, "src", "Server"), "-c", "Release", "-v", "quiet", "--nologo"]);
        if (exitCode != 0)
        {
            throw new InvalidOperationException($"commit {Commit} does not build: {output}{errors}");
        }
    }
}
