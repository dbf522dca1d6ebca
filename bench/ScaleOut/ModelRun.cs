using System.Diagnostics;
using System.Text.Json;
using Picodata.ClusterUnit.Scale;

namespace Picodata.Bench;

/// <summary>The loads from which the model gets a workload's costs. <see cref="WorkCosts"/> explains the last four.</summary>
/// <param name="Alone">On one instance.</param>
/// <param name="Pair">On two unrelated ones.</param>
internal sealed record ModelLoads(
    SteadyLoad Alone, SteadyLoad Pair, SteadyLoad OwnerAtOwner, SteadyLoad OwnerAtHome, SteadyLoad HomeAtHome, SteadyLoad HomeAtOwner);

/// <summary>Gives measured costs to the model of larger clusters (docs/internals/scale.md), and prints its predictions.</summary>
internal sealed class ModelRun(string root)
{
    private const int Syncs = 2000;

    private static readonly int[] Sizes = [2, 4, 16, 256];

    private readonly List<WorkCosts> works = [];
    private readonly Dictionary<(ModelledWork Work, int Replicasets, bool IsRouted), double> figures = [];
    private double drawMessages;

    /// <summary>Each load is compared with as many unrelated instances as it keeps busy.</summary>
    public void NoteCosts(ModelledWork work, ModelLoads loads)
    {
        double single = Ratios.Median(loads.Alone.Rounds.Select(round => round.Microseconds[0]));
        works.Add(new WorkCosts(
            work, single, Of(loads.OwnerAtOwner, loads.Alone), Of(loads.OwnerAtHome, loads.Pair), Of(loads.HomeAtHome, loads.Alone),
            Of(loads.HomeAtOwner, loads.Pair)));

        if (work == ModelledWork.Tenant)
        {
            drawMessages = Ratios.Median(loads.OwnerAtOwner.Rounds.Zip(loads.Alone.Rounds, (own, alone) => own.Messages - alone.Messages));
        }

        PairCosts Of(SteadyLoad load, SteadyLoad peer) => new(
            single * Ratios.Median(load.Against(peer, each => each[0])), single * Ratios.Median(load.Against(peer, each => each[1])));
    }

    /// <summary>Notes a measured figure, which is printed beside its prediction.</summary>
    public void NoteFigure(ModelledWork work, int replicasets, bool isRouted, double busiest) =>
        figures.Add((work, replicasets, isRouted), busiest);

    public void Run()
    {
        (double work, double wait) = MeasureSync();
        string costs = JsonSerializer.Serialize(new ModelCosts(work, wait, drawMessages, [.. works], Sizes));
        Console.WriteLine($"   the model takes several minutes, with these costs: {costs}");
        foreach (Prediction one in Predict(costs))
        {
            string name = $"{one.Work}{(one.Cache > 1 ? $", CACHE {one.Cache}," : "")} on {one.Replicasets}, "
                + $"clients {(one.IsRouted ? "at owners" : "at random")}";
            string check = one.Cache == 1 && figures.TryGetValue((one.Work, one.Replicasets, one.IsRouted), out double measured)
                ? $"{(int)Math.Round(100 * one.Busiest / measured) - 100:+0;-0;0}% against the measured {measured:F2}x"
                : $"a speed of {Ratios.Note($"{name}, modelled speed", 1 / one.Busiest):F1}x";
            Console.WriteLine($"   {name,-46} busiest process {one.Busiest:F3}x (the home {one.Home:F3}x): {check}");
        }
    }

    private static Prediction[] Predict(string costs)
    {
        string project = Path.Combine(Shell.FindRoot(), "tests", "Cluster");
        Shell.Run("dotnet", "build", project, "-c", "Release");
        string answer = Shell.Run(
            "env", "DOTNET_PROCESSOR_COUNT=1", Path.Combine(project, "bin", "Release", "net10.0", "Picodata.ClusterUnit"), "simulate",
            "Picodata.ClusterUnit.Scale.ScaleOutModel:RunAsync", costs, "1", "1");
        using var run = JsonDocument.Parse(answer);
        return run.RootElement.GetProperty("Result").Deserialize<Prediction[]>()!;
    }

    /// <summary>Returns the microseconds of work and of waiting for one write to a log whose space is reserved.</summary>
    private (double Work, double Wait) MeasureSync()
    {
        byte[] record = new byte[100];
        using var log = File.OpenHandle(Path.Combine(root, "synced"), FileMode.Create, FileAccess.Write);
        RandomAccess.Write(log, new byte[Syncs * record.Length], 0);
        RandomAccess.FlushToDisk(log);
        (TimeSpan before, long began) = (Environment.CpuUsage.TotalTime, Stopwatch.GetTimestamp());
        for (int i = 0; i < Syncs; i++)
        {
            RandomAccess.Write(log, record, i * record.Length);
            RandomAccess.FlushToDisk(log);
        }

        double work = (Environment.CpuUsage.TotalTime - before).TotalMicroseconds / Syncs;
        return (work, Math.Max(0, (Stopwatch.GetElapsedTime(began).TotalMicroseconds / Syncs) - work));
    }
}
