using Picodata.Backup;
using Picodata.Core;
using Picodata.Sharding;

namespace Picodata.Server;

/// <summary>What the operator has said to <c>picodata settle</c>.</summary>
/// <param name="GivesUp">Buckets that cannot be filled go on empty.</param>
/// <param name="AcceptsLess">A damaged archive is used as far as it can be read.</param>
internal sealed record SettleWish(string Replicaset, IReadOnlyList<Guid> Rollbacks, bool GivesUp, bool AcceptsLess, bool Executes);

/// <summary>One run of <c>picodata settle</c>: shows the plan, and carries it out when it is told to.</summary>
/// <param name="open">Reads the replicaset from backup and archive; null when no backup was named.</param>
internal sealed class SettleRun(
    SettleWish wish, SettleCalls calls, Func<SettleState, LostPart>? open, TextWriter output, RecoveryProgress progress)
{
    private readonly string name = wish.Replicaset;

    /// <summary>The cluster may have been changed.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Gives the exit code.</summary>
    public async Task<int> RunAsync()
    {
        // a replicaset that cannot be settled is refused before all of the backup is read
        SettleState state = await calls.AskAsync(SettleStep.Plan, new SettlementOrder(name, [], wish.Rollbacks));
        using LostPart? part = open?.Invoke(state);
        using FillPlan? plan = part is null ? null : new FillPlan(part, name, state.Uuid);
        Guid[] archived = part is null ? [] : [.. state.Waiting.Where(part.Decided.Contains).Union(part.Unforgotten)];
        var order = new SettlementOrder(name, archived, wish.Rollbacks);
        state = part is null ? state : await calls.AskAsync(SettleStep.Plan, order);
        List<FillShare> shares = Divide(plan, state);
        Show(state, part, shares);
        bool isDamaged = part is { Remarks.Count: > 0 };
        if (!wish.Executes)
        {
            output.WriteLine($"\n Nothing was changed. {WhatIsMissing(state, isDamaged) ?? "To do this, add --execute"}.");
            return isDamaged || !shares.TrueForAll(IsOpened) ? RestoreReport.Incomplete : 0;
        }

        if (WhatIsMissing(state, isDamaged) is { } missing)
        {
            throw new ConfigException($"nothing was done. {missing}");
        }

        HasBegun = true;
        state = await calls.AskAsync(SettleStep.Begin, order);
        Section("ENDED TRANSACTIONS", state.Transactions);
        part?.Commit(state.Committed.ToHashSet().Contains);
        bool isSettled = await FillAsync(plan, Divide(plan, state), order);
        return isSettled && !isDamaged ? 0 : RestoreReport.Incomplete;
    }

    private static List<FillShare> Divide(FillPlan? plan, SettleState state) =>
        plan?.Divide(state.Tables)
            ?? [.. state.Tables.Select(table => new FillShare(table, [.. table.Buckets], 0, false, "no backup was given"))];

    private static string Title(FillShare share) => $"{share.Table.Name}: {share.Buckets.Count} of {share.Table.BucketCount} buckets";

    private static string Caveats(FillShare share) =>
        share.Unfit == 0 ? "" : $"; {share.Unfit} more are LEFT OUT: they violate a NOT NULL or a unique key that was added later";

    /// <param name="outside">Those of its rows that the cluster has found outside of a partition's bounds.</param>
    private static string Filled(FillShare share, long outside) => $"{share.Rows - outside} rows{Caveats(share)}"
        + (outside == 0 ? "" : $"; {outside} more are LEFT OUT: they lie outside of the partition's later bounds");

    private bool IsOpened(FillShare share) => share.Obstacle is null || wish.GivesUp;

    private string? WhatIsMissing(SettleState state, bool isDamaged) =>
        open is null && !wish.GivesUp && state.Tables.Count > 0
            ? "Specify the backups with --path and the archive with --archive, or give up the rows with --give-up; then add --execute"
            : isDamaged && !wish.AcceptsLess ? "Supply the missing archive files, or add --incomplete; then add --execute"
            : null;

    private void Show(SettleState state, LostPart? part, List<FillShare> shares)
    {
        Section($"REPLICASET {name}", state.Standing);
        if (part is not null)
        {
            string reach = $"backup {part.Point.Manifest.Name} {(part.HasLog ? "and the archive reach" : "alone reaches")}";
            string time = RecoveryTarget.Format(part.Time);
            Section("SOURCE",
            [
                $"{reach} {time}: later commits of {name} are lost",
                .. part.HasLog ? [] : new[] { "if the cluster has an archive, name it with --archive: it has these commits" },
                .. part.Point.Remarks.Select(remark => $"warning: {remark}"),
                .. part.Remarks.Select(remark => $"LEFT OUT: {remark}"),
            ]);
        }

        Section("TRANSACTIONS", state.Transactions);
        Section("TABLES", shares.ConvertAll(share => Describe(share, part?.Point.Time)));
    }

    private string Describe(FillShare share, DateTimeOffset? earlier) => share switch
    {
        { Obstacle: { } obstacle } => $"{Title(share)} {(wish.GivesUp ? "are GIVEN UP" : "stay CLOSED")}: {obstacle}",
        { IsEarlier: true } when earlier is { } time =>
            $"{Title(share)} are filled with {share.Rows} rows that other replicasets had at {RecoveryTarget.Format(time)}{Caveats(share)}",
        _ => $"{Title(share)} are filled with {share.Rows} rows{Caveats(share)}",
    };

    /// <summary>False when buckets stay closed. A table that the cluster refuses does not hold up the others.</summary>
    private async Task<bool> FillAsync(FillPlan? plan, List<FillShare> shares, SettlementOrder order)
    {
        List<string> closed =
            [.. shares.Where(share => !IsOpened(share)).Select(share => $"{Title(share)}: {share.Obstacle}; see --give-up")];
        List<string> opened = [];
        foreach (FillShare share in shares.Where(IsOpened))
        {
            try
            {
                long outside = await FillAsync(share, share.Obstacle is null ? plan!.RowsOf(share) : []);
                opened.Add($"{Title(share)}, {(share.Obstacle is null ? Filled(share, outside) : "given up")}");
            }
            catch (PeerException refused) when (refused.Failure == PeerFailure.Refused)
            {
                closed.Add($"{share.Table.Name}: {refused.Message}");
            }
        }

        Section("OPENED", opened);
        if (closed.Count > 0)
        {
            Section("STILL CLOSED", closed);
            output.WriteLine($"\n {name} is not settled yet. Run the command again to retry these tables.");
            return false;
        }

        await calls.AskAsync(SettleStep.Finish, order);
        string next = opened.Count == 0 ? "No buckets needed to be filled" : "Run BACKUP now";
        output.WriteLine($"\n DONE: {name} is settled. {next}.");
        return true;
    }

    private async Task<long> FillAsync(FillShare share, Dictionary<int, List<byte[]>> rows)
    {
        (int done, long outside) = (0, 0);
        foreach (BucketBatch batch in BucketBatches.Of(share.Buckets, rows))
        {
            outside += await calls.FillAsync(share.Table.SpaceId, batch);
            done += batch.Buckets.Count;
            progress.Report($"filling {share.Table.Name}", done * 100 / share.Buckets.Count, 100);
        }

        return outside;
    }

    private void Section(string heading, IReadOnlyList<string> lines)
    {
        progress.Dispose();
        output.Write($"\n {heading}\n{string.Concat(lines.DefaultIfEmpty("none").Select(line => $" {line}\n"))}");
    }
}
