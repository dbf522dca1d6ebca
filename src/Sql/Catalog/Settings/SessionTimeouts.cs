namespace Picodata.Sql;

/// <summary>The time limits among a session's settings. They are parsed again only after a change. Zero means no limit.</summary>
internal sealed class SessionTimeouts(SessionSettings settings)
{
    private readonly SettingWatch ofStatement = settings.Watch("statement_timeout");
    private readonly SettingWatch ofIdle = settings.Watch("idle_session_timeout", "idle_in_transaction_session_timeout");
    private (TimeSpan Outside, TimeSpan InBlock) idle;

    public TimeSpan Statement
    {
        get
        {
            if (!ofStatement.IsCurrent)
            {
                (field, ofStatement.IsCurrent) = (settings.GetTime("statement_timeout"), true);
            }

            return field;
        }
    }

    public TimeSpan Lock => settings.GetTime("lock_timeout");

    public TimeSpan Idle(bool inBlock)
    {
        if (!ofIdle.IsCurrent)
        {
            idle = (settings.GetTime("idle_session_timeout"), settings.GetTime("idle_in_transaction_session_timeout"));
            ofIdle.IsCurrent = true;
        }

        return inBlock ? idle.InBlock : idle.Outside;
    }
}
