using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>How a session goes on at the home's next primary (docs/internals/direct.md).</summary>
public sealed partial class SqlSession
{
    private (int OfSettings, byte[] Bytes) settingsState = (-1, []);

    /// <inheritdoc/>
    public SessionState? StateWith(int knownStatements)
    {
        if (DirectProfile is null || knownStatements != statements.Count || portals.Count > 0 || Channels.Arrival is not null || engine.AdvisoryLocks.AreHeldBy(ProcessId))
        {
            return null;
        }

        if (settingsState.OfSettings != settings.Version)
        {
            var now = new MsgPackWriter();
            now.WriteUInt64(identity.LoginId);
            now.WriteUInt64(DatabaseOid);
            settings.Write(now);
            settingsState = (settings.Version, now.WrittenSpan.SequenceEqual(settingsState.Bytes) ? settingsState.Bytes : now.ToArray());
        }

        return new SessionState(settingsState.Bytes, sequences.Drawn);
    }

    /// <inheritdoc/>
    public void Resume(SessionState state, IEnumerable<(uint SequenceOid, long Value)> taken, IEnumerable<(string Name, DirectText Text)> prepared)
    {
        var reader = new MsgPackReader(state.Settings);
        if ((reader.ReadUInt32(), reader.ReadUInt32()) != (identity.LoginId, DatabaseOid))
        {
            throw new DbException(SqlStates.AdminShutdown, "its user or its database has been replaced");
        }

        settings.Read(ref reader);
        _ = settings.TakeReports();
        sequences.Resume(state.Drawn, taken);
        work.Begin(null);
        try
        {
            foreach ((string name, DirectText text) in prepared)
            {
                PrepareAgain(name, text);
            }
        }
        finally
        {
            notices.Clear();
            work.End();
        }
    }

    private void PrepareAgain(string name, DirectText text)
    {
        try
        {
            // a key of its own: the text is in standard form, whatever the settings say of backslashes
            if (DirectStatement.ShapeOf(Prepare(name, text.Sql, text.ParameterOids!, "\u0006" + PlanKeyOf(text.Sql, text.ParameterOids!))) != text.Shape)
            {
                throw ResultColumn.TypeChanged();
            }
        }
        catch (DbException) when (name.Length == 0)
        {
            // it would have failed at its next use, and mostly has none
            statements.Remove(name);
        }
    }
}
