using System.Collections.Concurrent;
using Picodata.Replication;
using Xunit;

namespace Picodata.ClusterUnit.Simulation;

/// <summary>Planted bugs are found by broken promises: where one is not, the simulation is blind, or nothing can break.</summary>
[Collection(nameof(PlantsBugs))]
public sealed class PlantedBugSearch : IDisposable
{
    /// <summary>Those that nearly every seed finds, for every day.</summary>
    private static readonly PlantedBug[] Evident =
    [
        PlantedBug.AcknowledgesBeforeSync, PlantedBug.CountsLaterWritesAsSynced, PlantedBug.ForgetsItsOwnSync, PlantedBug.WaitsForOneReplica, PlantedBug.AcknowledgesAlone,
        PlantedBug.AcknowledgesWhenDeposed, PlantedBug.RemovesWithoutCatalog, PlantedBug.AnswersWithoutPromise, PlantedBug.ForgetsPromise, PlantedBug.PromisesBeforeSync, PlantedBug.SkipsDivergence,
        PlantedBug.ShowsUncommitted, PlantedBug.SyncsBeforeItWrites, PlantedBug.DoesNotSyncACopy, PlantedBug.ServesWithoutLease, PlantedBug.AnswersAsReplica, PlantedBug.PromotesWhoIsNotInSync,
        PlantedBug.ElectsByHeartbeats, PlantedBug.KeepsTheTerm, PlantedBug.KeepsTheSilentInSync, PlantedBug.CallsEverybodyInSync, PlantedBug.JoinsAnewWithEveryTry,
    ];

    public void Dispose() => Plant(PlantedBug.None);

    [Fact]
    public void Evident_planted_bugs_are_found() => Find(Evident, 100, isTold: false);

    /// <summary>All that are named, or those in <c>PICODATA_PLANTED</c>, each by <c>PICODATA_SEEDS</c> seeds at most. Prints the promises that they break.</summary>
    [Fact]
    [Trait("speed", "long")]
    [Trait("slice", "never")]
    public void Every_planted_bug_is_found()
    {
        string? only = Environment.GetEnvironmentVariable("PICODATA_PLANTED");
        Find(Enum.GetValues<PlantedBug>().Where(bug => bug != PlantedBug.None && (only is null || only.Split(',').Contains(bug.ToString()))), SimulationTests.Number("PICODATA_SEEDS", 5000), isTold: true);
    }

    private static void Find(IEnumerable<PlantedBug> bugs, int seeds, bool isTold)
    {
        var missed = new List<PlantedBug>();
        foreach (PlantedBug planted in bugs)
        {
            string? found = Search(planted, seeds);
            if (isTold)
            {
                Console.WriteLine($"{planted}: {found ?? "not found"}");
            }

            if (found is null)
            {
                missed.Add(planted);
            }
        }

        Assert.True(missed.Count == 0, $"not found by {seeds} seeds: {string.Join(", ", missed)}");
    }

    /// <summary>The message of a broken promise, or null. That the healed cluster does not come to rest counts when it does so, under the same seed, without the bug.</summary>
    private static string? Search(PlantedBug planted, int seeds)
    {
        Plant(planted);
        var found = new ConcurrentQueue<(int Seed, BrokenPromiseException Broken)>();
        Parallel.For(1, seeds + 1, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, (seed, state) =>
        {
            try
            {
                new ClusterSimulation(seed, planted).Run(SimulationTests.Trouble);
            }
            catch (BrokenPromiseException broken)
            {
                found.Enqueue((seed, broken));
                state.Stop();
            }
        });
        Plant(PlantedBug.None);
        if (found.IsEmpty)
        {
            return null;
        }

        (int culprit, BrokenPromiseException promise) = found.MaxBy(one => one.Broken.IsSafety);
        if (!promise.IsSafety)
        {
            new ClusterSimulation(culprit).Run(SimulationTests.Trouble);
        }

        return promise.Message;
    }

    /// <summary>Those that are switches of the product; the others are doubles and switches of the model.</summary>
    private static void Plant(PlantedBug planted)
    {
        PlantedBugs.ForgetsOwnSync = planted == PlantedBug.ForgetsItsOwnSync;
        PlantedBugs.WaitsForOneReplica = planted == PlantedBug.WaitsForOneReplica;
        PlantedBugs.RemovesWithoutCatalog = planted == PlantedBug.RemovesWithoutCatalog;
        PlantedBugs.AddsTooEarly = planted == PlantedBug.AddsTooEarly;
        PlantedBugs.SkipsDivergence = planted == PlantedBug.SkipsDivergence;
    }
}
