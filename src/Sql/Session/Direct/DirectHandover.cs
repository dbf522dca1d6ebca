using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Exchanges the state of a client's session with other instances (docs/internals/direct.md). It describes the session for those that
/// run its direct statements, and resumes the session on the home's next primary. <see cref="ISqlSession"/> documents the members.
/// </summary>
internal sealed class DirectHandover(
    SqlEngine engine, SessionLogin login, SessionTransaction transaction, SessionSettings settings, EvaluationContext evaluation,
    SessionSequences sequences, SessionWork work, PendingNotices notices, Portals portals, KeptStatements statements,
    PreparedStatements preparer)
{
    /// <summary>Bytes. Each direct statement carries the profile.</summary>
    private const int LongestProfile = 4096;

    /// <summary>Bytes of <see cref="SessionState.Settings"/>. Only a long <c>application_name</c> gives more than a few thousand.</summary>
    private const int LongestSettings = 64 * 1024;

    private (int OfSettings, SessionProfile? Made) profile = (-1, null);
    private (int OfSettings, byte[] Bytes) settingsState = (-1, []);

    public SessionProfile? DirectProfile
    {
        get
        {
            if (transaction.HasBegun || evaluation.IsSeeded)
            {
                return null;
            }

            if (profile.OfSettings != settings.Version)
            {
                SessionProfile? now = MakeProfile();
                profile = (settings.Version, Equals(now, profile.Made) ? profile.Made : now);
            }

            // A temporary table may have the name of another table.
            return transaction.Catalog.Catalog.Path.Temporary is null ? profile.Made : null;
        }
    }

    private (uint User, uint Database) Login => (login.UserId, login.DatabaseOid);

    public void NoteChange(byte[] newSettings, Discards discards)
    {
        StoredSettings.Read(newSettings, settings, Login);
        if (discards.HasFlag(Discards.Sequences))
        {
            sequences.Forget();
        }

        if (discards.HasFlag(Discards.Statements))
        {
            statements.Clear();
        }
    }

    public StatementText? TextOf(string statementName)
    {
        // In another time zone its literals would be other values.
        if (statements.Find(statementName) is not { Text.Length: <= DirectText.Longest, IsFromSql: false } prepared
            || prepared.Planned.Plan?.Settings.Literals.AreThoseOf(settings.Types) == false)
        {
            return null;
        }

        PlannedStatement planned = prepared.Planned.Arguments ?? prepared.Planned;
        bool isReadAlike = prepared.ReadUnder?.AreThoseOf(settings.Types) == true;
        bool isDirect = StatementKinds.IsData(planned.Statement)
            ? planned.Plan is { IsOfMoment: false } && isReadAlike
            : prepared.Failure is null && (prepared.Block is null || isReadAlike);
        if (prepared.Told?.IsDirect != isDirect)
        {
            uint[] oids = [.. prepared.Planned.Declared.Select(type => type?.Oid ?? 0)];
            ulong shape = DirectText.ShapeOf(prepared, prepared.Definitions);
            prepared.Told = new StatementText(new DirectText(prepared.Text, oids, shape), isDirect);
        }

        return prepared.Told;
    }

    public void ReplaceStatement(string name, DirectText text, ToldTypes? told)
    {
        PrepareQuietly(name, text, told);
        if (work.PassCancelOn())
        {
            PrepareQuietly(name, text, told);
        }
    }

    public void NoteDraws(IEnumerable<(uint SequenceOid, long Value)> taken, IReadOnlyList<DrawnValue> pending) =>
        sequences.NoteDraws(taken, pending);

    public void WatchStatements(Action<string, bool> changed) => statements.Changed = changed;

    public SessionState? StateWith(int knownStatements)
    {
        if (DirectProfile is null || knownStatements != statements.Count || portals.Count > 0 || transaction.Channels.Arrival is not null
            || engine.AdvisoryLocks.AreHeldBy(login.ProcessId))
        {
            return null;
        }

        if (settingsState.OfSettings != settings.Version)
        {
            byte[] now = StoredSettings.Write(settings, Login);
            settingsState = (settings.Version, now.AsSpan().SequenceEqual(settingsState.Bytes) ? settingsState.Bytes : now);
        }

        return settingsState.Bytes.Length > LongestSettings ? null : new SessionState(settingsState.Bytes, sequences.Drawn);
    }

    public void Resume(
        SessionState state, IEnumerable<(uint SequenceOid, long Value)> taken, IEnumerable<(string Name, DirectText Text)> prepared)
    {
        StoredSettings.Read(state.Settings, settings, Login);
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

    private SessionProfile? MakeProfile()
    {
        if (!settings.GetBool("direct_statements") || transaction.Isolation == IsolationLevel.Serializable)
        {
            return null;
        }

        IEnumerable<(string Name, string Value)> travelling = settings.Stored()
            .Where(setting => SettingDef.Travels(setting.Name) && SettingDef.TryFind(setting.Name)?.Default != setting.Value);
        var made = SessionProfile.Of(login.UserId, login.DatabaseOid, login.Options.Database, travelling);
        return made.Bytes.Length <= LongestProfile ? made : null;
    }

    private static PreparedStatement Failed(string name, DirectText text, DbException failure, (DirectText, ToldTypes?)? retry = null) =>
        new(name, text.Sql, new PlannedStatement(new EmptyStatement(), [], null))
        {
            Failure = failure,
            Retry = retry,
            Told = new StatementText(text, IsDirect: false),
        };

    /// <summary>Throws nothing, because the client expects no answer.</summary>
    private void PrepareQuietly(string name, DirectText text, ToldTypes? told)
    {
        work.Begin(null, precedesStatement: true);
        try
        {
            preparer.PrepareAsTold(name, text, told);
        }
        catch (Exception error)
        {
            DbException failure = work.Told(error, text.Sql) as DbException ?? Unexpected(error);
            TryKeep(Failed(name, text, failure, (text, told)));
        }
        finally
        {
            work.IsParsing = false;
            notices.Clear();
            work.End();
        }
    }

    private DbException Unexpected(Exception error)
    {
        engine.Log.LogError(error, "internal error in session {ProcessId}", login.ProcessId);
        return new DbException(SqlStates.InternalError, "internal error", hint: "see the server log for details");
    }

    private void TryKeep(PreparedStatement failed)
    {
        try
        {
            statements.Put(failed);
        }
        catch (DbException)
        {
            // There is no memory for it, so its next use gets 26000.
        }
    }

    private void PrepareAgain(string name, DirectText text)
    {
        try
        {
            PreparedStatement again = preparer.Prepare(name, text);
            again.Definitions = text.Definitions;
            if (DirectText.ShapeOf(again, again.Definitions) != text.Shape)
            {
                throw ResultColumn.TypeChanged();
            }
        }
        catch (DbException) when (text.Definitions != 0)
        {
            statements.Put(Failed(name, text, PreparedStatements.Invalidated(name)));
        }
        catch (DbException) when (name.Length == 0)
        {
            // The unnamed statement would have failed at its next use, and usually has none.
            statements.Remove(name);
        }
    }
}
