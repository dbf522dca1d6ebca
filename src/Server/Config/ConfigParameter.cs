namespace Picodata.Server;

/// <summary>How the text of a parameter is read and checked.</summary>
internal enum ConfigKind { Text, Path, Address, AddressList, TextList, Size, Byte, Unsigned, Number, Bool, FailureDomain, LogLevel, LogFormat, ReplicationMode, WalMode }

/// <summary>Where a value came from, weakest first, as Picodata has it.</summary>
internal enum ConfigSource { Default, Inherited, ConfigFile, EnvironmentItems, Environment, Flag, FlagItems }

/// <summary>
/// One configuration parameter. The table below is the only place where its names, default and kind are written: the
/// command line, the environment, the file and <c>config default</c> are all read from it.
/// </summary>
/// <param name="Path">Dotted key of the configuration file.</param>
/// <param name="Kind">How its text is read.</param>
/// <param name="Default">Default as text, or null when there is none (or it is derived from another parameter).</param>
internal sealed record ConfigParameter(string Path, ConfigKind Kind, string? Default)
{
    /// <summary>Flags of <c>picodata run</c>; the first is the documented one, the others are spellings of older releases.</summary>
    public string[] Flags { get; init; } = [];

    /// <summary>Environment variables, the documented one first.</summary>
    public string[] Environment { get; init; } = [];

    /// <summary>One line for --help and for the reference.</summary>
    public string Help { get; init; } = "";

    /// <summary>Key of an older release, still accepted in files but left out of <c>config default</c>; names the present key.</summary>
    public string? ReplacedBy { get; init; }

    /// <summary>True when values are not written by <c>config default</c> (they have no default that means anything).</summary>
    public bool LeftOutOfDefault { get; init; }

    /// <summary>All parameters of an instance, in the order of <c>config default</c>.</summary>
    public static readonly IReadOnlyList<ConfigParameter> All =
    [
        new("cluster.name", ConfigKind.Text, "demo")
        {
            Flags = ["--cluster-name", "--cluster-id"], Environment = ["PICODATA_CLUSTER_NAME", "PICODATA_CLUSTER_ID"],
            Help = "Name of the cluster; an instance cannot join a cluster with another name. Required when a configuration file is used",
        },
        new("cluster.default_replication_factor", ConfigKind.Byte, "1")
        {
            Flags = ["--init-replication-factor"], Environment = ["PICODATA_INIT_REPLICATION_FACTOR"],
            Help = "Number of instances per replicaset in a new cluster",
        },
        new("cluster.default_bucket_count", ConfigKind.Unsigned, "3000") { Help = "Number of buckets in a tier without its own bucket_count; fixed when the cluster is created" },
        new("cluster.round_trip", ConfigKind.Unsigned, "0")
        {
            Flags = ["--init-round-trip"], Environment = ["PICODATA_INIT_ROUND_TRIP"],
            Help = "Longest expected round-trip time between two sites of a new cluster, in milliseconds; timeouts and leases grow with it, and rows are sent compressed",
        },
        new("cluster.shredding", ConfigKind.Bool, "false")
        {
            Flags = ["--shredding"], Environment = ["PICODATA_SHREDDING"],
            Help = "Overwrite files that held rows before removing them; fixed when the cluster is created",
        },
        new("instance.instance_dir", ConfigKind.Path, ".")
        {
            Flags = ["--instance-dir", "--data-dir"], Environment = ["PICODATA_INSTANCE_DIR", "PICODATA_DATA_DIR"],
            Help = "Working directory with the *.snap and *.xlog files; created if missing",
        },
        new("instance.group_access", ConfigKind.Bool, null)
        {
            Flags = ["--group-access"], Environment = ["PICODATA_GROUP_ACCESS"],
            Help = "true: the group may read the instance's files (files 0640, directories 0750); false: only the owner may (0600, 0700) (default: false, or true if the group can already read the existing data directory)",
        },
        new("instance.backup_dir", ConfigKind.Path, null)
        {
            Flags = ["--backup-dir"], Environment = ["PICODATA_BACKUP_DIR"], Help = "Where backups are stored: a directory, or s3://BUCKET/PREFIX (default: backup in the working directory)",
        },
        new(BackupRepository.Parameter, ConfigKind.TextList, null)
        {
            Flags = ["--backup-repositories"], Environment = ["PICODATA_BACKUP_REPOSITORIES"],
            Help = "Further places for backups and the archive, each with its retention, such as /mnt/second?keep=7&months=12",
        },
        new("instance.archive_dir", ConfigKind.Path, null)
        {
            Flags = ["--archive-dir"], Environment = ["PICODATA_ARCHIVE_DIR"],
            Help = "Log archive for restoring to any point in time after a backup: a directory or s3://BUCKET/PREFIX; use the same one for all instances if possible (default: none)",
        },
        new("instance.backup_signing_key", ConfigKind.Path, null)
        {
            Flags = ["--backup-signing-key"], Environment = ["PICODATA_BACKUP_SIGNING_KEY"],
            Help = "Private key (PEM, ECDSA) that signs backups; `picodata backup keys` makes one (default: none)",
        },
        new("instance.backup_encryption_key", ConfigKind.Path, null)
        {
            Flags = ["--backup-encryption-key"], Environment = ["PICODATA_BACKUP_ENCRYPTION_KEY"],
            Help = "One or more public keys (PEM, RSA) that encrypt backups; only a matching private key decrypts them (default: none)",
        },
        new("instance.standby.archive", ConfigKind.TextList, null)
        {
            Flags = ["--standby-archive"], Environment = ["PICODATA_STANDBY_ARCHIVE"],
            Help = "Log archives that a standby cluster follows: directories or s3://BUCKET/PREFIX (default: none)",
        },
        new("instance.standby.delay", ConfigKind.Unsigned, "0")
        {
            Flags = ["--standby-delay"], Environment = ["PICODATA_STANDBY_DELAY"],
            Help = "Seconds that a standby cluster stays behind its source",
        },
        new("instance.standby.key", ConfigKind.Path, null)
        {
            Flags = ["--standby-key"], Environment = ["PICODATA_STANDBY_KEY"],
            Help = "Private key (PEM) that decrypts the source's archive (default: none)",
        },
        new("instance.standby.signed_by", ConfigKind.Path, null)
        {
            Flags = ["--standby-signed-by"], Environment = ["PICODATA_STANDBY_SIGNED_BY"],
            Help = "Public key (PEM) whose signature the source's archive must have (default: none)",
        },
        new("instance.s3.endpoint", ConfigKind.Text, null)
        {
            Flags = ["--s3-endpoint"], Environment = ["PICODATA_S3_ENDPOINT"], Help = "Object storage endpoint for s3:// addresses, https://HOST[:PORT] (default: AWS_ENDPOINT_URL, or Amazon's)",
        },
        new("instance.s3.region", ConfigKind.Text, null)
        {
            Flags = ["--s3-region"], Environment = ["PICODATA_S3_REGION"], Help = "Region of the object storage (default: AWS_REGION, or us-east-1)",
        },
        new("instance.s3.path_style", ConfigKind.Bool, null)
        {
            Flags = ["--s3-path-style"], Environment = ["PICODATA_S3_PATH_STYLE"], Help = "true: https://HOST/BUCKET, false: https://BUCKET.HOST (default: true with an endpoint)",
        },
        new("instance.s3.credentials_file", ConfigKind.Path, null)
        {
            Flags = ["--s3-credentials-file"], Environment = ["PICODATA_S3_CREDENTIALS_FILE"],
            Help = "File with access keys, in the format of ~/.aws/credentials (default: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AWS_PROFILE, or the machine's role)",
        },
        new("instance.share_dir", ConfigKind.Path, "/usr/share/picodata/")
        {
            Flags = ["--share-dir", "--plugin-dir"], Environment = ["PICODATA_SHARE_DIR"], Help = "Where CREATE PLUGIN looks for NAME/VERSION/manifest.yaml",
        },
        new("instance.run_plugins", ConfigKind.Bool, "true")
        {
            Flags = ["--run-plugins"], Environment = ["PICODATA_RUN_PLUGINS"], Help = "false: start no service of a plugin on this instance",
        },
        new("instance.admin_socket", ConfigKind.Path, null)
        {
            Flags = ["--admin-sock"], Environment = ["PICODATA_ADMIN_SOCK"], Help = "Unix socket of the admin console (default: admin.sock in the working directory)",
        },
        new("instance.name", ConfigKind.Text, null)
        {
            Flags = ["--instance-name", "--instance-id"], Environment = ["PICODATA_INSTANCE_NAME", "PICODATA_INSTANCE_ID"],
            Help = "Name of the instance (default: <replicaset>_<n>)",
        },
        new("instance.replicaset_name", ConfigKind.Text, null)
        {
            Flags = ["--replicaset-name", "--replicaset-id"], Environment = ["PICODATA_REPLICASET_NAME", "PICODATA_REPLICASET_ID"],
            Help = "Replicaset to join (default: chosen by failure domain)",
        },
        new("instance.tier", ConfigKind.Text, "default")
        {
            Flags = ["--tier"], Environment = ["PICODATA_INSTANCE_TIER"], Help = "Tier to join",
        },
        new("instance.failure_domain", ConfigKind.FailureDomain, "")
        {
            Flags = ["--failure-domain"], Environment = ["PICODATA_FAILURE_DOMAIN"],
            Help = "Location of the instance, KEY=VALUE[,KEY=VALUE...], such as region=us,zone=us-west-1",
        },
        new("instance.peer", ConfigKind.AddressList, null)
        {
            Flags = ["--peer"], Environment = ["PICODATA_PEER"], Help = "Addresses of instances used to find the cluster, HOST:PORT[,HOST:PORT...]",
        },
        new("instance.boot_timeout", ConfigKind.Unsigned, "7200") { Help = "Seconds that a starting instance waits for others without progress before it exits" },
        new("instance.audit", ConfigKind.Text, null)
        {
            Flags = ["--audit"], Environment = ["PICODATA_AUDIT_LOG"], Help = "Destination of the audit log: file:PATH, pipe:COMMAND, or syslog: (default: none)",
        },
        new("instance.audit_key_file", ConfigKind.Path, null)
        {
            Flags = ["--audit-key-file"], Environment = ["PICODATA_AUDIT_KEY_FILE"],
            Help = "Secret key for the hashes that chain the lines of the audit log (default: none, and anybody can compute them)",
        },
        new("instance.integrity.dir", ConfigKind.Path, null)
        {
            Flags = ["--integrity-dir"], Environment = ["PICODATA_INTEGRITY_DIR"],
            Help = "Directory with the signed list of `picodata integrity`; turns integrity control on (default: none)",
        },
        new("instance.integrity.interval", ConfigKind.Unsigned, "43200")
        {
            Flags = ["--integrity-interval"], Environment = ["PICODATA_INTEGRITY_INTERVAL"],
            Help = "Seconds between two integrity checks, at most 86400",
        },
        new("instance.deprecated_script", ConfigKind.Path, null)
        {
            Flags = ["--script"], Environment = ["PICODATA_SCRIPT"], LeftOutOfDefault = true, Help = "Accepted with a warning and not run: there is no Lua here",
        },
        new("instance.log.level", ConfigKind.LogLevel, "info")
        {
            Flags = ["--log-level"], Environment = ["PICODATA_LOG_LEVEL"], Help = "fatal, system, error, crit, warn, info, verbose or debug",
        },
        new("instance.log.destination", ConfigKind.Text, null)
        {
            Flags = ["--log"], Environment = ["PICODATA_LOG"], Help = "file:PATH (or a bare path), pipe:COMMAND (or | COMMAND); default: standard error",
        },
        new("instance.log.format", ConfigKind.LogFormat, "plain")
        {
            Flags = ["--log-format"], Environment = ["PICODATA_LOG_FORMAT"], Help = "plain, or json: one object per line",
        },
        new("instance.traces.endpoint", ConfigKind.Text, null)
        {
            Flags = ["--traces-endpoint"], Environment = ["PICODATA_TRACES_ENDPOINT"], Help = "Collector that receives statement traces by OTLP over HTTP, http[s]://HOST:PORT[/PATH] (default: no traces)",
        },
        new("instance.traces.sample_ratio", ConfigKind.Number, "0.001")
        {
            Flags = ["--traces-sample-ratio"], Environment = ["PICODATA_TRACES_SAMPLE_RATIO"], Help = "Share of the statements without a traceparent that are traced, 0 to 1",
        },
        new("instance.memory_limit", ConfigKind.Size, null)
        {
            Flags = ["--memory-limit"], Environment = ["PICODATA_MEMORY_LIMIT"],
            Help = "Memory for the whole process, SIZE with K, M, G or T (default: that of the container or machine)",
        },
        new("instance.memtx.memory", ConfigKind.Size, null)
        {
            Flags = ["--memtx-memory"], Environment = ["PICODATA_MEMTX_MEMORY"], Help = "Memory for rows and indexes of user tables, SIZE with K, M, G or T (default: (memory limit - 256M) / 2, at least 64M)",
        },
        new("instance.memtx.system_memory", ConfigKind.Size, "256M")
        {
            Flags = ["--memtx-system-memory"], Environment = ["PICODATA_MEMTX_SYSTEM_MEMORY"], Help = "Memory for system tables",
        },
        new("instance.memtx.max_tuple_size", ConfigKind.Size, "16M")
        {
            Flags = ["--memtx-max-tuple-size"], Environment = ["PICODATA_MEMTX_MAX_TUPLE_SIZE"], Help = "Maximum size of a row",
        },
        new("instance.client_memory", ConfigKind.Size, null)
        {
            Flags = ["--client-memory"], Environment = ["PICODATA_CLIENT_MEMORY"],
            Help = "Memory for clients' messages, statements and results, SIZE with K, M, G or T (default: half of the work memory)",
        },
        new("instance.iproto.enabled", ConfigKind.Bool, "true") { Help = "Only true is accepted: instances need the port" },
        new("instance.iproto.listen", ConfigKind.Address, "127.0.0.1:3301")
        {
            Flags = ["--iproto-listen", "--listen", "-l"], Environment = ["PICODATA_IPROTO_LISTEN", "PICODATA_LISTEN"],
            Help = "Address for other instances, HOST:PORT",
        },
        new("instance.iproto.advertise", ConfigKind.Address, null)
        {
            Flags = ["--iproto-advertise", "--advertise"], Environment = ["PICODATA_IPROTO_ADVERTISE", "PICODATA_ADVERTISE"],
            Help = "Address announced to other instances (default: the one listened on)",
        },
        new("instance.iproto.tls.enabled", ConfigKind.Bool, "false") { Help = "Mutual TLS between instances; enable it on all instances or on none" },
        new("instance.iproto.tls.cert_file", ConfigKind.Path, null) { Help = "Certificate (PEM) presented to other instances, with its intermediate certificates" },
        new("instance.iproto.tls.key_file", ConfigKind.Path, null) { Help = "Private key (PEM) of that certificate" },
        new("instance.iproto.tls.ca_file", ConfigKind.Path, null) { Help = "CA certificates (PEM) that verify the other instances' certificates" },
        new("instance.iproto.tls.password_file", ConfigKind.Path, null) { Help = "File with the password of an encrypted key" },
        new("instance.http.enabled", ConfigKind.Bool, "true") { Help = "Open the HTTP port" },
        new("instance.http.listen", ConfigKind.Address, "127.0.0.1:5327")
        {
            Flags = ["--http-listen"], Environment = ["PICODATA_HTTP_LISTEN"], Help = "Address for the web UI, health probes and metrics, HOST:PORT",
        },
        new("instance.http.advertise", ConfigKind.Address, null) { Help = "HTTP address that the cluster shows (default: the one listened on)" },
        new("instance.http.kubernetes_probes", ConfigKind.Bool, "true") { Help = "Answer the probes live, ready and startup under /api/v1/health" },
        new("instance.http.table_metrics", ConfigKind.Bool, "true") { Help = "Include the name and size of each table in /metrics, which needs no login" },
        new("instance.http.page", ConfigKind.Bool, null)
        {
            Help = "Serve the web UI and the routes that need a login (default: true, unless the PostgreSQL port requires TLS or client certificates and this port does not)",
        },
        new("instance.http.tls.enabled", ConfigKind.Bool, "false") { Help = "HTTPS for all routes, including metrics and probes" },
        new("instance.http.tls.cert_file", ConfigKind.Path, null) { Help = "Certificate (PEM) presented to browsers, with its intermediate certificates" },
        new("instance.http.tls.key_file", ConfigKind.Path, null) { Help = "Private key (PEM) of that certificate" },
        new("instance.http.tls.ca_file", ConfigKind.Path, null) { Help = "CA certificates (PEM) that verify client certificates (default: clients need no certificate)" },
        new("instance.http.tls.password_file", ConfigKind.Path, null) { Help = "File with the password of an encrypted key" },
        new("instance.ldap.enabled", ConfigKind.Bool, "false") { Help = "An LDAP server checks the passwords of users created USING ldap" },
        new("instance.ldap.connect", ConfigKind.Address, null) { Help = "The LDAP server, HOST:PORT" },
        new("instance.ldap.dn_format", ConfigKind.Text, null) { Help = "The name to bind as, with $USER in place of the user's name" },
        new("instance.ldap.timeout", ConfigKind.Number, "10") { Help = "Seconds that a log-in waits for the LDAP server" },
        new("instance.ldap.tls.enabled", ConfigKind.Bool, "false") { Help = "Use TLS to the LDAP server, and verify its certificate" },
        new("instance.ldap.tls.method", ConfigKind.Text, "implicit") { Help = "implicit (LDAPS) or start_tls" },
        new("instance.ldap.tls.ca_file", ConfigKind.Path, null)
        {
            Help = "CA certificates (PEM) that verify the LDAP server (default: those that the system's ldap.conf names)",
        },
        new("instance.pgproto.enabled", ConfigKind.Bool, "true") { Help = "Open the port for PostgreSQL clients" },
        new("instance.pgproto.listen", ConfigKind.Address, "127.0.0.1:4327")
        {
            Flags = ["--pg-listen"], Environment = ["PICODATA_PG_LISTEN"], Help = "Address for PostgreSQL clients, HOST:PORT",
        },
        new("instance.pgproto.advertise", ConfigKind.Address, null)
        {
            Flags = ["--pg-advertise"], Environment = ["PICODATA_PG_ADVERTISE"], Help = "Address announced to PostgreSQL clients (default: the one listened on)",
        },
        new("instance.pgproto.tls.enabled", ConfigKind.Bool, "false") { Help = "Require TLS for PostgreSQL clients" },
        new("instance.pgproto.tls.cert_file", ConfigKind.Path, null) { Help = "Certificate (PEM) presented to clients, with its intermediate certificates (default: server.crt in the working directory)" },
        new("instance.pgproto.tls.key_file", ConfigKind.Path, null) { Help = "Private key (PEM) of that certificate (default: server.key in the working directory)" },
        new("instance.pgproto.tls.ca_file", ConfigKind.Path, null) { Help = "CA certificates (PEM) that verify client certificates (default: clients need no certificate)" },
        new("instance.pgproto.tls.password_file", ConfigKind.Path, null) { Help = "File with the password of an encrypted key" },
        new("instance.iproto_listen", ConfigKind.Address, null) { ReplacedBy = "instance.iproto.listen" },
        new("instance.iproto_advertise", ConfigKind.Address, null) { ReplacedBy = "instance.iproto.advertise" },
        new("instance.iproto_tls.enabled", ConfigKind.Bool, null) { ReplacedBy = "instance.iproto.tls.enabled" },
        new("instance.iproto_tls.cert_file", ConfigKind.Path, null) { ReplacedBy = "instance.iproto.tls.cert_file" },
        new("instance.iproto_tls.key_file", ConfigKind.Path, null) { ReplacedBy = "instance.iproto.tls.key_file" },
        new("instance.iproto_tls.ca_file", ConfigKind.Path, null) { ReplacedBy = "instance.iproto.tls.ca_file" },
        new("instance.listen", ConfigKind.Address, null) { ReplacedBy = "instance.iproto.listen" },
        new("instance.http_listen", ConfigKind.Address, null) { ReplacedBy = "instance.http.listen" },
        new("instance.https.enabled", ConfigKind.Bool, null) { ReplacedBy = "instance.http.tls.enabled" },
        new("instance.https.cert_file", ConfigKind.Path, null) { ReplacedBy = "instance.http.tls.cert_file" },
        new("instance.https.key_file", ConfigKind.Path, null) { ReplacedBy = "instance.http.tls.key_file" },
        new("instance.https.password_file", ConfigKind.Path, null) { ReplacedBy = "instance.http.tls.password_file" },
        new("instance.pg.listen", ConfigKind.Address, null) { ReplacedBy = "instance.pgproto.listen" },
        new("instance.pg.advertise", ConfigKind.Address, null) { ReplacedBy = "instance.pgproto.advertise" },
        new("instance.pg.ssl", ConfigKind.Bool, null) { ReplacedBy = "instance.pgproto.tls.enabled" },
        new("instance.pg.cert_file", ConfigKind.Path, null) { ReplacedBy = "instance.pgproto.tls.cert_file" },
        new("instance.pg.key_file", ConfigKind.Path, null) { ReplacedBy = "instance.pgproto.tls.key_file" },
        new("instance.pg.ca_file", ConfigKind.Path, null) { ReplacedBy = "instance.pgproto.tls.ca_file" },
    ];

    /// <summary>Keys under <c>cluster.tier.NAME</c>.</summary>
    public static readonly IReadOnlyList<ConfigParameter> OfTier =
    [
        new("replication_factor", ConfigKind.Byte, null) { Help = "Instances in each replicaset (default: cluster.default_replication_factor)" },
        new("bucket_count", ConfigKind.Unsigned, null) { Help = "Number of buckets for sharded tables; 0: the tier holds no sharded rows (default: cluster.default_bucket_count)" },
        new("can_vote", ConfigKind.Bool, "true") { Help = "Whether the tier's instances may vote in Raft elections" },
        new("replication_mode", ConfigKind.ReplicationMode, "sync") { Help = "sync: a commit waits for all members that are in sync; async: a failover may lose the last commits" },
        new("wal_mode", ConfigKind.WalMode, "fsync") { Help = "fsync: a commit waits for the disk; write: a power loss may lose the last commits" },
        new("survive", ConfigKind.Text, null) { Help = "The failure domain key in which the members of a replicaset must differ (default: all keys)" },
        new("min_in_sync", ConfigKind.Byte, "1") { Help = "Writes are refused while fewer members are in sync; ALTER SYSTEM changes it later" },
    ];

    public static ConfigParameter? Find(string path) =>
        All.Concat(OriginalKeys.All).FirstOrDefault(parameter => parameter.Path == path) ?? PluginListener.Find(path);
}
