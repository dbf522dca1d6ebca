using System.Globalization;
using Picodata.Sql;
using static Picodata.Server.RouteAccess;

namespace Picodata.Server;

/// <summary>All that the HTTP port answers. docs/reference/http.md is written from this table.</summary>
internal static class HttpRoutes
{
    public static readonly IReadOnlyList<HttpRoute> OfMonitoring =
    [
        Probe("/metrics", "Metrics in Prometheus's text format."),
        Probe("/api/v1/health/live", "200 while the process runs."),
        Probe("/api/v1/health/ready", "200 when clients may be sent here; else 503 with a `reason`."),
        Probe("/api/v1/health/startup", "Like `ready`, but also waits until the replicaset has all its members. After the first 200, always 200."),
    ];

    /// <summary>Made at the first request that is not monitoring's.</summary>
    public static IReadOnlyList<HttpRoute> OfPage => field ??= [.. OfPicodata(), .. Own(), .. Files()];

    /// <summary>The routes that Picodata has too.</summary>
    public static IReadOnlyList<HttpRoute> OfPicodata() =>
    [
        Get("/api/v1/config", Anybody, "Whether a login is required (always true).", _ => Task.FromResult(new ConfigAnswer(true))),
        Post("/api/v1/session", Anybody, "Logs in. After `auth_login_attempt_max` failures the user is locked out of HTTP, but not of SQL.", (HttpCall call, Credentials said) => call.Page.Sessions.LogInAsync(said, call.Address, call.Cancel)),
        Get("/api/v1/session", Token, "Exchanges the `refresh` token for new tokens.", async call => (await call.Page.Sessions.UseAsync(call.Authorization, TokenPurpose.Refresh, call.Cancel)).Tokens!),
        Get("/api/v1/cluster", User, "Counts and memory of the cluster. Memory is that of the primaries, in bytes; `capacityUsage` is percent.", call => call.Page.Original.ClusterAsync(call.Cancel)),
        Get("/api/v1/tiers", User, "Tiers, replicasets and instances. `isLeader` is the primary of a replicaset, `state` is that of its primary.", call => call.Page.Original.TiersAsync(call.Cancel)),
        Get("/api/v1/memory", User, "Memory by tier and replicaset.", call => call.Page.Original.MemoryAsync(call.Cancel)),
        Get(
            "/api/v1/instance/{uuid}", User, "One instance; 503 when it does not answer. Paths are empty for users other than admin. `replication` is keyed by `raftId`.",
            call => call.Page.Original.InstanceAsync(call.Part, call.Visitor!.IsAdmin, call.Cancel)),
        Get(
            "/api/v1/health/status", User,
            "This instance: `healthy`, `degraded` or `broken`. `commitedIndex` and `persistedIndex` repeat `appliedIndex`; `compactedIndex`, `limboOwner`, `pinned` and `garbage` are 0.",
            call => Task.FromResult(call.Page.Original.Health(call.Cancel))),
    ];

    /// <summary>What the page needs beyond.</summary>
    public static IReadOnlyList<HttpRoute> Own() =>
    [
        new("DELETE", "/api/v1/session", Token, "Logs out: invalidates all tokens of the `auth` token's session. Returns 204.", LogOutAsync),
        Get("/api/v1/picture", User, "The cluster as this instance sees it now, and what each loss would cost. Needs neither leader nor primary.", call => call.Page.Pictures.GetAsync(call.Cancel)),
        Get(
            "/api/v1/backups", User, "Backups, restorable points in time, and work in progress. Only admin sees `directory`, `archive` and `job`.",
            call => call.Page.Home.ListBackupsAsync(call.Order(HomeWork.ListBackups), call.Cancel)),
        Post(
            "/api/v1/backups", Admin, "Starts a `BACKUP` and returns immediately. `job` in the list of backups shows the result. 409 while another job runs.",
            async (HttpCall call, BackupRequest wish) => (await AskAsync(call, call.Order(wish.Incremental ? HomeWork.BackUpChanges : HomeWork.BackUp))).Job!),
        Post(
            "/api/v1/backups/{name}/verify", Admin, "Starts verifying a backup; with `restore`, also runs a test restore.",
            async (HttpCall call, VerifyRequest wish) => (await AskAsync(call, call.Order(wish.Restore ? HomeWork.RestoreOnTrial : HomeWork.Verify) with { Backup = call.Part })).Job!),
        Get("/api/v1/activity", User, "`pg_stat_activity` of the home's primary, as the user sees it in SQL. Another user's session has an empty `state`, and its times are 0.", async call => (await AskAsync(call, call.Order(HomeWork.ListSessions))).Sessions!),
        Post(
            "/api/v1/activity/{pid}/cancel", User, "`pg_cancel_backend`. With `start`, only if it still equals the session's `statementStart`.",
            (HttpCall call, SignalWish wish) => SignalAsync(call, HomeWork.Cancel, wish)),
        Post(
            "/api/v1/activity/{pid}/terminate", User, "`pg_terminate_backend`. With `start`, only if it equals the session's `sessionStart`.",
            (HttpCall call, SignalWish wish) => SignalAsync(call, HomeWork.Terminate, wish)),
        Get(
            "/api/v1/load", User,
            "Each instance's counters of ended statements, as in `/metrics`. Needs neither leader nor primary. `buckets` counts them by "
                + "duration, up to each of `bounds` (seconds) and above the last. `seconds` is their total time. For a rate, divide the "
                + "difference of two answers with the same `process` by that of `clock`. `counters` is null for a silent instance.",
            call => call.Page.Pictures.GetLoadAsync(call.Cancel)),
        Get(
            "/api/v1/statements", User,
            $"`pg_stat_statements` as the user sees it in SQL: the {StatementTotals.MostStatements} rows with the most total time. "
                + "Statements with hidden texts are summed by user and database, without `id` and `query`. Two answers are comparable "
                + "only if their `instances` and `warnings` are equal.",
            async call => (await AskAsync(call, call.Order(HomeWork.ListStatements))).Statements!),
        Get(
            "/api/v1/tables", User,
            $"The {TableSizes.MostTables} largest tables on which the user has a privilege, summed over the replicasets. "
                + "`?database=` chooses the database, and `?find=` a part of `schema.name`. `count` and `bytes` cover all matches. "
                + "`missing` names the replicasets that have not answered.",
            ListTablesAsync),
    ];

    /// <summary>The page itself.</summary>
    public static IReadOnlyList<HttpRoute> Files() =>
    [
        new("GET", "/", Anybody, "The web UI.", call => SiteFiles.WriteAsync(call.Context, "index.html")),
        new("GET", "/page/{file}", Anybody, "Scripts and styles of the web UI.", call => SiteFiles.WriteAsync(call.Context, call.Part)),
        new("GET", "/login", Anybody, "An address of Picodata's web UI; redirects to `/`.", LeadToPageAsync),
        new("GET", "/nodes", Anybody, "Redirects to `/`.", LeadToPageAsync),
    ];

    private static HttpRoute Probe(string path, string purpose) => new("GET", path, Monitoring, purpose, call => call.Monitoring(call.Context));

    private static HttpRoute Get<TAnswer>(string path, RouteAccess access, string purpose, Func<HttpCall, Task<TAnswer>> answer) =>
        new("GET", path, access, purpose, async call => await call.WriteAsync(await answer(call))) { Gives = typeof(TAnswer) };

    private static HttpRoute Post<TBody, TAnswer>(string path, RouteAccess access, string purpose, Func<HttpCall, TBody, Task<TAnswer>> answer) =>
        new("POST", path, access, purpose, async call => await call.WriteAsync(await answer(call, await call.ReadAsync<TBody>()))) { Takes = typeof(TBody), Gives = typeof(TAnswer) };

    private static Task<HomeAnswer> AskAsync(HttpCall call, HomeOrder order) => call.Page.Home.AskAsync(order, call.Cancel);

    private static async Task<SignalAnswer> SignalAsync(HttpCall call, HomeWork work, SignalWish wish) => int.TryParse(call.Part, NumberStyles.None, CultureInfo.InvariantCulture, out int pid)
        ? (await AskAsync(call, call.Order(work) with { Pid = pid, Start = wish.Start })).Signal!
        : throw HttpRefusal.BadRequest($"\"{call.Part}\" is not a valid session pid");

    private static async Task<TablesAnswer> ListTablesAsync(HttpCall call)
    {
        HomeOrder order = call.Order(HomeWork.ListTables) with { Database = call.Parameter("database"), Find = call.Parameter("find") };
        return (await AskAsync(call, order)).Tables!;
    }

    private static async Task LogOutAsync(HttpCall call)
    {
        await call.Page.Sessions.UseAsync(call.Authorization, TokenPurpose.LogOut, call.Cancel);
        call.Context.Response.StatusCode = 204;
    }

    private static Task LeadToPageAsync(HttpCall call)
    {
        call.Context.Response.Redirect("./");
        return Task.CompletedTask;
    }
}
