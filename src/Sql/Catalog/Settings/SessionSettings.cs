using Picodata.Core;
using Picodata.Sql.Types;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// The settings of one session, with the transaction's hold on them:
/// T1 SET inside a transaction is taken back when the transaction (or the savepoint before it) is rolled back;
/// T2 SET LOCAL is taken back when the transaction ends, however it ends;
/// T3 clients are told the new value of a reported setting whenever it changes, by either way.
/// Names with a dot are the user's own and hold any text.
/// </summary>
internal sealed class SessionSettings
{
    private readonly Dictionary<string, string> values = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, string> sessionDefaults = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<Change> changes = [];
    private readonly List<SettingWatch> watches = [];

    /// <summary>The reported settings that were touched, with the values that the client knows.</summary>
    private readonly Dictionary<string, string> toReport = new(StringComparer.OrdinalIgnoreCase);

    private SettingsMemory? memory;

    /// <summary>Settings that text forms of values depend on, kept up to date.</summary>
    public TypeContext Types { get; } = new();

    /// <summary>Reads and shows <c>role</c> and <c>session_authorization</c>; null where there is no session around the settings.</summary>
    public SessionIdentity? Identity { get; set; }

    /// <summary><c>pico_query_metadata</c>, kept up to date so that Parse needs no look-up.</summary>
    public bool SendsMetadata { get; private set; }

    /// <summary><c>pico_stmt_invalidation</c>, kept in the same way.</summary>
    public bool InvalidatesStatements { get; private set; }

    /// <summary>Called before a change takes lasting effect, or needs the session's start-up values.</summary>
    public Action? BeforeSessionChange { get; set; }

    /// <summary>True while a reported setting has another value than the client knows.</summary>
    public bool HasReports => toReport.Count > 0 && Changed.Any();

    private IEnumerable<string> Changed => toReport.Where(known => Show(known.Key) != known.Value).Select(known => known.Key);

    /// <summary>Position to come back to with <see cref="RollbackTo"/>.</summary>
    public int Mark => changes.Count;

    /// <summary>Watches some settings for the life of the session.</summary>
    public SettingWatch Watch(params string[] names)
    {
        watches.Add(new SettingWatch(names));
        return watches[^1];
    }

    /// <summary>Value as it is stored (numbers in the setting's unit); null when there is no such setting.</summary>
    public string? TryGet(string name) =>
        values.GetValueOrDefault(name) ?? sessionDefaults.GetValueOrDefault(name) ?? SettingDef.TryFind(name)?.Default;

    /// <summary>Value of a setting that exists.</summary>
    public string Get(string name) => TryGet(name) ?? SettingDef.Find(name).Default;

    public bool GetBool(string name) => Get(name) == "on";

    /// <summary>Milliseconds of a time limit; zero for none.</summary>
    public TimeSpan GetTime(string name) => TimeSpan.FromMilliseconds(double.Parse(Get(name), System.Globalization.CultureInfo.InvariantCulture));

    /// <summary>As SHOW prints it; 42704 for unknown names.</summary>
    public string Show(string name) => SettingDef.TryFind(name) is { } setting
        ? Identity?.Show(setting.Name) ?? setting.Show(Get(setting.Name))
        : TryGet(name) ?? throw new DbException(SqlStates.UndefinedObject, $"unrecognized configuration parameter \"{name}\"");

    /// <summary>What RESET goes back to, as it is stored.</summary>
    public string ResetValueOf(SettingDef setting) => sessionDefaults.GetValueOrDefault(setting.Name, setting.Default);

    /// <summary>Where the value comes from, as pg_settings.source says.</summary>
    public string SourceOf(SettingDef setting) =>
        values.ContainsKey(setting.Name) ? "session" : !setting.IsReadOnly && ResetValueOf(setting) != setting.Default ? "client" : "default";

    /// <summary>Sets what the session begins with (start-up packet, server): RESET goes back to it.</summary>
    public void SetStartup(string name, string value)
    {
        (string key, string normalized) = Checked(name, value);
        sessionDefaults[key] = normalized;
        Apply(key, normalized);
    }

    /// <summary>All that may differ from the defaults, as it is stored, in the order of the names.</summary>
    public IEnumerable<(string Name, string Value)> Stored() =>
        values.Keys.Union(sessionDefaults.Keys, StringComparer.OrdinalIgnoreCase).Order(StringComparer.Ordinal).Select(name => (name, Get(name)));

    /// <summary>Takes over what <see cref="Stored"/> has given of another session, unchecked.</summary>
    public void Adopt(string name, string value)
    {
        sessionDefaults[name] = value;
        Apply(name, value);
    }

    /// <summary>Outside of a transaction: appends two MessagePack maps, what RESET goes back to and what was set. Read-only settings describe the instance, and are left out.</summary>
    public void Write(MsgPackWriter writer)
    {
        foreach (Dictionary<string, string> stored in (ReadOnlySpan<Dictionary<string, string>>)[sessionDefaults, values])
        {
            string[] names = OwnNamesIn(stored);
            writer.WriteMapHead(names.Length);
            foreach (string name in names)
            {
                writer.WriteString(name);
                writer.WriteString(stored[name]);
            }
        }
    }

    /// <summary>Takes what <see cref="Write"/> has written of another session in place of its own, unchecked.</summary>
    public void Read(ref MsgPackReader reader)
    {
        var touched = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (Dictionary<string, string> stored in (ReadOnlySpan<Dictionary<string, string>>)[sessionDefaults, values])
        {
            touched.UnionWith(OwnNamesIn(stored));
            Array.ForEach(OwnNamesIn(stored), name => stored.Remove(name));
            for (int left = reader.ReadMapHead(); left > 0; left--)
            {
                stored[reader.ReadString()] = reader.ReadString();
            }

            touched.UnionWith(OwnNamesIn(stored));
        }

        foreach (string name in touched)
        {
            Apply(name, TryGet(name) ?? "");
        }
    }

    /// <summary>From now on, what SET keeps counts against this share.</summary>
    public void CountIn(MemoryShare share) => memory = new SettingsMemory(share, () =>
        values.Concat(sessionDefaults).Sum(pair => SettingsMemory.SizeOf(pair.Key, pair.Value))
        + changes.Sum(change => SettingsMemory.SizeOf(change.Name, change.OldValue)));

    /// <summary>The session is over.</summary>
    public void End() => memory?.End();

    /// <summary>Gives a read-only setting its value.</summary>
    public void SetFixed(string name, string value) => sessionDefaults[SettingDef.Find(name).Name] = value;

    /// <param name="value">Null: back to the default.</param>
    /// <param name="isLocal">Until the end of the transaction.</param>
    public void Set(string name, string? value, bool isLocal)
    {
        if (Identity?.Code.Definer is not null && SessionIdentity.Keeps(name))
        {
            throw new DbException(SqlStates.InsufficientPrivilege, $"cannot set parameter \"{name}\" within security-definer function");
        }

        if (SettingDef.TryFind(name) is { IsOfStart: true } fixedAtStart)
        {
            throw new DbException(SqlStates.CantChangeRuntimeParameter, $"parameter \"{fixedAtStart.Name}\" cannot be set after connection start", hint: "PGOPTIONS=\"-c name=value\" sets it for a new connection");
        }

        if (BeforeSessionChange is { } before && (value is null || TryGet(name) is null))
        {
            before();
        }

        (string key, string? normalized) = value is null ? (Known(name), null) : Checked(name, value);
        memory?.Add(SettingsMemory.SizeOf(key, normalized) + (2 * SettingsMemory.SizeOf(key, null)));
        bool isFirst = false;
        if (SettingDef.IsCustom(key))
        {
            // once named it exists, whatever becomes of the transaction
            key = key.ToLowerInvariant();
            isFirst = sessionDefaults.TryAdd(key, "");
        }

        Store(key, normalized, isLocal, isFirst);
        if (key == SessionIdentity.Authorization)
        {
            // whose rights the role had been taken from is not there any more
            Store(SessionIdentity.Role, value is null ? null : SessionIdentity.NoRole, isLocal);
        }
    }

    /// <summary>Adds the changes between two values of <see cref="Mark"/>, except those that a later one of them has made void.</summary>
    public void AddChanges(int from, int to, List<BlockSetting> target)
    {
        for (int i = from; i < to; i++)
        {
            Change change = changes[i];
            if (changes.FindIndex(i + 1, to - i - 1, later => later.IsOf(change.Name) && (change.IsLocal || !later.IsLocal)) < 0)
            {
                target.Add(ResultOf(i));
            }
        }
    }

    /// <summary>Changes the values from before the open transaction, and repeats its changes on them. None may be a RESET.</summary>
    public void Rebase(Action changeValues)
    {
        BlockSetting[] made = [.. Enumerable.Range(0, changes.Count).Select(ResultOf)];
        RollbackTo(0);
        changeValues();
        Array.ForEach(made, setting => Store(setting.Name, setting.Value, setting.IsLocal));
    }

    /// <summary>Repeats a SET that another session has checked.</summary>
    public void Repeat(BlockSetting setting)
    {
        memory?.Add(SettingsMemory.SizeOf(setting.Name, setting.Value) + (2 * SettingsMemory.SizeOf(setting.Name, null)));
        Store(setting.Name, setting.Value, setting.IsLocal);
    }

    /// <summary>RESET ALL.</summary>
    public void ResetAll()
    {
        foreach (string name in values.Keys.ToArray())
        {
            if (name is not (SessionIdentity.Role or SessionIdentity.Authorization))
            {
                Store(name, null, isLocal: false);
            }
        }
    }

    /// <summary>The transaction was committed: T2.</summary>
    public void Commit()
    {
        if (BeforeSessionChange is { } before && changes.Exists(change => !change.IsLocal))
        {
            before();
        }

        for (int i = changes.Count - 1; i >= 0; i--)
        {
            if (changes[i].IsLocal && !SetAgainLater(i))
            {
                Restore(changes[i]);
            }
        }

        Settle(changes.Count);
    }

    /// <summary>A function with SET returns: takes back what was set locally under these names since a <see cref="Mark"/>.</summary>
    public void EndLocal(int mark, IEnumerable<string> names)
    {
        for (int i = changes.Count - 1; i >= mark; i--)
        {
            if (changes[i].IsLocal && names.Contains(changes[i].Name, StringComparer.OrdinalIgnoreCase) && !SetAgainLater(i))
            {
                Restore(changes[i]);
                changes.RemoveAt(i);
            }
        }
    }

    /// <summary>The transaction was rolled back: T1, T2.</summary>
    public void Rollback()
    {
        int changed = changes.Count;
        RollbackTo(0);
        Settle(changed);
    }

    /// <summary>A savepoint was rolled back to.</summary>
    public void RollbackTo(int mark)
    {
        for (int i = changes.Count - 1; i >= mark; i--)
        {
            Restore(changes[i]);
        }

        changes.RemoveRange(mark, changes.Count - mark);
    }

    /// <summary>A statement runs again. Unlike <see cref="RollbackTo"/>, this also forgets the names that it has brought in.</summary>
    public void TakeBack(int mark)
    {
        foreach (Change change in changes.Skip(mark).Where(change => change.IsFirst))
        {
            sessionDefaults.Remove(change.Name);
        }

        RollbackTo(mark);
    }

    /// <summary>Names and values that clients must be told now; empties the list.</summary>
    public IEnumerable<(string Name, string Value)> TakeReports()
    {
        if (toReport.Count == 0)
        {
            return [];
        }

        (string, string)[] reports = [.. Changed.Order(StringComparer.Ordinal).Select(name => (name, Show(name)))];
        toReport.Clear();
        return reports;
    }

    /// <summary>All settings that are reported at the start of a session.</summary>
    public IReadOnlyDictionary<string, string> Reported() =>
        SettingDef.All.Where(setting => setting.IsReported).ToDictionary(setting => setting.Name, setting => Show(setting.Name));

    private BlockSetting ResultOf(int index)
    {
        Change change = changes[index];
        int next = changes.FindIndex(index + 1, later => later.IsOf(change.Name));
        return new BlockSetting(change.Name, next < 0 ? Get(change.Name) : changes[next].OldValue!, change.IsLocal);
    }

    private void Settle(int changed)
    {
        changes.Clear();
        if (changed > 0)
        {
            memory?.Settle();
        }
    }

    /// <summary>True when a session-wide SET of the same name came later: a SET LOCAL before it has no hold any more.</summary>
    private bool SetAgainLater(int index)
    {
        for (int i = index + 1; i < changes.Count; i++)
        {
            if (!changes[i].IsLocal && changes[i].Name == changes[index].Name)
            {
                return true;
            }
        }

        return false;
    }

    private static string[] OwnNamesIn(Dictionary<string, string> stored) => [.. stored.Keys.Where(name => SettingDef.TryFind(name)?.IsReadOnly != true)];

    private static string Known(string name) => SettingDef.IsCustom(name) ? name : SettingDef.Find(name).Name;

    private (string Key, string Value) Checked(string name, string value)
    {
        if (SettingDef.IsCustom(name))
        {
            return (name, value);
        }

        SettingDef setting = SettingDef.Find(name);
        if (setting.IsOfAdmin && Identity?.ActorId != UserCatalog.Admin)
        {
            _ = setting.Normalize(value);
            return (setting.Name, Get(setting.Name));
        }

        value = setting.Name == "DateStyle" ? DateStyles.Normalize(value, Types) ?? value : value;
        return (setting.Name, Identity is not null && SessionIdentity.Keeps(name) ? Identity.Take(name, value) : setting.Normalize(value));
    }

    private void Store(string key, string? value, bool isLocal, bool isFirst = false)
    {
        if (value is null && SessionIdentity.Keeps(key) && !values.ContainsKey(key))
        {
            return; // it is so already, and clients need not be told
        }

        NoteKnown(key);
        changes.Add(new Change(key, values.GetValueOrDefault(key), isLocal) { IsFirst = isFirst });
        if (value is null)
        {
            values.Remove(key);
        }
        else
        {
            values[key] = value;
        }

        Apply(key, TryGet(key) ?? "");
    }

    /// <summary>Call this before a setting changes.</summary>
    private void NoteKnown(string name)
    {
        if (SettingDef.TryFind(name) is { IsReported: true })
        {
            toReport.TryAdd(name, Show(name));
        }

        if (SessionIdentity.Keeps(name))
        {
            toReport.TryAdd("is_superuser", Show("is_superuser"));
        }
    }

    private void Restore(Change change)
    {
        NoteKnown(change.Name);
        if (change.OldValue is null)
        {
            values.Remove(change.Name);
        }
        else
        {
            values[change.Name] = change.OldValue;
        }

        Apply(change.Name, TryGet(change.Name) ?? "");
    }

    /// <summary>Grows with every change, so that values derived from settings can be kept.</summary>
    public int Version { get; private set; }

    private void Apply(string name, string value)
    {
        Version++;
        foreach (SettingWatch watch in watches)
        {
            watch.NoteChange(name);
        }

        switch (name)
        {
            case "TimeZone":
                Types.TimeZone = SessionTimeZone.Find(value, isSetting: true);
                break;
            case "DateStyle":
                Types.DateStyle = DateStyles.StyleOf(value);
                Types.DateOrder = value.EndsWith("DMY", StringComparison.Ordinal) ? DateOrder.Dmy
                    : value.EndsWith("YMD", StringComparison.Ordinal) ? DateOrder.Ymd
                    : DateOrder.Mdy;
                break;
            case "IntervalStyle":
                Types.IntervalStyle = Enum.Parse<IntervalStyle>(value.Replace("_", ""), ignoreCase: true);
                break;
            case "client_encoding":
                Types.Encoding = ClientEncoding.Get(value);
                break;
            case "bytea_output":
                Types.ByteaOutput = value == "escape" ? ByteaOutput.Escape : ByteaOutput.Hex;
                break;
            case SqlRules.Dialect:
                Types.Rules = Types.Rules with { ArePostgres = value == SqlRules.Postgres };
                break;
            case SqlRules.Int8Results:
                Types.Rules = Types.Rules with { HasInt8Results = value == "on" };
                break;
            case "pico_query_metadata":
                SendsMetadata = value == "on";
                break;
            case "pico_stmt_invalidation":
                InvalidatesStatements = value == "on";
                break;
            case TrigramThresholds.OfSimilarity or TrigramThresholds.OfWord or TrigramThresholds.OfStrictWord:
                double threshold = double.Parse(value, System.Globalization.CultureInfo.InvariantCulture);
                Types.TrigramThresholds = Types.TrigramThresholds.With(name, threshold);
                break;
            case "extra_float_digits":
                Types.ExtraFloatDigits = int.Parse(value, System.Globalization.CultureInfo.InvariantCulture);
                break;
        }
    }

    private sealed record Change(string Name, string? OldValue, bool IsLocal)
    {
        /// <summary>The session had no setting of this name before.</summary>
        public bool IsFirst { get; init; }

        public bool IsOf(string name) => Name.Equals(name, StringComparison.OrdinalIgnoreCase);
    }
}
