using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Runs DISCARD, which resets parts of a session.</summary>
internal sealed class DiscardCommand(
    SqlEngine engine, SessionLogin login, SessionTransaction transaction, SessionSettings settings, SessionSequences sequences,
    Portals portals, KeptStatements statements, DdlRunner ddl, ChannelCommands channels)
{
    public ValueTask<string> RunAsync(DiscardStatement discard) =>
        discard.Target is DiscardTarget.All or DiscardTarget.Temp && transaction.Catalog.Catalog.Path.Temporary is not null
            ? DiscardTemporaryAsync(discard)
            : new ValueTask<string>(Discard(discard));

    private async ValueTask<string> DiscardTemporaryAsync(DiscardStatement discard)
    {
        string tag = Discard(discard);
        return await ddl.RunAsync(discard, tag, context =>
        {
            context.Gate.RequireNothing();
            SchemaDdl.Delete(context, context.Catalog.Path.Temporary!);
        }).ConfigureAwait(false);
    }

    private string Discard(DiscardStatement discard)
    {
        switch (discard.Target)
        {
            case DiscardTarget.All:
                if (transaction.IsInAnyBlock)
                {
                    throw new DbException(SqlStates.ActiveSqlTransaction, "DISCARD ALL cannot run inside a transaction block");
                }

                portals.CloseAll(true);
                statements.Clear();
                settings.Set(SessionIdentity.Authorization, null, false);
                settings.ResetAll();
                sequences.Forget();
                engine.AdvisoryLocks.ReleaseSession(login.ProcessId);
                channels.Run(new UnlistenStatement(null));
                return "DISCARD ALL";
            case DiscardTarget.Plans:
                return "DISCARD PLANS";
            case DiscardTarget.Sequences:
                sequences.Forget();
                return "DISCARD SEQUENCES";
            default:
                return "DISCARD TEMP";
        }
    }
}
