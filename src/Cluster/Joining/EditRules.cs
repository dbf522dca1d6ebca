using Picodata.Core;

namespace Picodata.Cluster;

/// <summary>A row as an administrator's UPDATE found it, and as it shall be. Both are tuples of the system table.</summary>
public readonly record struct RowEdit(ReadOnlyMemory<byte> Before, ReadOnlyMemory<byte> After);

/// <summary>
/// What an administrator may change in the catalog, by UPDATE or ALTER SYSTEM. Pure.
///
/// <c>_pico_replicaset</c>: <c>target_master_name</c> asks for a switchover; the governor makes it when that member is in sync. <c>weight</c> is the share of buckets, from then on the
/// user's (<c>weight_origin</c>). <c>_pico_tier</c>: <c>replication_factor</c>, for who joins from then on. <c>target_config_version</c> and <c>target_vshard_config_version</c> may
/// be raised: it has the governor look again. All else is the cluster's own word.
/// </summary>
public static class EditRules
{
    /// <summary>Members that a replicaset can have.</summary>
    private const int ReplicationFactorMax = 31;

    /// <summary>Shares are computed from weights: their sum has to be a number.</summary>
    private const int WeightMax = 1_000_000;

    /// <summary>Key of <c>_pico_property</c>: the replication factor that a tier began with, once it was changed; configurations may go on naming it.</summary>
    public static string FirstFactorKey(string tier) => $"first_replication_factor:{tier}";

    /// <summary>The same for <c>min_in_sync</c>.</summary>
    public static string FirstMinInSyncKey(string tier) => $"first_min_in_sync:{tier}";

    /// <summary>
    /// <c>ALTER SYSTEM SET min_in_sync</c>: replicasets hear of it with a new epoch of their reign. It does not go through their log, which takes no rows just when the number has to be
    /// lowered.
    /// </summary>
    public static ProposalBuilder RequireInSync(ClusterModel model, IEnumerable<string> tiers, int count)
    {
        var rows = new ProposalBuilder(model);
        foreach (TierRow tier in tiers.Select(name => model.Tiers[name]))
        {
            TierOptions was = model.OptionsOf(tier.Name);
            if (count > tier.ReplicationFactor)
            {
                throw new DbException(
                    SqlStates.InvalidParameterValue, $"invalid value for 'min_in_sync': replicasets of tier '{tier.Name}' have {tier.ReplicationFactor} members",
                    hint: "specify a tier (FOR TIER), or raise its replication_factor first");
            }

            if (model.NumberProperty(FirstMinInSyncKey(tier.Name)) is null)
            {
                rows.PutProperty(FirstMinInSyncKey(tier.Name), (long)was.MinInSync);
            }

            rows.PutOptions(tier.Name, was with { MinInSync = count });
            foreach (ReplicasetRow replicaset in model.Replicasets.Values.Where(row => row.Tier == tier.Name))
            {
                rows.RaiseEpoch(replicaset.Name);
            }
        }

        return rows;
    }

    /// <summary>The proposal, or null when a row is not any more as it was found. Throws <see cref="DbException"/> for what may not be.</summary>
    public static ProposalBuilder? Decide(ClusterModel model, string table, IEnumerable<RowEdit> edits)
    {
        var rows = new ProposalBuilder(model);
        foreach (RowEdit edit in edits)
        {
            if (!model.Image.Table(table).Any(row => row.Tuple.Span.SequenceEqual(edit.Before.Span)))
            {
                return null;
            }

            if (table == CatalogTables.Replicaset)
            {
                Edit(rows, model, RowCodec.DecodeReplicaset(edit.Before.Span), RowCodec.DecodeReplicaset(edit.After.Span));
            }
            else if (table == CatalogTables.Tier)
            {
                Edit(rows, model, RowCodec.DecodeTier(edit.Before.Span), RowCodec.DecodeTier(edit.After.Span));
            }
            else
            {
                throw new DbException(SqlStates.InsufficientPrivilege, $"Write access to table '{table}' is denied for all users");
            }
        }

        return rows;
    }

    private static void Edit(ProposalBuilder rows, ClusterModel model, ReplicasetRow was, ReplicasetRow wanted)
    {
        ReplicasetRow allowed = was with
        {
            TargetMaster = wanted.TargetMaster,
            Weight = wanted.Weight,
            IsWeightByUser = wanted.IsWeightByUser,
            TargetConfigVersion = Math.Max(was.TargetConfigVersion, wanted.TargetConfigVersion),
        };
        if (allowed != wanted)
        {
            throw Denied(CatalogTables.Replicaset, "target_master_name, weight, weight_origin");
        }

        if (was.TargetMaster != wanted.TargetMaster && !model.MembersOf(was.Name).Any(row => row.Name == wanted.TargetMaster))
        {
            throw new DbException(
                SqlStates.InvalidParameterValue, $"instance '{wanted.TargetMaster}' is not a member of replicaset '{was.Name}'",
                hint: $"its members are {string.Join(", ", model.MembersOf(was.Name).Select(row => row.Name))}");
        }

        if (wanted.Weight is not (>= 0 and <= WeightMax))
        {
            throw new DbException(SqlStates.InvalidParameterValue, $"invalid value for 'weight': value must be between 0 and {WeightMax}");
        }

        rows.Put(allowed with { IsWeightByUser = wanted.IsWeightByUser || was.Weight != wanted.Weight, TargetConfigVersion = was.TargetConfigVersion + 1 });
        if (was.Weight != wanted.Weight && model.Tiers.TryGetValue(was.Tier, out TierRow? tier))
        {
            rows.Put(tier with { TargetShardingVersion = tier.TargetShardingVersion + 1 });
        }
    }

    private static void Edit(ProposalBuilder rows, ClusterModel model, TierRow was, TierRow wanted)
    {
        TierRow allowed = was with
        {
            ReplicationFactor = wanted.ReplicationFactor,
            TargetShardingVersion = Math.Max(was.TargetShardingVersion, wanted.TargetShardingVersion),
        };
        if (allowed != wanted)
        {
            throw Denied(CatalogTables.Tier, "replication_factor");
        }

        if (wanted.ReplicationFactor is < 1 or > ReplicationFactorMax)
        {
            throw new DbException(SqlStates.InvalidParameterValue, $"invalid value for 'replication_factor': value must be between 1 and {ReplicationFactorMax}");
        }

        int minInSync = model.OptionsOf(was.Name).MinInSync;
        if (wanted.ReplicationFactor < Math.Min(was.ReplicationFactor, minInSync))
        {
            throw new DbException(
                SqlStates.InvalidParameterValue,
                $"invalid value for 'replication_factor': tier '{was.Name}' needs {minInSync} members in sync for a write",
                hint: $"run ALTER SYSTEM SET min_in_sync = {wanted.ReplicationFactor} FOR TIER \"{was.Name}\" first");
        }

        if (was.ReplicationFactor != wanted.ReplicationFactor && model.NumberProperty(FirstFactorKey(was.Name)) is null)
        {
            rows.PutProperty(FirstFactorKey(was.Name), (long)was.ReplicationFactor);
        }

        // who belongs where follows from it: a join that is decided at the same moment is decided anew
        rows.ChangeTopology().Put(allowed);
    }

    private static DbException Denied(string table, string columns) =>
        new(SqlStates.InsufficientPrivilege, $"only some columns of table '{table}' can be changed by hand: {columns}", hint: "the other columns are maintained by the cluster");
}
