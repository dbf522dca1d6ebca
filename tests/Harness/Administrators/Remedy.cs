using System.Text.RegularExpressions;

namespace Picodata.Harness.Administrators;

/// <summary>What a refusal tells to do, and how it is done. A refusal that none of these knows helps nobody.</summary>
/// <param name="Name">For the counts at the end.</param>
/// <param name="Says">A regular expression for the words in the refusal.</param>
/// <param name="IsAboutFiles">The files in the directory are the reason, not other instances.</param>
/// <param name="FollowAsync">Does it, and gives what the next start says; null: the directory is left as it is.</param>
public sealed record Remedy(string Name, string Says, bool IsAboutFiles, Func<Administrator, string, Match, Task<Answer?>> FollowAsync)
{
    private static readonly Remedy[] All =
    [
        new("logs are missing: --recover-to-gap", "--recover-to-gap", true, async (who, directory, _) =>
        {
            who.Expected.GiveUp(directory);
            return await who.Machines.RunAsync(directory, "--recover-to-gap");
        }),
        new("the catalog is lost: start another member first", "start another member first", true, (_, _, _) => Task.FromResult<Answer?>(null)),
        new("two histories: keep one", @"&& mv (.*?) other-history/", true, async (who, directory, said) =>
        {
            who.Expected.KeepEither(directory);
            await who.Machines.MoveAsideAsync(directory, said.Groups[1].Value.Split(' '));
            return await who.Machines.RunAsync(directory);
        }),
        new("two histories: copy it again", "copy it again with `rsync -a --delete`", true, async (who, directory, _) =>
        {
            await who.RemoveAsync(directory); // the source may have changed since; a new copy is a step of its own
            return null;
        }),
        new("all is gone: begin anew in an empty directory", "to create a new instance, choose an empty directory", true, async (who, directory, _) =>
        {
            await who.RemoveAsync(directory);
            return null;
        }),
        new("a copy of one that runs: --rescue", "start this copy with --rescue", false, (who, directory, _) => AgainAsync(who, directory, "--rescue")),
        new("a copy of one that runs: a new instance instead", "To add an instance, start it in an empty directory with --peer", false, async (who, directory, _) =>
        {
            if (!directory.StartsWith('i') || who.Existing.FirstOrDefault(who.Serves) is not { } other)
            {
                return null; // nobody wanted one, or there is nobody to join
            }

            await who.RemoveAsync(directory);
            return await who.Machines.RunAsync(directory, "--peer", who.Machines.AddressOf(other));
        }),
        new("a copy of one that runs: stop that one", @"which runs at (\S+): stop the original first", false, async (who, directory, said) =>
        {
            await who.EndAsync(who.Machines.DirectoryAt(said.Groups[1].Value), isKill: false);
            return await who.Machines.RunAsync(directory);
        }),
        new("another one has its place: leave it there, or stop it", @"is already running at (\S+): .* (?:first stop the instance|stop it first)", false, async (who, directory, said) =>
        {
            string other = who.Machines.DirectoryAt(said.Groups[1].Value);
            if (who.Serves(other))
            {
                return null; // it has the rows
            }

            await who.EndAsync(other, isKill: false);
            return await who.Machines.RunAsync(directory);
        }),
        new("restored beside a cluster: run alone", "to start a separate one, run without --peer", false,
            async (who, directory, _) => await who.Machines.RunAloneAsync(directory)),
        new("restored beside a cluster: join it", "to join that cluster, restore here with --join --replace", false,
            async (who, directory, _) =>
            {
                await new Restore(directory, ArchiveChoice.None).RunAsync(who, "--join", "--replace");
                who.Made(directory, Rows.None);
                return await who.Machines.RunAsync(directory);
            }),
        new("a copy has left another address: --new-address", "start it once with --new-address", false, (who, directory, _) => AgainAsync(who, directory, "--new-address")),
        new("no leader for a move: start the copy", @"last ran at (\S+), start that copy instead", false, async (who, _, said) =>
        {
            string copy = who.Machines.DirectoryAt(said.Groups[1].Value);
            if (!who.Exists(copy) || who.Runs(copy))
            {
                throw new Complaint($"the refusal says to start {copy}, which is gone or already runs");
            }

            await who.StartAsync(copy);
            return null;
        }),
        new("not in sync, or rows elsewhere: --rescue=CLUSTER", "--rescue=([0-9a-f-]{36})", false, async (who, directory, said) =>
        {
            who.Expected.GiveUp(directory);
            return await who.Machines.RunAsync(directory, $"--rescue={said.Groups[1].Value}");
        }),
        new("its cluster has begun anew without it: keep it", "was given up by its operator.*keep it", false, (_, _, _) => Task.FromResult<Answer?>(null)),
        new("another cluster is in its cluster's place: keep it", "belongs to another cluster.*keep it", false, (_, _, _) => Task.FromResult<Answer?>(null)),
        new("a copy without the rows: take another one's", "rescue one of its members", false, (_, _, _) => Task.FromResult<Answer?>(null)),
    ];

    /// <summary>One of those that a refusal offers; null when there is none.</summary>
    public static (Remedy Remedy, Match Said)? For(string refusal, Random chance)
    {
        (Remedy, Match Said)[] offered = [.. All.Select(remedy => (remedy, Regex.Match(refusal, remedy.Says))).Where(pair => pair.Item2.Success)];
        return offered.Length == 0 ? null : offered[chance.Next(offered.Length)];
    }

    private static async Task<Answer?> AgainAsync(Administrator who, string directory, params string[] orders) => await who.Machines.RunAsync(directory, orders);
}
