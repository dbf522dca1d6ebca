using System.Globalization;
using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>The configuration of one instance, checked: typed access to what <see cref="ConfigLoader"/> collected.</summary>
internal sealed class InstanceConfig
{
    private const long MemoryMin = 32L << 20, MemoryLimitMin = 384L << 20;

    private readonly IReadOnlyDictionary<string, ConfigValue> values;
    private readonly IReadOnlyDictionary<string, Dictionary<string, string>> tiers;
    private int? threads;

    public InstanceConfig(
        IReadOnlyDictionary<string, ConfigValue> values,
        IReadOnlyDictionary<string, Dictionary<string, string>> tiers,
        IReadOnlyList<string> tierOrder)
    {
        this.values = values;
        this.tiers = tiers;
        TierNames = tierOrder;
        Check();
    }

    /// <summary>Tiers in the order of the file; the first is the default tier.</summary>
    public IReadOnlyList<string> TierNames { get; }

    /// <summary>The file that was read, absolute; null when there was none.</summary>
    public string? ConfigFile { get; init; }

    public string ClusterName => values["cluster.name"].Text;

    /// <summary>Of a cluster that this instance founds.</summary>
    public TimeSpan RoundTrip => TimeSpan.FromMilliseconds(long.Parse(values["cluster.round_trip"].Text, CultureInfo.InvariantCulture));

    /// <summary>Of a cluster that this instance founds.</summary>
    public bool Shredding => values["cluster.shredding"].Text == "true";

    public int ReplicationFactor => int.Parse(TierSetting("replication_factor") ?? values["cluster.default_replication_factor"].Text, CultureInfo.InvariantCulture);

    public long BucketCount => long.Parse(TierSetting("bucket_count") ?? values["cluster.default_bucket_count"].Text, CultureInfo.InvariantCulture);

    /// <summary>All tiers of the configuration, as a new cluster begins with them.</summary>
    public IReadOnlyList<TierDefinition> Tiers => [.. TierNames.Select(Definition)];

    /// <summary>What the operator said of each tier.</summary>
    public IReadOnlyDictionary<string, Dictionary<string, string>> TierSettings => tiers;

    /// <summary>True when the tiers are the operator's word, not defaults: then they are compared at a restart.</summary>
    public bool HasTiers => tiers.Values.Any(tier => tier.Count > 0);

    /// <summary>Addresses to discover the cluster by; only the own one when none are given.</summary>
    public IReadOnlyList<string> Peers => Text("instance.peer") is { Length: > 0 } peers ? peers.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) : [IprotoAdvertise];

    public (string Host, int Port) IprotoListen => Address("instance.iproto.listen");

    public bool CanVote => (TierSetting("can_vote") ?? "true") == "true";

    /// <summary>How long a start waits for others.</summary>
    public TimeSpan BootTimeout => TimeSpan.FromSeconds(Math.Min(ulong.Parse(values["instance.boot_timeout"].Text, CultureInfo.InvariantCulture), 1_000_000));

    /// <summary>Working directory, absolute.</summary>
    public string InstanceDir => Path.GetFullPath(values["instance.instance_dir"].Text);

    /// <summary>Bytes; null: what the container or machine has decides.</summary>
    public long? MemoryLimit => Size("instance.memory_limit");

    /// <summary>The sizes that are configured, and defaults for the others.</summary>
    public MemoryBudget Memory => field ??= MemoryBudget.Divide(
        Math.Min(MemoryLimit ?? long.MaxValue, MachineMemory.Own.Limit), GC.GetGCMemoryInfo().TotalAvailableMemoryBytes,
        Size("instance.memtx.memory"), Size("instance.client_memory"));

    /// <inheritdoc cref="ThreadBudget"/>
    public int StatementThreads => threads ??= ThreadBudget.ForStatements(Memory.Limit, Environment.ProcessorCount, KernelFiles.Own);

    /// <summary>Whether the group may read the instance's files; null: where it could before.</summary>
    public bool? GroupAccess => Text("instance.group_access") is { Length: > 0 } said ? said == "true" : null;

    /// <summary>Files that belong to the instance and are in its backups; it may not be there.</summary>
    public string? ShareDir => Text("instance.share_dir");

    public bool RunsPlugins => values["instance.run_plugins"].Text == "true";

    public IEnumerable<PluginListener> PluginListeners => PluginListener.From(values);

    /// <summary>A directory, or an address in an object storage.</summary>
    public string BackupDir => BackupPath.Full(Text("instance.backup_dir") ?? Path.Combine(InstanceDir, "backup"));

    /// <summary>A directory, or an address in an object storage; null: the log is not archived.</summary>
    public string? ArchiveDir => Text("instance.archive_dir") is { Length: > 0 } directory ? BackupPath.Full(directory) : null;

    public IReadOnlyList<BackupRepository> Repositories =>
        BackupRepository.ParseAll(Text(BackupRepository.Parameter) ?? "", new[] { BackupDir, ArchiveDir }.OfType<string>());

    /// <summary><see cref="BackupDir"/>, and then the directory of backups in each further repository.</summary>
    public string[] BackupDirs => [Path.TrimEndingDirectorySeparator(BackupDir), .. Repositories.Select(one => one.BackupDir)];

    /// <summary>All directories and addresses with backups or archives.</summary>
    public IEnumerable<string> BackupPlaces =>
        BackupDirs.Append(ArchiveDir).Concat(Repositories.Select(one => one.ArchiveDir)).OfType<string>();

    public BucketSettings Buckets => BucketSettings.From(Text);

    /// <summary>The same for a process of this program.</summary>
    public IEnumerable<(string Name, string Text)> BucketEnvironment =>
        ConfigParameter.All.Where(parameter => parameter.Path.StartsWith("instance.s3.", StringComparison.Ordinal) && Text(parameter.Path) is not null).Select(parameter => (parameter.Environment[0], Text(parameter.Path)!));

    /// <summary>Null: backups are not signed.</summary>
    public string? BackupSigningKey => Text("instance.backup_signing_key");

    /// <summary>Null: backups are not encrypted.</summary>
    public string? BackupEncryptionKey => Text("instance.backup_encryption_key");

    /// <summary>Says in words what these keys do to the archive.</summary>
    public string ArchiveProtection => $"{(BackupSigningKey is null ? "NOT " : "")}signed and {(BackupEncryptionKey is null ? "NOT " : "")}encrypted";

    public string AdminSocket => Path.GetFullPath(Text("instance.admin_socket") ?? Path.Combine(InstanceDir, "admin.sock"));

    public string? InstanceName => Text("instance.name");

    public string? ReplicasetName => Text("instance.replicaset_name");

    public string Tier => values["instance.tier"].Text;

    public IReadOnlyDictionary<string, string> FailureDomain => ConfigText.FailureDomain(values["instance.failure_domain"].Text);

    public string LogLevel => values["instance.log.level"].Text;

    public string? LogDestination => Text("instance.log.destination");

    /// <summary>Where the audit log goes; null: nobody audits.</summary>
    public string? Audit => Text("instance.audit");

    public string? AuditKeyFile => Text("instance.audit_key_file") is { Length: > 0 } path ? path : null;

    /// <summary>Null: integrity is not controlled.</summary>
    public string? IntegrityDir => Text("instance.integrity.dir") is { Length: > 0 } directory ? Path.GetFullPath(directory) : null;

    public TimeSpan IntegrityInterval =>
        ulong.Parse(values["instance.integrity.interval"].Text, CultureInfo.InvariantCulture) is >= 1 and <= 86_400 and var seconds
            ? TimeSpan.FromSeconds(seconds)
            : throw new ConfigException("invalid value for `instance.integrity.interval`: expected 1 to 86400 seconds");

    public bool LogsJson => values["instance.log.format"].Text == "json";

    /// <summary>Where spans are posted; null: there are none. An address without a path gets OTLP's.</summary>
    public Uri? TracesEndpoint => Text("instance.traces.endpoint") is not { Length: > 0 } text ? null
        : Uri.TryCreate(text, UriKind.Absolute, out Uri? address) && address is { Scheme: "http" or "https", UserInfo: "" } ? (address.AbsolutePath == "/" ? new UriBuilder(address) { Path = "v1/traces" }.Uri : address)
        : throw new ConfigException("invalid value for `instance.traces.endpoint`: expected http[s]://HOST:PORT[/PATH], such as http://127.0.0.1:4318; credentials go into OTEL_EXPORTER_OTLP_HEADERS");

    /// <summary>Share of the statements that are traced although the application has not asked for it, 0 to 1.</summary>
    public double TraceRatio => values["instance.traces.sample_ratio"].Text is var text && double.Parse(text, CultureInfo.InvariantCulture) is >= 0 and <= 1 and var ratio
        ? ratio
        : throw new ConfigException($"invalid value '{text}' for `instance.traces.sample_ratio`: expected a number between 0 and 1");

    public long MemtxMemory => Memory.Rows;

    public long SystemMemory => ConfigText.Size("instance.memtx.system_memory", values["instance.memtx.system_memory"].Text);

    public int MaxTupleSize => (int)Math.Min(int.MaxValue / 2, ConfigText.Size("instance.memtx.max_tuple_size", values["instance.memtx.max_tuple_size"].Text));

    public bool PgEnabled => values["instance.pgproto.enabled"].Text == "true";

    public (string Host, int Port) PgListen => Address("instance.pgproto.listen");

    public string PgAdvertise => Text("instance.pgproto.advertise") ?? values["instance.pgproto.listen"].Text;

    public bool HttpEnabled => values["instance.http.enabled"].Text == "true";

    public (string Host, int Port) HttpListen => Address("instance.http.listen");

    /// <summary>All that the instance listens on, each by the word in its flag.</summary>
    public IEnumerable<(string Door, (string Host, int Port) Address)> Doors =>
        new[] { ("iproto", true, IprotoListen), ("http", HttpEnabled, HttpListen), ("pg", PgEnabled, PgListen) }.Where(door => door.Item2).Select(door => (door.Item1, door.Item3))
            .Concat(PluginListeners.Select(listener => (listener.Kind, listener.Listen)));

    public bool KubernetesProbes => values["instance.http.kubernetes_probes"].Text == "true";

    public bool HasTableMetrics => values["instance.http.table_metrics"].Text == "true";

    /// <summary>Files of HTTPS, or null when it is not enabled.</summary>
    public (string Certificate, string Key, string? Ca, string? Password)? HttpTls => values["instance.http.tls.enabled"].Text != "true" ? null
        : (HttpTlsFile("cert_file"), HttpTlsFile("key_file"), Text("instance.http.tls.ca_file"), Text("instance.http.tls.password_file"));

    /// <summary>Why the HTTP port serves monitoring only; null when it serves the page. Unasked, it is no easier way in than the PostgreSQL port.</summary>
    public string? WhyNoPage => Text("instance.http.page") switch
    {
        "true" => null,
        "false" => "disabled by `instance.http.page`",
        _ when PgEnabled && TlsEnabled && (HttpTls is null || (TlsClientCaFile is not null && HttpTls?.Ca is null)) =>
            "disabled, because the PostgreSQL port requires TLS or a client certificate and the HTTP port does not: configure `instance.http.tls` the same way, or set `instance.http.page: true`",
        _ => null,
    };

    /// <summary>The port has HTTPS, or the operator has turned the web UI on explicitly, as for a proxy that terminates TLS.</summary>
    public bool IsPageEncrypted => HttpTls is not null || Text("instance.http.page") == "true";

    /// <summary>Null unless LDAP is enabled.</summary>
    public LdapSettings? Ldap => LdapSettings.From(Text);

    public StandbySettings Standby => StandbySettings.From(Text);

    public string IprotoAdvertise => Text("instance.iproto.advertise") ?? values["instance.iproto.listen"].Text;

    public string HttpAdvertise => Text("instance.http.advertise") ?? values["instance.http.listen"].Text;

    public bool TlsEnabled => values["instance.pgproto.tls.enabled"].Text == "true";

    public string TlsCertificateFile => Path.GetFullPath(Text("instance.pgproto.tls.cert_file") ?? Path.Combine(InstanceDir, "server.crt"));

    public string TlsKeyFile => Path.GetFullPath(Text("instance.pgproto.tls.key_file") ?? Path.Combine(InstanceDir, "server.key"));

    /// <summary>Certificates that clients must chain to, or null when clients need none.</summary>
    public string? TlsClientCaFile => Text("instance.pgproto.tls.ca_file") is { } file ? Path.GetFullPath(file) : null;

    public string? TlsPasswordFile => Text("instance.pgproto.tls.password_file");

    /// <summary>Files of the TLS between instances, or null when it is not enabled.</summary>
    public (string Certificate, string Key, string Ca, string? Password)? IprotoTls => values["instance.iproto.tls.enabled"].Text != "true" ? null
        : (TlsFile("cert_file"), TlsFile("key_file"), TlsFile("ca_file"), Text("instance.iproto.tls.password_file"));

    /// <summary>Parameters that were given but govern what this release does not do yet; the operator is told at the start.</summary>
    public IEnumerable<string> WithoutEffect =>
        new[] { "instance.deprecated_script" }
            .Where(path => values.TryGetValue(path, out ConfigValue? value) && value.Source != ConfigSource.Default && value.Text != "false");

    /// <summary>All values with their sources, for the log at start.</summary>
    public IEnumerable<(string Path, string Text, ConfigSource Source)> Values =>
        values.OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => (pair.Key, pair.Value.Text, pair.Value.Source));

    /// <summary>What was said, not assumed, of who the instance is.</summary>
    public StatedIdentity Stated => new()
    {
        ClusterName = Given("cluster.name"),
        InstanceName = InstanceName,
        ReplicasetName = ReplicasetName,
        Tier = Given("instance.tier"),
        ReplicationFactor = TierSetting("replication_factor") is not null || Given("cluster.default_replication_factor") is not null ? ReplicationFactor : null,
        BucketCount = TierSetting("bucket_count") is not null || Given("cluster.default_bucket_count") is not null ? BucketCount : null,
    };

    private string? Given(string path) => values.TryGetValue(path, out ConfigValue? value) && value.Source != ConfigSource.Default ? value.Text : null;

    private string? Text(string path) => values.TryGetValue(path, out ConfigValue? value) ? value.Text : null;

    private (string Host, int Port) Address(string path) => ConfigText.Address(path, values[path].Text);

    /// <summary>True when the parameter was given, not defaulted.</summary>
    public bool IsGiven(string path) => values.TryGetValue(path, out ConfigValue? value) && value.Source != ConfigSource.Default;

    private TierDefinition Definition(string name)
    {
        Dictionary<string, string> tier = tiers[name];
        string Setting(string key, string fallback) => tier.GetValueOrDefault(key) ?? fallback;
        return new TierDefinition(
            name,
            int.Parse(Setting("replication_factor", values["cluster.default_replication_factor"].Text), CultureInfo.InvariantCulture),
            int.Parse(Setting("bucket_count", values["cluster.default_bucket_count"].Text), CultureInfo.InvariantCulture),
            Setting("can_vote", "true") == "true",
            new TierOptions(
                tier.GetValueOrDefault("survive")?.ToUpperInvariant(),
                Setting("replication_mode", "sync") == "async",
                Setting("wal_mode", "fsync"),
                int.Parse(Setting("min_in_sync", "1"), CultureInfo.InvariantCulture)));
    }

    private string TlsFile(string name) => Text("instance.iproto.tls." + name) is { } file
        ? Path.GetFullPath(file)
        : throw new ConfigException($"`instance.iproto.tls.{name}` is missing: TLS between instances needs cert_file, key_file and ca_file");

    private string HttpTlsFile(string name) => Text("instance.http.tls." + name) is { } file
        ? Path.GetFullPath(file)
        : throw new ConfigException($"`instance.http.tls.{name}` is missing: HTTPS needs cert_file and key_file");

    private string? TierSetting(string name) => tiers[Tier].GetValueOrDefault(name);

    private void Check()
    {
        if (!tiers.ContainsKey(Tier))
        {
            throw new ConfigException($"invalid configuration: current instance is assigned tier '{Tier}' which is not defined in the configuration file");
        }

        if (tiers.Values.All(tier => tier.GetValueOrDefault("can_vote") == "false"))
        {
            throw new ConfigException("at least one tier must be allowed to vote (`can_vote = true`)");
        }

        if (Tiers.FirstOrDefault(tier => tier.ReplicationFactor < 1) is { } none)
        {
            throw new ConfigException($"invalid replication factor {none.ReplicationFactor} of tier '{none.Name}': 1 is a single copy of the rows, 2 or more keep them when an instance is lost");
        }

        if (values["instance.iproto.enabled"].Text != "true")
        {
            throw new ConfigException("invalid value 'false' for `instance.iproto.enabled`: instances cannot reach each other without it");
        }

        foreach (string path in new[] { "instance.memtx.memory", "instance.memtx.system_memory" })
        {
            if (Size(path) < MemoryMin)
            {
                throw new ConfigException($"invalid value '{values[path].Text}' for `{path}`: the minimum is 32M");
            }
        }

        if (MemoryLimit < MemoryLimitMin)
        {
            throw new ConfigException($"invalid value '{Text("instance.memory_limit")}' for `instance.memory_limit`: the minimum is 384M");
        }

        foreach (string path in new[] { "instance.name", "instance.replicaset_name" })
        {
            if (Text(path) is { } name && Core.PlainText.Of(name) is var shown && shown != name)
            {
                throw new ConfigException($"invalid value '{shown}' for `{path}`: a name cannot have control characters");
            }
        }

        _ = (IprotoTls, HttpTls, Repositories, Buckets, TracesEndpoint, TraceRatio, IntegrityInterval, Ldap, Standby);
        CheckListeners();
    }

    private long? Size(string path) => Text(path) is { Length: > 0 } text ? ConfigText.Size(path, text) : null;

    private void CheckListeners()
    {
        var seen = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string path in new[] { "instance.iproto.listen", "instance.http.listen", "instance.pgproto.listen" })
        {
            string address = values[path].Text;
            if (!address.EndsWith(":0", StringComparison.Ordinal) && !seen.TryAdd(address, path))
            {
                throw new ConfigException($"`{seen[address]}` ({address}) conflicts with `{path}` ({address}): both bind to the same address");
            }
        }
    }
}
