using System.CommandLine;
using Picodata.Cluster;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// <c>picodata recover</c>: for the night in which a majority is gone. Asks everybody who can be reached, says what is left, what may be missing and what would be
/// done; does it only when the plan is confirmed by its name.
/// </summary>
internal static class RecoverCommand
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(250), WordInterval = TimeSpan.FromSeconds(10), FollowLimit = TimeSpan.FromSeconds(60);

    public static Command Create()
    {
        var command = new Command("recover", "Recover a cluster that has permanently lost a majority of its instances: show a plan, then run it with --execute");
        var plan = new Option<bool>("--plan") { Description = "Show the plan and change nothing (the default without --execute)" };
        var execute = new Option<string?>("--execute") { HelpName = "PLAN", Arity = ArgumentArity.ZeroOrOne, Description = "Run the plan with this id; without an id, ask for confirmation on the terminal" };
        var directory = new Option<string?>("--instance-dir") { HelpName = "PATH", Description = "Directory of an instance, from which the cluster's addresses and password are read" };
        var keep = new Option<bool>(RewindPlan.KeepFlag)
        {
            Description = "When recovering copies of a sharded cluster's directories, keep the commits after their last common mark; "
                + "some transactions may then be incomplete. Also accepts rows that do not fit the home's bucket maps or definitions",
        };
        command.Options.Add(plan);
        command.Options.Add(execute);
        command.Options.Add(keep);
        command.Options.Add(directory);
        var peer = new PeerOptions(command, "--service-password-file", "PICODATA_SERVICE_PASSWORD_FILE", 5) { Directory = directory };
        command.SetAction(async (parsed, cancel) =>
        {
            if (parsed.GetValue(plan) && parsed.GetResult(execute) is not null)
            {
                throw new ConfigException("--plan and --execute cannot be used together");
            }

            var wish = new Wish(parsed.GetResult(execute) is not null, parsed.GetValue(execute), parsed.GetValue(keep));
            return await RunAsync(peer.Reach(parsed), wish, cancel);
        });
        return command;
    }

    private static async Task<int> RunAsync(PeerReach reach, Wish wish, CancellationToken cancel)
    {
        List<RecoveryVoice> voices = await AskEverybodyAsync(reach, cancel);
        if (ReplicasetRecovery.Make(voices) is { } parts)
        {
            return await RecoverPartsAsync(reach, parts, wish, cancel);
        }

        RecoveryPlan found = RecoveryPlan.Make(voices);
        if (found.Chosen is not null)
        {
            WarnOfCut(voices);
        }

        var rewinding = new RecoverRewind(reach, found, cancel);
        RewindPlan rewind = await rewinding.PlanAsync(wish.KeepsPartial);
        Console.Out.Write(found.Text(DateTimeOffset.Now, rewind));
        if (found.Chosen is not { } chosen)
        {
            return 1;
        }

        var misfits = new RecoverMisfits(rewind.Obstacle is null ? [] : [chosen, .. found.Kept], found.MayLackCommits);
        if (IsOrdered(wish, chosen.Address, rewind.IdWith(found), misfits))
        {
            await rewinding.RunAsync(rewind);
            await CarryOutAsync(reach, found, chosen, misfits.Strayed, cancel);
        }

        return 0;
    }

    /// <summary>Ends the plan's text. Returns true when the operator has ordered this plan.</summary>
    private static bool IsOrdered(Wish wish, string address, string id, RecoverMisfits misfits)
    {
        Console.Out.Write(misfits.Text());
        if (!wish.Executes)
        {
            string flag = wish.KeepsPartial || !misfits.IsEmpty ? $" {RewindPlan.KeepFlag}" : "";
            Console.Out.WriteLine($"\n To do this: picodata recover --peer {address} --execute {id}{flag}");
            return false;
        }

        if (!misfits.IsEmpty && !wish.KeepsPartial)
        {
            throw new ConfigException($"nothing was done: some rows do not fit. To accept that, add {RewindPlan.KeepFlag}");
        }

        Confirm(wish.Plan, id);
        return true;
    }

    /// <summary>Whoever does not answer may be well, and this side the one that is cut off: said before anything is offered that costs rows.</summary>
    private static void WarnOfCut(List<RecoveryVoice> voices)
    {
        string[] silent = [.. voices.Where(voice => voice.Sight is null).Select(voice => voice.Address)];
        if (silent.Length > 0 && voices.Find(voice => voice.Sight is not null) is { Sight: { } here })
        {
            Console.Out.Write("\n" + CutOffAdvice.Text(here.Name, silent, []));
        }
    }

    /// <summary>Asks the given addresses, then whoever their catalogs name, until nobody new is named.</summary>
    private static async Task<List<RecoveryVoice>> AskEverybodyAsync(PeerReach reach, CancellationToken cancel)
    {
        var voices = new List<RecoveryVoice>();
        string[] next = [.. reach.Addresses];
        while (next.Length > 0)
        {
            voices.AddRange(await Task.WhenAll(next.Select(address => AskAsync(reach, address, cancel))));
            next = [.. voices.Select(voice => voice.Sight?.Model).OfType<ClusterModel>()
                .SelectMany(model => model.Instances.Values.Where(row => !row.IsExpelled).Select(row => model.AddressOf(row))).OfType<string>()
                .Distinct().Where(address => voices.All(voice => voice.Address != address))];
        }

        return [.. RecoveryVoice.OfEach(voices)];
    }

    public static async Task<RecoveryVoice> AskAsync(PeerReach reach, string address, CancellationToken cancel)
    {
        try
        {
            return new RecoveryVoice(address, RecoverySight.Decode((await reach.CallAsync(address, RecoverySight.Procedure, [0x90], cancel)).Span), null);
        }
        catch (PeerException silent)
        {
            return RecoveryVoice.Failed(address, silent);
        }
    }

    /// <summary>The cluster lives, but a replicaset has lost rows.</summary>
    private static async Task<int> RecoverPartsAsync(PeerReach reach, ReplicasetRecovery plan, Wish wish, CancellationToken cancel)
    {
        Console.Out.Write(plan.Text(DateTimeOffset.Now));
        if (plan.Chosen.IsEmpty)
        {
            return 1;
        }

        var misfits = new RecoverMisfits(plan.Holders, plan.Chosen.Contains);
        if (!IsOrdered(wish, plan.Chosen[0].Address, plan.Id, misfits))
        {
            return 0;
        }

        foreach (RecoveryVoice chosen in plan.Chosen)
        {
            bool isAnswered = await OrderAsync(reach, chosen, new RecoveryOrder(plan.Cluster, null, []) { RowsAlone = true, Strayed = misfits.Strayed }, cancel);
            Console.Out.WriteLine($" {chosen.Sight!.Name} {(isAnswered ? "continues with the rows that it has" : "was asked to continue with the rows that it has, but did not answer: check its log")}");
        }

        Console.Out.WriteLine($"\n DONE. Check the result: picodata status --peer {plan.Chosen[0].Address}");
        return 0;
    }

    private static void Confirm(string? given, string plan)
    {
        if (string.IsNullOrEmpty(given))
        {
            if (Console.IsInputRedirected)
            {
                throw new ConfigException($"nothing was done: confirm this plan with --execute {plan}");
            }

            Console.Out.Write($"\n Type {plan} to do this: ");
            given = Console.ReadLine()?.Trim();
        }

        if (given != plan)
        {
            throw new ConfigException($"nothing was done: \"{given}\" is not the current plan, which is {plan}. The plan changes when an instance starts or stops, and when it drops more commits: review the current one");
        }
    }

    private static async Task CarryOutAsync(PeerReach reach, RecoveryPlan plan, RecoveryVoice chosen, IReadOnlyList<string> strayed, CancellationToken cancel)
    {
        Console.Out.WriteLine($"\n {chosen.Sight!.Name} is starting a new cluster ...");
        string[] kept = [.. plan.ComeAlong.Select(voice => voice.Sight!.Name)];
        string[] places = [.. plan.ComeAlong.Where(voice => voice.Sight!.Place != Guid.Empty).Select(voice => RescueRules.PlaceOf(voice.Sight!.Uuid, voice.Sight.Place))];
        await OrderAsync(reach, chosen, new RecoveryOrder(plan.Cluster, null, kept) { Places = places, Strayed = strayed }, cancel);
        RecoverySight anew = await UntilItLeadsAsync(reach, plan, chosen, cancel);
        Console.Out.WriteLine($" {anew.Name} is serving in the new cluster {anew.Model.ClusterUuid:D}");
        var late = new List<string>();
        foreach (RecoveryVoice follower in plan.ComeAlong.Concat(plan.Followers))
        {
            bool keepsRows = plan.ComeAlong.Contains(follower);
            if (await FollowsAsync(reach, follower, new RecoveryOrder(plan.Cluster, chosen.Address, kept) { Places = places }, anew.Model.ClusterUuid, keepsRows, cancel) is { } reason)
            {
                late.Add(follower.Sight!.Name);
                Console.Out.WriteLine($" {follower.Sight!.Name} has not joined yet: {reason}");
            }
            else
            {
                Console.Out.WriteLine($" {follower.Sight!.Name} {(keepsRows ? "joins it and keeps its rows" : "joins it")}");
            }
        }

        if (late.Count > 0)
        {
            Console.Out.WriteLine($"\n The new cluster is waiting for {string.Join(", ", late)}: restart them as usual (`picodata run`, in their directories, with --peer {chosen.Address}), and they will join it and keep their rows.");
        }

        Console.Out.WriteLine($"\n DONE. Check the result: picodata status --peer {chosen.Address}\n If instances were lost, start new ones in their place, in empty directories, with --peer {chosen.Address}");
    }

    /// <summary>
    /// Tells an instance to follow, until it does: it may hear of the new cluster by itself before the order comes, and is not there for a moment while it begins with it. Null when it follows, else what is in the way.
    /// </summary>
    private static async Task<string?> FollowsAsync(PeerReach reach, RecoveryVoice to, RecoveryOrder order, Guid anew, bool keepsRows, CancellationToken cancel)
    {
        var watch = System.Diagnostics.Stopwatch.StartNew();
        string reason = "";
        for (bool isOrdered = false; watch.Elapsed < FollowLimit; await Task.Delay(LookInterval, cancel))
        {
            RecoveryVoice now = await AskAsync(reach, to.Address, cancel);
            reason = now.Silence ?? "it is still waiting";
            if (now.Sight?.Model.ClusterUuid == anew)
            {
                return null;
            }

            if (now.Sight is not null && !isOrdered)
            {
                try
                {
                    await reach.CallAsync(to.Address, RecoveryOrder.Procedure, order.Encode(), cancel);
                    isOrdered = true;
                }
                catch (PeerException refused)
                {
                    reason = refused.Message;
                }
            }

            if (isOrdered && !keepsRows)
            {
                // it joins as another instance, which takes as long as its rows need
                return null;
            }
        }

        return reason;
    }

    /// <summary>False when the answer is lost: the instance may begin before it has left. Whether the order was taken is to be seen.</summary>
    private static async Task<bool> OrderAsync(PeerReach reach, RecoveryVoice to, RecoveryOrder order, CancellationToken cancel)
    {
        try
        {
            await reach.CallAsync(to.Address, RecoveryOrder.Procedure, order.Encode(), cancel);
            return true;
        }
        catch (PeerException refused) when (refused.Failure != PeerFailure.Unknown)
        {
            throw new ConfigException($"{to.Sight!.Name} ({to.Address}) did not carry out the plan: {refused.Message}");
        }
        catch (PeerException)
        {
            return false;
        }
    }

    private static async Task<RecoverySight> UntilItLeadsAsync(PeerReach reach, RecoveryPlan plan, RecoveryVoice chosen, CancellationToken cancel)
    {
        var watch = System.Diagnostics.Stopwatch.StartNew();
        TimeSpan said = TimeSpan.Zero;
        while (true)
        {
            RecoveryVoice voice = await AskAsync(reach, chosen.Address, cancel);
            if (voice.Sight is { HasMajority: true } sight && sight.Model.ClusterUuid != plan.Cluster)
            {
                return sight;
            }

            if (watch.Elapsed - said > WordInterval)
            {
                said = watch.Elapsed;
                Console.Out.WriteLine($" ... not ready after {said.TotalSeconds:F0} s ({voice.Silence ?? "it is still starting"}); its log shows the progress");
            }

            await Task.Delay(LookInterval, cancel);
        }
    }

    /// <param name="Plan">The id after <c>--execute</c>; null when the terminal is to be asked.</param>
    private sealed record Wish(bool Executes, string? Plan, bool KeepsPartial);
}
