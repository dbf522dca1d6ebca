using System.Text.RegularExpressions;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Storage.Files;
using Xunit;

namespace Picodata.Unit.Durability;

/// <summary>
/// One history in a directory: whatever was copied onto what, and whatever was deleted, a start has all rows that files in the directory were made for, or refuses; and what a refusal tells to do, works.
/// </summary>
public sealed partial class DirectoryHistoryTests
{
    [Fact]
    public Task Random_histories_are_whole_or_refused() => RunAsync(first: 1, seeds: 15);

    /// <summary>Their files do not tell all; but none is refused that is whole.</summary>
    [Fact]
    public Task Random_histories_of_earlier_releases_start() => RunAsync(first: 1, seeds: 8, isOld: true);

    /// <summary>In this history the log that begins at the newest snapshot is lost, and later ones are set aside.</summary>
    [Fact]
    public async Task A_recovery_to_a_gap_at_the_snapshot_leaves_a_directory_that_starts()
    {
        var ends = new Dictionary<string, int>();
        await new Story(10482, ends, isOld: false).RunAsync(steps: 60);
        Assert.Contains("to the gap", ends.Keys);
    }

    /// <summary>Both histories begin a log at LSN 41.</summary>
    [Fact]
    public Task A_history_whose_newest_log_was_overwritten_keeps_its_other_rows() => new Story(10538, [], isOld: false).RunAsync(steps: 60);

    [Fact]
    [Trait("speed", "long")]
    public Task Random_histories_are_whole_or_refused_long() => RunAsync(first: 10000, seeds: 1000);

    private static async Task RunAsync(int first, int seeds, bool isOld = false)
    {
        var ends = new Dictionary<string, int>();
        for (int seed = first; seed < first + seeds; seed++)
        {
            await new Story(seed, ends, isOld).RunAsync(steps: 60);
        }

        string[] expected = isOld ? ["whole"] : ["whole", "one kept", "to the gap", DamageKinds.TwoHistories, DamageKinds.VClockGap];
        Assert.All(expected, end => Assert.True(ends.GetValueOrDefault(end) > 0, $"{end} never happened"));
    }

    [GeneratedRegex(@"\(cd .*?/\)")]
    private static partial Regex Command();

    /// <summary>Three machines: they write, stop, are killed, are copied onto each other, and lose files.</summary>
    private sealed class Story
    {
        private readonly string name;
        private readonly bool isOld;
        private readonly Random chance;
        private readonly CopiedMachine[] machines;
        private readonly Dictionary<string, int> ends;
        private readonly List<string> told = [];

        public Story(int seed, Dictionary<string, int> ends, bool isOld)
        {
            name = $"seed {seed}";
            this.isOld = isOld;
            chance = new Random(seed);
            this.ends = ends;
            var time = new QuietTime();
            machines = [.. Enumerable.Range(0, 3).Select(_ => new CopiedMachine(chance, time, isOld))];
        }

        public async Task RunAsync(int steps)
        {
            await machines[0].StartAsync();
            for (int step = 0; step < steps; step++)
            {
                int at = chance.Next(machines.Length);
                if (machines[at].IsRunning)
                {
                    await WorkAsync(at);
                }
                else
                {
                    await RestAsync(at);
                }
            }
            foreach (CopiedMachine machine in machines.Where(machine => machine.IsRunning))
            {
                await machine.EndAsync();
            }
        }

        private async Task WorkAsync(int at)
        {
            CopiedMachine machine = machines[at];
            switch (chance.Next(6))
            {
                case 0:
                    Tell($"{at} checkpoints");
                    await machine.CheckpointAsync(forgets: chance.Next(2) == 0);
                    break;
                case 1:
                    Tell($"{at} ends");
                    await machine.EndAsync();
                    break;
                default:
                    Tell($"{at} writes");
                    await machine.WriteAsync(chance.Next(1, 6));
                    break;
            }
        }

        private async Task RestAsync(int at)
        {
            CopiedMachine machine = machines[at];
            int from = chance.Next(machines.Length);
            switch (chance.Next(6))
            {
                case < 3 when from != at && (machines[from].IsRunning || machines[from] is { Held.Count: 1, HasLost: false }):
                    bool deletes = chance.Next(3) == 0;
                    Tell($"{from} is copied to {at}{(deletes ? ", with --delete" : "")}");
                    await machine.CopyAsync(machines[from], deletes, () => MeanwhileAsync(machines[from]));
                    break;
                case 3 when machine.Names.Count > 0 && chance.Next(3) == 0:
                    string[] gone = Chosen([.. machine.Names.Where(name => name.EndsWith(".xlog", StringComparison.Ordinal))]);
                    Tell($"{at} loses {string.Join(' ', gone)}");
                    machine.Delete(gone);
                    break;
                default:
                    if (machine.Held.Count > 0)
                    {
                        await StartAsync(at);
                    }

                    break;
            }
        }

        private async Task MeanwhileAsync(CopiedMachine source)
        {
            if (!source.IsRunning || chance.Next(3) > 0)
            {
                return;
            }

            if (chance.Next(3) == 0)
            {
                await source.CheckpointAsync(forgets: false);
            }
            else
            {
                await source.WriteAsync(chance.Next(1, 4));
            }
        }

        /// <summary>All logs, the newest ones, or any one. Files of earlier releases show the first only.</summary>
        private string[] Chosen(string[] logs) => logs.Length == 0 ? [] : (isOld ? 0 : chance.Next(3)) switch
        {
            0 => logs,
            1 => logs[chance.Next(logs.Length)..],
            _ => [logs[chance.Next(logs.Length)]],
        };

        private async Task StartAsync(int at)
        {
            CopiedMachine machine = machines[at];
            HeldRows[] held = [.. machine.Held];
            HashSet<long> written = machine.RowsInFiles();
            // an older copy over newer files leaves a hole
            bool isOlder = held.Where((one, i) => held.Take(i).Any(before => before.Rows.Count > one.Least)).Any();
            bool isMixed = held.Any(one => one.Directory != held[0].Directory), hasLost = machine.HasLost;
            Tell($"{at} starts, of {string.Join(", ", held.Select(one => $"{one.Least}..{one.Rows.Count}"))}{(isMixed ? ", of several directories" : "")}: {string.Join(' ', machine.Names.Select(name => name.TrimStart('0')))}");
            try
            {
                await machine.StartAsync();
                Count("whole");
            }
            catch (CorruptionException refused)
            {
                Tell(refused.Message);
                Assert.True(isMixed || isOlder || hasLost, Words("refused although nothing is missing"));
                Count(refused.Kind);
                await MendAsync(at, refused, hasLost || isOlder);
                return;
            }
            if (isOld && isMixed)
            {
                Assert.True(held.Any(one => one.Agrees(machine.Rows)), Words("rows of nobody"));
                return;
            }

            // of what came last all files are there
            Assert.True(machine.Rows.Take(held[^1].Least).SequenceEqual(held[^1].Rows.Take(held[^1].Least)), Words($"started short, or with others' rows: {machine.Rows.Count}"));
            written.ExceptWith(machine.Rows);
            Assert.True(isOld || written.Count == 0, Words($"started with {machine.Rows.Count} rows, and {written.Count} others are in the files"));
        }

        /// <summary>Does what the refusal says, until the start succeeds: files may be of several histories, and missing, too.</summary>
        private async Task MendAsync(int at, CorruptionException refused, bool hasLost)
        {
            CopiedMachine machine = machines[at];

            // A later copy can overwrite the newest log of an earlier history. Those rows are then in no file.
            HeldRows[] held = [.. machine.Held.Select(one => one.Without(machine.Overwritten))];
            bool toGap = false, isForced = false;
            for (CorruptionException? left = refused; left is not null;)
            {
                string[] commands = [.. Command().Matches(left.Message).Select(match => match.Value)];
                Assert.True(ReferenceEquals(left, refused) || hasLost, Words("refused again"));
                if (commands.Length > 0 && chance.Next(4) == 0)
                {
                    isForced = true;
                }
                else if (commands.Length > 0)
                {
                    machine.Type(commands[chance.Next(commands.Length)]);
                }
                else if (left.Hint.Contains("--recover-to-gap", StringComparison.Ordinal) && !toGap)
                {
                    toGap = true;
                }
                else
                {
                    break;
                }

                left = await RefusalAsync(machine, toGap, isForced);
            }
            if (!machine.IsRunning)
            {
                // nothing to be had from these files
                Assert.True(hasLost || refused.Hint.Contains("--delete", StringComparison.Ordinal), Words("no way out"));
                machine.Delete(machine.Names);
                machine.Held.Clear();
                return;
            }
            Assert.True((isForced && hasLost) || held.Any(one => toGap ? one.Agrees(machine.Rows) : one.Has(machine.Rows)), Words($"no history was kept, but {machine.Rows.Count} rows"));
            await machine.EndAsync();
            Assert.True(await RefusalAsync(machine, toGap: false, isForced: false) is null, Words("refused at the next start"));
            Count(toGap ? "to the gap" : "one kept");
        }

        private async Task<CorruptionException?> RefusalAsync(CopiedMachine machine, bool toGap, bool isForced)
        {
            Tell($"... starts{(toGap ? " to the gap" : "")}{(isForced ? " forced" : "")} with {string.Join(' ', machine.Names.Select(name => name.TrimStart('0')))}");
            try
            {
                await machine.StartAsync(toGap, isForced);
                return null;
            }
            catch (CorruptionException refused)
            {
                Tell(refused.Message);
                return refused;
            }
        }

        private void Count(string end) => ends[end] = ends.GetValueOrDefault(end) + 1;

        private void Tell(string what) => told.Add(what);

        private string Words(string end) => $"{name}: {end}\n{string.Join('\n', told)}";
    }
}
