using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>Errors that several commands raise when they cannot run in the session's state.</summary>
internal static class Refusals
{
    /// <summary>The hint for a session that can only read.</summary>
    public const string StandbyHint = "connect without forward = off: the session then runs where the rows are";

    public static DbException Unsupported(string what, string? hint) =>
        new(SqlStates.FeatureNotSupported, $"{what} is not supported", hint: hint);

    public static void CheckNoParameters(Statement statement)
    {
        if (statement.ParameterCount > 0)
        {
            throw new DbException(SqlStates.UndefinedParameter, "there is no parameter $1");
        }
    }

    public static void RequireBlock(this ICommandTransaction transaction, string command)
    {
        if (!transaction.InBlock)
        {
            throw new DbException(SqlStates.NoActiveSqlTransaction, $"{command} can only be used in transaction blocks");
        }
    }

    public static void RequireAlone(this ICommandTransaction transaction, string what)
    {
        if (transaction.IsInAnyBlock)
        {
            throw new DbException(SqlStates.ActiveSqlTransaction, $"{what} cannot run inside a transaction block");
        }
    }

    public static void RequirePrimary(this IInstance instance, string command)
    {
        if (instance.IsStandby)
        {
            throw new DbException(
                SqlStates.ReadOnlySqlTransaction, $"cannot execute {command} {instance.ReadOnlyPlace()}", hint: instance.ReadOnlyHint());
        }
    }

    /// <summary>For messages: where a session runs that can only read.</summary>
    public static string ReadOnlyPlace(this IInstance instance) =>
        instance.FollowsArchive ? "on a standby cluster" : "with \"forward = off\" on this instance";

    public static string ReadOnlyHint(this IInstance instance) =>
        instance.FollowsArchive ? "connect to the source of this standby cluster, or run `picodata standby promote`" : StandbyHint;
}
