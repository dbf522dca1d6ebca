using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Runs DISCARD, and the commands that DISCARD ALL stands for.</summary>
/// <param name="carried">Null in a client's own session.</param>
internal sealed class DiscardCommands(
    SqlEngine engine, SessionLogin login, SessionTransaction transaction, SessionSettings settings, SessionSequences sequences,
    Portals portals, KeptStatements statements, DdlRunner ddl, ChannelCommands channels, CarriedSession? carried)
{
    public ValueTask<string> RunAsync(DiscardStatement discard) =>
        discard.Target is DiscardTarget.All or DiscardTarget.Temp && transaction.Catalog.Catalog.Path.Temporary is not null
            ? DiscardTemporaryAsync(discard)
            : new ValueTask<string>(Discard(discard));

    public string CloseAll()
    {
        carried?.Require();
        portals.CloseAll(true);
        return "CLOSE CURSOR ALL";
    }

    public string DeallocateAll()
    {
        carried?.Discard(Discards.Statements);
        statements.Clear();
        return "DEALLOCATE ALL";
    }

    public string ResetAll()
    {
        carried?.Require();
        settings.ResetAll();
        return "RESET";
    }

    public string UnlistenAll()
    {
        carried?.Require();
        return channels.Run(new UnlistenStatement(null));
    }

    private void ForgetSequences()
    {
        carried?.Discard(Discards.Sequences);
        sequences.Forget();
    }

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
        carried?.Require();
        switch (discard.Target)
        {
            case DiscardTarget.All:
                if (transaction.IsInAnyBlock)
                {
                    throw new DbException(SqlStates.ActiveSqlTransaction, "DISCARD ALL cannot run inside a transaction block");
                }

                CloseAll();
                DeallocateAll();
                settings.Set(SessionIdentity.Authorization, null, false);
                ResetAll();
                ForgetSequences();
                engine.AdvisoryLocks.ReleaseSession(login.ProcessId);
                UnlistenAll();
                return "DISCARD ALL";
            case DiscardTarget.Plans:
                return "DISCARD PLANS";
            case DiscardTarget.Sequences:
                ForgetSequences();
                return "DISCARD SEQUENCES";
            default:
                return "DISCARD TEMP";
        }
    }
}
