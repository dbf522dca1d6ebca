using System.Runtime.CompilerServices;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>
/// The users as this instance has them. An instance that is cut off, or has started without a majority, runs no SQL engine. People need the page most then,
/// so its database is asked directly. Thread-safe.
/// </summary>
internal sealed class PageUsers(InstanceContext here, Membership member, InstanceRows rows, SwitchedEngine engine, ClusterLogins logins)
{
    private static readonly TimeSpan RereadInterval = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();

    // weak in the database: one that was copied anew must not stay in memory
    private readonly ConditionalWeakTable<Database, IPasswordLogins> withoutEngine = [];
    private long readAt;

    /// <summary>Null while the instance has no rows, or has not received the users yet.</summary>
    public IPasswordLogins? Current => engine.Current as IPasswordLogins ?? WithoutEngine();

    private IPasswordLogins? WithoutEngine()
    {
        if (rows.Data?.Database is not { } database || (!member.IsHome && database.GlobalPosition() is null))
        {
            return null;
        }

        lock (gate)
        {
            IPasswordLogins users = withoutEngine.GetValue(database, Open);
            if (here.Time.GetElapsedTime(readAt) > RereadInterval)
            {
                readAt = here.Time.GetTimestamp();
                users.ForgetUsers();
            }

            return users;
        }
    }

    private IPasswordLogins Open(Database database)
    {
        var options = new SqlEngineOptions
        {
            InstanceUuid = database.InstanceUuid,
            ReplicasetUuid = database.ReplicasetUuid,
            ClusterUuid = member.Identity.ClusterUuid,
            Tier = member.Self.Tier,
            OwnsTopology = false,
            Audit = here.Audit,
            JudgeAtHome = logins.JudgeAsync,
            Ldap = logins.Ldap,
        };
        return SqlEngine.ForLogins(database, options, here.Time, Random.Shared, here.Loggers.CreateLogger("Sql"));
    }
}
