using Picodata.Core;
using Picodata.Sql.Plans;
using Picodata.Sql.SystemViews;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>What commands use of the instance that they run on.</summary>
internal interface IInstance
{
    Database Database { get; }

    /// <summary>The newest committed catalog.</summary>
    CatalogState State { get; }

    CatalogWriters CatalogWriters { get; }

    TimeProvider Time { get; }

    /// <summary>True where sessions can only read.</summary>
    bool IsStandby { get; }

    /// <summary>True if that is because the whole cluster is a standby.</summary>
    bool FollowsArchive { get; }

    /// <summary>Null where all rows are on this instance.</summary>
    IShards? Shards { get; }

    IReadOnlyList<TableTier> Tiers { get; }

    /// <summary>The name of this instance's tier.</summary>
    string Tier { get; }

    /// <summary>Null without a cluster.</summary>
    IClusterRows? ClusterRows { get; }

    /// <summary>Null without an audit log.</summary>
    IAuditLog? Audit { get; }

    /// <summary>Null where no backups can be made.</summary>
    BackupMaker? MakeBackup { get; }

    /// <summary>Null where no backups can be read.</summary>
    DatabaseRestorer? RestoreDatabase { get; }

    /// <summary>True when the log is archived.</summary>
    bool HasArchive { get; }

    /// <summary>Since when and why a sharded cluster has no restorable points in time; null while it has them.</summary>
    string? RestorePointProblem { get; }

    NamedTransactions Named { get; }

    AdvisoryLocks AdvisoryLocks { get; }

    StatisticsCache Statistics { get; }

    LoginGuard Logins { get; }

    /// <summary>The sessions of all clients.</summary>
    IEnumerable<ISessionLogin> Sessions { get; }

    /// <summary>The value of a parameter of ALTER SYSTEM.</summary>
    Datum Parameter(string name);

    /// <summary>Refuses a value of ALTER SYSTEM that the server cannot use. The name is in lower case.</summary>
    void CheckParameter(string name, Datum value);

    /// <summary>Random bytes for a new password.</summary>
    byte[] NewSalt();

    /// <summary>An LDAP server is configured.</summary>
    bool HasLdap { get; }

    /// <summary>The plan of a fragment for this instance's rows.</summary>
    PlanNode PlanFragment(
        CatalogSnapshot catalog, string sql, IReadOnlyList<SqlType> types,
        IReadOnlyList<SqlType[]> brought, IReadOnlyList<ExchangedRelation> exchanged);
}
