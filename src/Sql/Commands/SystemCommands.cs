using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>The commands that administer the instance: ALTER SYSTEM, CHECKPOINT, VACUUM and ANALYZE.</summary>
internal sealed class SystemCommands(
    IInstance instance, ISessionLogin login, ICommandTransaction transaction, IStatementRights rights, IStatementRunner runner,
    DdlRunner ddl)
{
    public ValueTask<string> AlterAsync(AlterSystemStatement alter) => SystemParameter.TryFind(alter.Name) is { IsOfCluster: true }
        ? RequireInSyncAsync(alter)
        : ddl.RunAsync(alter, context => AlterSystem(context, alter));

    public async ValueTask<string> CheckpointAsync()
    {
        rights.Gate.RequireAdmin(AccessCommand.Checkpoint, "Checkpoint");
        await instance.Database.CheckpointAsync(runner.Token).ConfigureAwait(false);
        return "CHECKPOINT";
    }

    public async ValueTask<string> VacuumAsync(VacuumStatement vacuum)
    {
        if (vacuum.IsVacuum && transaction.IsInAnyBlock)
        {
            throw new DbException(SqlStates.ActiveSqlTransaction, "VACUUM cannot run inside a transaction block");
        }

        foreach (ObjectName? table in vacuum.Tables.DefaultIfEmpty())
        {
            CatalogSnapshot catalog = transaction.Catalog.Catalog;
            Relation? named = table is null ? null : catalog.GetRelation(table.Schema, table.Name, table.Position);
            TableDef[] tables = named is null ? [.. catalog.AllRelations.OfType<TableDef>()]
                : named is TableDef own ? [.. catalog.Reached(own).Holders.Append(own).DistinctBy(holder => holder.Oid)]
                : [];
            foreach (TableDef sampled in tables)
            {
                await (instance.Shards?.SampleAsync(sampled.SpaceId, runner.Token) ?? Task.CompletedTask).ConfigureAwait(false);
            }

            instance.Statistics.Discard([.. tables.Select(sampled => sampled.Oid)]);
        }

        return vacuum.IsVacuum ? "VACUUM" : "ANALYZE";
    }

    private string AlterSystem(DdlContext context, AlterSystemStatement alter)
    {
        context.Gate.RequireAdmin(AccessCommand.ConfigureCluster, "System");
        Datum? value = ConstantOf(alter);
        if (value is { } given)
        {
            instance.CheckParameter(alter.Name.ToLowerInvariant(), given);
            SystemParameter.RequireKnown(context.Transaction, alter.Name);
        }

        SystemConfiguration.Execute(context.Transaction, alter, value, context.Tiers);
        transaction.HasChangedParameters = true;
        if (!alter.IsReset && SystemParameter.Find(alter.Name) is { WithoutEffect: { } reason } idle)
        {
            context.Notice(SqlStates.SuccessfulCompletion, $"parameter '{idle.Name}' has no effect here: {reason}");
        }

        context.Audit("change_config", AuditSeverity.High, $"`{alter.Name}` was changed", ("key", alter.Name),
            ("value", value?.ToString() ?? "default"));
        return "ALTER SYSTEM";
    }

    /// <summary><c>ALTER SYSTEM SET min_in_sync</c>: decided by the cluster at once, outside of any transaction.</summary>
    private async ValueTask<string> RequireInSyncAsync(AlterSystemStatement alter)
    {
        rights.Gate.RequireAdmin(AccessCommand.ConfigureCluster, "System");
        SystemParameter parameter = SystemParameter.Find(alter.Name);
        Datum value = parameter.Check(ConstantOf(alter) ?? parameter.DefaultValue);
        if (transaction.InBlock)
        {
            throw new DbException(
                SqlStates.ActiveSqlTransaction, $"ALTER SYSTEM SET {parameter.Name} cannot run inside a transaction block");
        }

        if (instance.IsStandby || instance.ClusterRows is not { } cluster)
        {
            throw new DbException(
                SqlStates.ReadOnlySqlTransaction, $"{parameter.Name} cannot be changed in a read-only session, or without a cluster");
        }

        await cluster.RequireInSyncAsync(
            SystemConfiguration.TiersOf(alter, instance.Tiers), (int)value.AsInt, runner.Token).ConfigureAwait(false);
        instance.Audit?.Tell(
            new AuditEvent("change_config", AuditSeverity.High, login.Name,
                $"`{parameter.Name}` was changed")
            { Fields = [("key", parameter.Name), ("value", value.ToString())] });
        return "ALTER SYSTEM";
    }

    private static Datum? ConstantOf(AlterSystemStatement alter) => alter.Value switch
    {
        null => null,
        LiteralExpr literal => literal.Value,
        ColumnExpr word => Datum.Text(word.Parts[^1]),
        _ => throw new DbException(
            SqlStates.InvalidParameterValue, "the value of ALTER SYSTEM must be a constant", position: alter.Value.Position),
    };
}
