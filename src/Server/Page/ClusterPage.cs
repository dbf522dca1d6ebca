namespace Picodata.Server;

/// <summary>
/// What an instance does for the page and the routes under <c>/api/v1</c>, its own and those of other instances (docs/internals/web-ui.md). It has no loop and no timer:
/// everything here runs because a request has come.
/// </summary>
internal sealed class ClusterPage
{
    private readonly InstanceContext here;
    private readonly Membership member;
    private readonly OwnLook own;
    private readonly VisitorSql visitorSql;
    private readonly SpaceSizes sizes;
    private readonly HomeDesk desk;

    public ClusterPage(InstanceContext here, Membership member, InstanceRows rows, InstanceSql sql, InstanceBackups backups, InstanceKnowledge knowledge)
    {
        this.here = here;
        this.member = member;
        var users = new PageUsers(here, member, rows, sql.Engine, sql.Logins);
        var shelf = new ShelfLook(here, member, backups);
        own = new OwnLook(here, member, rows, knowledge.Status);
        visitorSql = new VisitorSql(here, member, sql);
        sizes = new SpaceSizes(here, member, rows);
        desk = new HomeDesk(here, member, visitorSql, users, shelf, new BackupJobs(here, backups.Trial, shelf), sizes);
        Home = new HomeCalls(here, member, desk, shelf);
        Sessions = new PageSessions(here, member, users, Home);
        Pictures = new PictureSource(here, member, new MemberLooks(here, member, own));
        Original = new OriginalRoutes(here, member, Pictures, own, knowledge.Facts, knowledge.Plugins);
    }

    public PageSessions Sessions { get; }

    public PictureSource Pictures { get; }

    public OriginalRoutes Original { get; }

    public HomeCalls Home { get; }

    /// <summary>False until the instance knows its place in a cluster.</summary>
    public bool HasCluster => member.CatalogIfOpen is not null && member.SelfIfKnown is not null;

    /// <summary>What peers may ask.</summary>
    public void Serve()
    {
        visitorSql.OpenDoor();
        here.Services.Add(
            SpaceSizes.Procedure, (arguments, _) => PeerJson.AnswerAsync(arguments, (bool _) => Task.FromResult(sizes.Measure())));
        here.Services.Add(OwnLook.Procedure, (arguments, _) => PeerJson.AnswerAsync(arguments, (bool _) => Task.FromResult(own.Look())));
        here.Services.Add(OwnLook.SettingsProcedure, (arguments, _) => PeerJson.AnswerAsync(arguments, (bool _) => Task.FromResult(own.Settings())));
        here.Services.Add(HomeDesk.Procedure, (arguments, cancel) => PeerJson.AnswerAsync(arguments, (HomeOrder order) => desk.AnswerAsync(order, cancel)));
        here.Services.Add(PageSessions.Procedure, (arguments, _) => PeerJson.AnswerAsync(arguments, (TokenUse use) => Task.FromResult(Sessions.Answer(use))));
    }
}

/// <summary>Where an instance's sessions run, and who counts their log-ins.</summary>
internal sealed record InstanceSql(SqlInRole Role, SwitchedEngine Engine, ClusterLogins Logins);

/// <summary>Who tells <c>picodata status</c> and the system functions of the cluster.</summary>
internal sealed record InstanceKnowledge(StatusDesk Status, ClusterFacts Facts, Func<Sql.PluginState> Plugins);
