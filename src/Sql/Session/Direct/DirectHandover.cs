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
/// run its direct statements, learns what these have done, and resumes the session on the home's next primary.
/// </summary>
public sealed class DirectHandover
{
    /// <summary>Bytes. Each direct statement carries the profile.</summary>
    private const int LongestProfile = 4096;

    /// <summary>Bytes of <see cref="SessionState.Settings"/>. Only a long <c>application_name</c> gives more than a few thousand.</summary>
    private const int LongestSettings = 64 * 1024;

    private readonly SessionCore core;
    private readonly SessionParts parts;
    private (int OfSettings, SessionProfile? Made) profile = (-1, null);
    private (int OfSettings, byte[] Bytes) settingsState = (-1, []);

    internal DirectHandover(SessionCore core, SessionParts parts) => (this.core, this.parts) = (core, parts);

    /// <summary>A random number that names the session between instances. No client knows it. The connection sets it.</summary>
    public long Key { get; set; }

    /// <summary>True when the session has a cursor or portal, whose name a direct round might use.</summary>
    public bool HasPortals => parts.Portals.Count > 0;

    /// <summary>
    /// What another instance needs to act for the session (<see cref="DirectSessions.Rent"/>). Null in a transaction, and when its
    /// statements cannot be direct ones. It is the same object as long as nothing changes.
    /// </summary>
    public SessionProfile? Profile
    {
        get
        {
            if (core.Transaction.HasBegun || core.Evaluation.IsSeeded)
            {
                return null;
            }

            if (profile.OfSettings != core.Settings.Version)
            {
                SessionProfile? now = MakeProfile();
                profile = (core.Settings.Version, Equals(now, profile.Made) ? profile.Made : now);
            }

            // A temporary table may have the name of another table.
            return core.Transaction.Catalog.Catalog.Path.Temporary is null ? profile.Made : null;
        }
    }

    private (uint User, uint Database) Login => (core.Login.UserId, core.Login.DatabaseOid);

    /// <summary>
    /// Opens the block that another instance has begun for the session, which must have a <see cref="Profile"/>. If its writes are lost,
    /// the block is a failed one, and its next statement says why.
    /// </summary>
    public ValueTask TakeOverAsync(BlockState block) => parts.NewTakeover().RunAsync(block);

    /// <summary>Reports each cancel that finds the session idle, because its client's statement may be running elsewhere.</summary>
    /// <param name="missed">Called on any thread, with true after <see cref="ISqlSession.Abandon"/>. It must not wait.</param>
    public void WatchCancels(Action<bool> missed) => core.Work.WatchCancels(missed);

    /// <summary>The next statement has just run for so long as a direct one, in vain. A cancel from that time applies to it.</summary>
    /// <param name="lastText">The client's last direct statement; empty when that does not matter.</param>
    public void NoteAttempt(TimeSpan length, string lastText) => core.Work.NoteAttempt(length, lastText);

    /// <summary>Tells the session of a <see cref="SessionChange"/>. Only where <see cref="StateWith"/> has given a state.</summary>
    public void NoteChange(byte[] newSettings, Discards discards)
    {
        StoredSettings.Read(newSettings, core.Settings, Login);
        if (discards.HasFlag(Discards.Sequences))
        {
            core.Sequences.Forget();
        }

        if (discards.HasFlag(Discards.Statements))
        {
            core.Statements.Clear();
        }
    }

    public bool HasStatement(string name) => core.Statements.Contains(name);

    /// <summary>Null when there is no such prepared statement, or another session could not make the same of its text.</summary>
    public StatementText? TextOf(string statementName)
    {
        // In another time zone its literals would be other values.
        if (core.Statements.Find(statementName) is not { Text.Length: <= DirectText.Longest, IsFromSql: false } prepared
            || prepared.Planned.Plan?.Settings.Literals.AreThoseOf(core.Settings.Types) == false)
        {
            return null;
        }

        PlannedStatement planned = prepared.Planned.Arguments ?? prepared.Planned;
        bool isReadAlike = prepared.ReadUnder?.AreThoseOf(core.Settings.Types) == true;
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

    /// <summary>Prepares a statement that was parsed at another instance. After a failure, Bind and Describe try again.</summary>
    /// <param name="told">The types that the statement keeps; null when they are not fixed.</param>
    public void ReplaceStatement(string name, DirectText text, ToldTypes? told)
    {
        PrepareQuietly(name, text, told);
        if (core.Work.PassCancelOn())
        {
            PrepareQuietly(name, text, told);
        }
    }

    /// <summary>Tells the session what <see cref="DirectDraws"/> has.</summary>
    /// <param name="pending">The values for its next statement.</param>
    public void NoteDraws(IEnumerable<(uint SequenceOid, long Value)> taken, IReadOnlyList<DrawnValue> pending) =>
        core.Sequences.NoteDraws(taken, pending);

    /// <summary>From here on the action gets the name of each prepared statement that comes (true) or goes (false).</summary>
    public void WatchStatements(Action<string, bool> changed) => core.Statements.Changed = changed;

    /// <summary>Null when no other session could take its place: in a transaction, and with anything that only this one can hold.</summary>
    /// <param name="knownStatements">The caller has the texts of so many of its prepared statements.</param>
    public SessionState? StateWith(int knownStatements)
    {
        if (Profile is null || knownStatements != core.Statements.Count || HasPortals
            || core.Transaction.Channels.Arrival is not null || core.Engine.AdvisoryLocks.AreHeldBy(core.Login.ProcessId))
        {
            return null;
        }

        if (settingsState.OfSettings != core.Settings.Version)
        {
            byte[] now = StoredSettings.Write(core.Settings, Login);
            settingsState = (core.Settings.Version, now.AsSpan().SequenceEqual(settingsState.Bytes) ? settingsState.Bytes : now);
        }

        return settingsState.Bytes.Length > LongestSettings ? null : new SessionState(settingsState.Bytes, core.Sequences.Drawn);
    }

    /// <summary>Takes the place of a session that has ended, as the first call. Throws when it cannot be the same.</summary>
    /// <param name="taken">The last value that direct statements have taken of each sequence since, in the order of their use.</param>
    public void Resume(
        SessionState state, IEnumerable<(uint SequenceOid, long Value)> taken, IEnumerable<(string Name, DirectText Text)> prepared)
    {
        StoredSettings.Read(state.Settings, core.Settings, Login);
        core.Sequences.Resume(state.Drawn, taken);
        core.Work.Begin(null);
        try
        {
            foreach ((string name, DirectText text) in prepared)
            {
                PrepareAgain(name, text);
            }
        }
        finally
        {
            core.Notices.Clear();
            core.Work.End();
        }
    }

    private SessionProfile? MakeProfile()
    {
        if (!core.Settings.GetBool("direct_statements") || core.Transaction.Isolation == IsolationLevel.Serializable)
        {
            return null;
        }

        IEnumerable<(string Name, string Value)> travelling = core.Settings.Stored()
            .Where(setting => SettingDef.Travels(setting.Name) && SettingDef.TryFind(setting.Name)?.Default != setting.Value);
        var made = SessionProfile.Of(core.Login.UserId, core.Login.DatabaseOid, core.Login.Options.Database, travelling);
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
        core.Work.Begin(null, precedesStatement: true);
        try
        {
            parts.Prepared.PrepareAsTold(name, text, told);
        }
        catch (Exception error)
        {
            DbException failure = core.Work.Told(error, text.Sql) as DbException ?? Unexpected(error);
            TryKeep(Failed(name, text, failure, (text, told)));
        }
        finally
        {
            core.Work.IsParsing = false;
            core.Notices.Clear();
            core.Work.End();
        }
    }

    private DbException Unexpected(Exception error)
    {
        core.Engine.Log.LogError(error, "internal error in session {ProcessId}", core.Login.ProcessId);
        return new DbException(SqlStates.InternalError, "internal error", hint: "see the server log for details");
    }

    private void TryKeep(PreparedStatement failed)
    {
        try
        {
            core.Statements.Put(failed);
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
            PreparedStatement again = parts.Prepared.Prepare(name, text);
            again.Definitions = text.Definitions;
            if (DirectText.ShapeOf(again, again.Definitions) != text.Shape)
            {
                throw ResultColumn.TypeChanged();
            }
        }
        catch (DbException) when (text.Definitions != 0)
        {
            core.Statements.Put(Failed(name, text, PreparedStatements.Invalidated(name)));
        }
        catch (DbException) when (name.Length == 0)
        {
            // The unnamed statement would have failed at its next use, and usually has none.
            core.Statements.Remove(name);
        }
        catch (DbException failure) when (failure.SqlState != SqlStates.FeatureNotSupported)
        {
            // Its table may be gone, or be found only under the SET LOCAL of a transaction. One with other columns ends the connection:
            // it may have worked with a wider integer so far, and would now fail at every use.
            core.Statements.Put(Failed(name, text, failure, (text, ToldTypes.OnlyShape)));
        }
    }
}
