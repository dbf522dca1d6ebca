namespace Picodata.Sql;

/// <summary>The time limits among a session's settings. They are parsed again only after a change. Zero means no limit.</summary>
internal sealed class SessionTimeouts(SessionSettings settings)
{
    private (int OfSettings, TimeSpan Limit) statement = (-1, default);
    private (int OfSettings, TimeSpan Outside, TimeSpan InBlock) idle = (-1, default, default);

    public TimeSpan Statement
    {
        get
        {
            if (statement.OfSettings != settings.Version)
            {
                statement = (settings.Version, settings.GetTime("statement_timeout"));
            }

            return statement.Limit;
        }
    }

    public TimeSpan Lock => settings.GetTime("lock_timeout");

    public TimeSpan Idle(bool inBlock)
    {
        if (idle.OfSettings != settings.Version)
        {
            idle = (settings.Version, settings.GetTime("idle_session_timeout"), settings.GetTime("idle_in_transaction_session_timeout"));
        }

        return inBlock ? idle.InBlock : idle.Outside;
    }
}
