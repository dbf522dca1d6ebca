using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Plans;
using Picodata.Sql.SystemViews;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>The engine as commands see it.</summary>
public sealed partial class SqlEngine : IInstance
{
    Database IInstance.Database => Database;

    CatalogState IInstance.State => State;

    CatalogWriters IInstance.CatalogWriters => committed.Writers;

    TimeProvider IInstance.Time => Time;

    bool IInstance.IsStandby => IsStandby;

    bool IInstance.FollowsArchive => Options.FollowsArchive;

    IShards? IInstance.Shards => Options.Shards;

    IReadOnlyList<TableTier> IInstance.Tiers => Tiers;

    string IInstance.Tier => Options.Tier;

    IClusterRows? IInstance.ClusterRows => Options.ClusterRows;

    IAuditLog? IInstance.Audit => Options.Audit;

    BackupMaker? IInstance.MakeBackup => Options.MakeBackup;

    DatabaseRestorer? IInstance.RestoreDatabase => Options.RestoreDatabase;

    string? IInstance.RestorePointProblem => Options.RestorePointProblem();

    NamedTransactions IInstance.Named => Named;

    AdvisoryLocks IInstance.AdvisoryLocks => AdvisoryLocks;

    StatisticsCache IInstance.Statistics => Statistics;

    LoginGuard IInstance.Logins => Logins;

    bool IInstance.HasArchive => Options.RecoveryWindow is not null;

    IEnumerable<ISessionLogin> IInstance.Sessions => Sessions.All.Select(session => session.Login);

    bool IInstance.HasLdap => Options.Ldap is not null;

    void IInstance.CheckParameter(string name, Datum value) => Options.CheckParameter?.Invoke(name, value);

    byte[] IInstance.NewSalt()
    {
        byte[] salt = new byte[16];
        lock (this)
        {
            Random.NextBytes(salt);
        }

        return salt;
    }

    PlanNode IInstance.PlanFragment(
        CatalogSnapshot catalog, string sql, IReadOnlyList<SqlType> types,
        IReadOnlyList<SqlType[]> brought, IReadOnlyList<ExchangedRelation> exchanged) =>
        Fragments.PlanFragment(catalog, sql, types, brought, exchanged);
}
