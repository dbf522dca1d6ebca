using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// UPDATE of tables that belong to the cluster (<see cref="IClusterRows"/>). The statement runs here as any other, in a transaction that is then given up: what it would have
/// written is what the cluster is asked for. So it has to be alone in its transaction.
/// </summary>
public sealed partial class SqlSession
{
    private void CheckAlone(TableDef table, Transaction current)
    {
        if (transaction.InBlock || current.HasWrites)
        {
            throw new DbException(SqlStates.ActiveSqlTransaction, $"UPDATE of {table.Name} cannot run inside a transaction block");
        }
    }

    /// <summary>Passes on what the open statement has written. False: it has to run again.</summary>
    private async ValueTask<bool> PassOnAsync(TableDef table, IClusterRows cluster, StatementOutcome outcome)
    {
        if (outcome.Rows is { } rows)
        {
            rows.Dispose();
            throw new DbException(SqlStates.FeatureNotSupported, $"RETURNING is not supported for {table.Name}");
        }

        transaction.EndStatement();
        List<ChangedRow> changed = Changes(table);
        GiveUpTransaction();
        await transaction.WaitDurableAsync().ConfigureAwait(false); // all that was read and shown until now: behind the change it might never be confirmed
        if (changed.Count > 0 && !await cluster.ChangeAsync(table.Name, changed, work.Token).ConfigureAwait(false))
        {
            return false;
        }

        if (changed.Count > 0)
        {
            engine.Options.Audit?.Tell(new AuditEvent("change_topology", AuditSeverity.High, LoginName, $"rows of `{table.Name}` were changed")
            {
                Fields = [("name", table.Name), ("sql", work.LastQuery)],
            });
        }

        // it may have made another instance primary
        transaction.RestOnClusterOnly();
        return true;
    }

    /// <summary><c>ALTER SYSTEM SET min_in_sync</c>: decided by the cluster at once, outside of any transaction.</summary>
    private async ValueTask<string> RequireInSyncAsync(AlterSystemStatement alter)
    {
        Gate.RequireAdmin(AccessCommand.ConfigureCluster, "System");
        SystemParameter parameter = SystemParameter.Find(alter.Name);
        Datum value = parameter.Check(ConstantOf(alter) ?? parameter.DefaultValue);
        if (transaction.InBlock)
        {
            throw new DbException(SqlStates.ActiveSqlTransaction, $"ALTER SYSTEM SET {parameter.Name} cannot run inside a transaction block");
        }

        if (engine.IsStandby || engine.Options.ClusterRows is not { } cluster)
        {
            throw new DbException(SqlStates.ReadOnlySqlTransaction, $"{parameter.Name} cannot be changed in a read-only session, or without a cluster");
        }

        await cluster.RequireInSyncAsync(SystemConfiguration.TiersOf(alter, engine.Tiers), (int)value.AsInt, work.Token).ConfigureAwait(false);
        engine.Options.Audit?.Tell(new AuditEvent("change_config", AuditSeverity.High, LoginName, $"`{parameter.Name}` was changed") { Fields = [("key", parameter.Name), ("value", value.ToString())] });
        return "ALTER SYSTEM";
    }

    private List<ChangedRow> Changes(TableDef table)
    {
        using Transaction committed = engine.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        committed.BeginStatement();
        byte[][] before = Tuples(committed, table);
        committed.EndStatement();
        byte[][] after = Tuples(BeginStatement(), table);
        transaction.EndStatement();
        return before.Length == after.Length
            ? [.. before.Zip(after).Where(pair => !pair.First.AsSpan().SequenceEqual(pair.Second)).Select(pair => new ChangedRow(pair.First, pair.Second))]
            : throw new DbException(SqlStates.InsufficientPrivilege, $"rows of {table.Name} are added and removed by the cluster: they can only be updated");
    }

    private static byte[][] Tuples(Transaction transaction, TableDef table)
    {
        var tuples = new List<byte[]>();
        using IndexCursor cursor = transaction.OpenCursor(table.SpaceId, 0, KeyRange.All, descending: false);
        while (cursor.MoveNext())
        {
            tuples.Add(cursor.Current.ToArray());
        }

        return [.. tuples];
    }
}
