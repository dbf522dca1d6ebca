using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>What a client's session tells other instances, so that they can run its direct statements (docs/internals/direct.md).</summary>
public sealed partial class SqlSession
{
    /// <summary>Bytes. Each direct statement carries the profile.</summary>
    private const int LongestProfile = 4096;

    private (int OfSettings, byte[]? Bytes) profile = (-1, null);

    /// <inheritdoc/>
    public byte[]? DirectProfile
    {
        get
        {
            if (transaction.HasBegun)
            {
                return null;
            }

            if (profile.OfSettings != settings.Version)
            {
                byte[]? now = MakeProfile();
                profile = (settings.Version, now is not null && now.AsSpan().SequenceEqual(profile.Bytes) ? profile.Bytes : now);
            }

            // a temporary table may have the name of another one
            return Catalog.Catalog.Path.Temporary is null ? profile.Bytes : null;
        }
    }

    /// <inheritdoc/>
    public StatementText? TextOf(string statementName)
    {
        // in another time zone its literals would be other values
        if (statements.Find(statementName) is not { Text.Length: <= DirectText.Longest, IsFromSql: false } prepared || prepared.Planned.Plan?.Literals.AreThoseOf(settings.Types) == false)
        {
            return null;
        }

        bool isDirect = BlockCommand.Of(prepared.Planned.Statement) is not null || (prepared.Planned.Plan is { Keyed: not null } && ReferenceEquals(prepared.ReadUnder, Plans));
        return prepared.Told is { } told && told.IsDirect == isDirect ? told
            : prepared.Told = new StatementText(new DirectText(prepared.Text, [.. prepared.Planned.Declared.Select(type => type?.Oid ?? 0)], DirectStatement.ShapeOf(prepared)), isDirect);
    }

    /// <inheritdoc/>
    public LentRanges? LendRanges() => sequences.Lend(engine.Database);

    /// <inheritdoc/>
    public void NoteTaken(uint sequenceOid, int count) => sequences.NoteTaken(sequenceOid, count);

    /// <inheritdoc/>
    public void WatchStatements(HashSet<string> changed) => statements.Changed = changed;

    private byte[]? MakeProfile()
    {
        // the home would take a session for idle that sends it nothing
        if (!settings.GetBool("direct_statements") || transaction.Isolation != IsolationLevel.ReadCommitted || IdleTimeLimit > TimeSpan.Zero || !Types.Encoding.IsUtf8)
        {
            return null;
        }

        IEnumerable<(string Name, string Value)> travelling = settings.Stored()
            .Where(setting => setting.Name != "application_name" && SettingDef.TryFind(setting.Name) is var known && known?.IsReadOnly != true && known?.Default != setting.Value);
        return DirectSessions.ProfileOf(identity.LoginId, DatabaseOid, options.Database, travelling) is { Length: <= LongestProfile } bytes ? bytes : null;
    }
}
