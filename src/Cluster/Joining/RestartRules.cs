
namespace Picodata.Cluster;

/// <summary>What an instance is configured with at a restart; null: not configured, nothing to compare.</summary>
/// <param name="ReplicationFactor">What <c>--init-replication-factor</c> says: it counts for the instance that began the cluster.</param>
public sealed record ConfiguredSelf(
    string? ClusterName,
    string? InstanceName,
    string? ReplicasetName,
    string? Tier,
    string? IprotoAddress,
    string? PgprotoAddress,
    string? HttpAddress,
    IReadOnlyList<TierDefinition>? Tiers,
    int? ReplicationFactor = null);

/// <summary>
/// What may not differ between what was persisted and the configuration of a restart. Pure; the first difference is told.
/// </summary>
public static class RestartRules
{
    private const string MovedHint = "\nonly the listen address may change: advertise the old address, or start it once with --new-address if the instance has moved permanently";

    /// <summary>The refusal's text, or null when the instance may start.</summary>
    public static string? Check(ClusterModel model, InstanceRow self, ConfiguredSelf configured)
    {
        (string Name, string? Was, string? Became)[] pairs =
        [
            ("cluster_name", model.ClusterName, configured.ClusterName),
            ("instance_name", self.Name, configured.InstanceName),
            ("replicaset_name", self.ReplicasetName, configured.ReplicasetName),
            ("tier", self.Tier, configured.Tier),
            ("iproto_advertise", model.AddressOf(self), configured.IprotoAddress),
            ("pg_advertise", model.AddressOf(self, "pgproto"), configured.PgprotoAddress),
            ("http_advertise", model.AddressOf(self, "http"), configured.HttpAddress),
        ];
        foreach ((string name, string? was, string? became) in pairs)
        {
            if (was is not null && became is not null && was != became)
            {
                return Different(name, was, became) + (name.EndsWith("_advertise", StringComparison.Ordinal) ? MovedHint : "");
            }
        }

        return configured.Tiers is { } tiers ? CheckTiers(model, tiers)
            : configured.ReplicationFactor is { } factor && self.RaftId == 1 && model.Tiers.TryGetValue(self.Tier, out TierRow? tier) ? CheckFactor(model, tier, factor) : null;
    }

    /// <summary>The factor that the tier has, or the one that it began with before an administrator changed it.</summary>
    private static string? CheckFactor(ClusterModel model, TierRow tier, int configured) =>
        configured == tier.ReplicationFactor || configured == model.NumberProperty(EditRules.FirstFactorKey(tier.Name)) ? null
        : Different($"tier.{tier.Name}.replication_factor", $"{tier.ReplicationFactor}", $"{configured}") + $"\nto change it: UPDATE _pico_tier SET replication_factor = {configured}";

    private static string? CheckMinInSync(ClusterModel model, string tier, int configured) =>
        configured == model.OptionsOf(tier).MinInSync || configured == model.NumberProperty(EditRules.FirstMinInSyncKey(tier)) ? null
        : Different($"tier.{tier}.min_in_sync", $"{model.OptionsOf(tier).MinInSync}", $"{configured}") + $"\nto change it: ALTER SYSTEM SET min_in_sync = {configured} FOR TIER \"{tier}\"";

    private static string? CheckTiers(ClusterModel model, IReadOnlyList<TierDefinition> tiers)
    {
        string[] lost = [.. model.Tiers.Keys.Where(name => tiers.All(tier => tier.Name != name))];
        if (lost.Length > 0)
        {
            return $"tiers not found in configuration: {string.Join(", ", lost)}";
        }

        string[] unknown = [.. tiers.Select(tier => tier.Name).Where(name => !model.Tiers.ContainsKey(name)).Order(StringComparer.Ordinal)];
        return unknown.Length > 0
            ? $"tiers previously not seen: {string.Join(", ", unknown)}"
            : tiers.Select(tier => CheckFactor(model, model.Tiers[tier.Name], tier.ReplicationFactor) ?? CheckMinInSync(model, tier.Name, tier.Options.MinInSync)
                ?? CheckTier(model.Tiers[tier.Name], model.OptionsOf(tier.Name), tier)).FirstOrDefault(text => text is not null);
    }

    private static string? CheckTier(TierRow row, TierOptions options, TierDefinition tier)
    {
        (string Name, string Was, string Became)[] pairs =
        [
            ("bucket_count", $"{row.BucketCount}", $"{tier.BucketCount}"),
            ("can_vote", row.CanVote ? "true" : "false", tier.CanVote ? "true" : "false"),
            ("replication_mode", options.IsAsync ? "async" : "sync", tier.Options.IsAsync ? "async" : "sync"),
            ("wal_mode", options.WalMode, tier.Options.WalMode),
            ("survive", options.Survive ?? "", tier.Options.Survive ?? ""),
        ];
        return pairs.Where(pair => pair.Was != pair.Became).Select(pair => Different($"tier.{tier.Name}.{pair.Name}", pair.Was, pair.Became)).FirstOrDefault();
    }

    private static string Different(string name, string was, string became) =>
        $"instance restarted with a different `{name}`, which is not allowed, was: '{was}' became: '{became}'";
}
