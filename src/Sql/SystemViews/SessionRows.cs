using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>What sessions tell: settings, activity, locks, prepared statements, cursors.</summary>
internal static class SessionRows
{
    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["pg_settings"] = Settings;
        rows["pg_stat_activity"] = Activity;
        rows["pg_stat_ssl"] = scan => scan.Session.Sessions.Select(session => scan.Row().Set("pid", session.ProcessId).Done());
        rows["pg_locks"] = scan => Locks(scan).Concat(Advisory(scan));
        rows["pg_prepared_statements"] = Prepared;
        rows["pg_prepared_xacts"] = PreparedTransactions;
        rows["pg_cursors"] = Cursors;
        rows["pg_timezone_names"] = TimeZones;
    }

    private static IEnumerable<Datum[]> Settings(SystemScan scan)
    {
        foreach (SettingEntry setting in scan.Session.Settings.OrderBy(setting => setting.Name, StringComparer.OrdinalIgnoreCase))
        {
            // seed reads "unavailable", and the Prometheus exporter stops at a real that is no number
            string type = setting.Name == "seed" ? "string" : setting.Type;
            RowBuilder row = scan.Row()
                .Set("name", setting.Name)
                .Set("setting", setting.Value)
                .Set("unit", setting.Unit)
                .Set("category", setting.Category)
                .Set("short_desc", setting.Description)
                .Set("context", setting.Context)
                .Set("vartype", type)
                .Set("source", setting.Source)
                .Set("min_val", setting.Minimum)
                .Set("max_val", setting.Maximum)
                .Set("boot_val", setting.BootValue ?? setting.Value)
                .Set("reset_val", setting.ResetValue ?? setting.Value)
                .Set("pending_restart", false);
            yield return (setting.Values is null ? row : row.SetArray("enumvals", setting.Values)).Done();
        }
    }

    private static IEnumerable<Datum[]> Activity(SystemScan scan)
    {
        foreach (SessionEntry session in scan.Session.Activity.OrderBy(session => session.ProcessId))
        {
            (string? address, long? port) = Split(session.RemoteAddress);
            RoleEntry? role = scan.Session.Roles.FirstOrDefault(role => role.Name == session.User);
            RowBuilder row = scan.Row()
                .Set("datid", NamespaceRows.DatabaseOid(scan.Catalog, session.Database))
                .Set("datname", session.Database)
                .Set("pid", session.ProcessId)
                .Set("usesysid", role is null ? Datum.Null : Datum.Int(CatalogOids.Role(role.Id)))
                .Set("usename", session.User)
                .Set("application_name", session.ApplicationName)
                .Set("query", session.Query);
            yield return session.IsHidden ? row.Done() : row
                .Set("client_addr", address)
                .Set("client_port", port is long number ? Datum.Int(number) : Datum.Int(-1))
                .Set("backend_start", Datum.Timestamp(session.StartedAt))
                .Set("xact_start", Time(session.TransactionStart))
                .Set("query_start", Time(session.QueryStart))
                .Set("state_change", Time(session.StateChange))
                .Set("wait_event_type", session.IsWaiting ? "Lock" : session.State == "active" ? null : "Client")
                .Set("wait_event", session.IsWaiting ? session.AwaitedLock : session.State == "active" ? null : "ClientRead")
                .Set("state", session.State)
                .Set("backend_type", "client backend")
                .Done();
        }
    }

    private static IEnumerable<Datum[]> Locks(SystemScan scan)
    {
        foreach (LockEntry held in scan.Session.Locks)
        {
            yield return scan.Row()
                .Set("locktype", "relation")
                .Set("database", NamespaceRows.DatabaseOid(scan.Catalog, scan.Database))
                .Set("relation", held.TableOid)
                .Set("virtualtransaction", $"{held.ProcessId}/0")
                .Set("pid", PidOfHolder(held.ProcessId))
                .Set("mode", held.Mode)
                .Set("granted", held.IsGranted)
                .Set("fastpath", false)
                .Done();
        }
    }

    private static IEnumerable<Datum[]> Advisory(SystemScan scan)
    {
        foreach (((long key, bool isPair, uint database), int processId, bool isShared, bool isGranted) in scan.Session.AdvisoryLocks.Describe())
        {
            yield return scan.Row()
                .Set("locktype", "advisory")
                .Set("database", database == scan.Catalog.Path.Database ? NamespaceRows.DatabaseOid(scan.Catalog, scan.Database) : database)
                .Set("classid", (uint)(key >> 32))
                .Set("objid", (uint)key)
                .Set("objsubid", isPair ? 2 : 1)
                .Set("virtualtransaction", $"{processId}/0")
                .Set("pid", PidOfHolder(processId))
                .Set("mode", isShared ? "ShareLock" : "ExclusiveLock")
                .Set("granted", isGranted)
                .Set("fastpath", false)
                .Done();
        }
    }

    private static IEnumerable<Datum[]> Prepared(SystemScan scan)
    {
        foreach (PreparedEntry statement in scan.Session.PreparedStatements)
        {
            yield return scan.Row()
                .Set("name", statement.Name)
                .Set("statement", statement.Statement)
                .Set("prepare_time", Datum.Timestamp(statement.PreparedAt))
                .SetArray("parameter_types", statement.ParameterTypes.Select(type => (long)type.Oid))
                .Set("from_sql", statement.FromSql)
                .Set("generic_plans", statement.Runs)
                .Set("custom_plans", 0)
                .Done();
        }
    }

    private static IEnumerable<Datum[]> PreparedTransactions(SystemScan scan) => scan.Session.PreparedTransactions.Select(prepared => scan.Row()
        .Set("transaction", prepared.Xid)
        .Set("gid", prepared.Name)
        .Set("prepared", Datum.Timestamp(prepared.PreparedAt))
        .Set("owner", prepared.Owner)
        .Set("database", prepared.Database)
        .Done());

    private static Datum PidOfHolder(int id) => id < 0 ? Datum.Null : Datum.Int(id);

    private static IEnumerable<Datum[]> Cursors(SystemScan scan)
    {
        foreach (CursorEntry cursor in scan.Session.Cursors)
        {
            yield return scan.Row()
                .Set("name", cursor.Name)
                .Set("statement", cursor.Statement)
                .Set("is_holdable", cursor.IsHoldable)
                .Set("is_binary", cursor.IsBinary)
                .Set("is_scrollable", cursor.IsScrollable)
                .Set("creation_time", Datum.Timestamp(cursor.CreatedAt))
                .Done();
        }
    }

    private static IEnumerable<Datum[]> TimeZones(SystemScan scan)
    {
        foreach (Types.SessionTimeZone zone in Types.ZoneDatabase.Current?.All ?? [])
        {
            Types.ZonePeriod period = zone.PeriodAt(scan.Now);
            yield return scan.Row()
                .Set("name", zone.Name)
                .Set("abbrev", period.Abbreviation)
                .Set("utc_offset", Datum.Interval(new Interval(0, 0, period.Offset * Types.Calendar.MicrosPerSecond)))
                .Set("is_dst", period.IsSummer)
                .Done();
        }
    }

    private static Datum Time(long? microseconds) => microseconds is long value ? Datum.Timestamp(value) : Datum.Null;

    private static (string? Address, long? Port) Split(string? remote)
    {
        int colon = remote?.LastIndexOf(':') ?? -1;
        return colon > 0 && long.TryParse(remote!.AsSpan(colon + 1), out long port)
            ? (remote![..colon].Trim('[', ']'), port)
            : (null, null);
    }
}
