using System.Globalization;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>What the audit log hears of an instance (docs/operate/audit.md): its own life, members that come, go and change, and what committed transactions have changed for everybody.</summary>
internal sealed class InstanceAudit(InstanceContext here, Membership member)
{
    public const string Admin = "admin";

    private readonly Channel<CommittedNews> heard = Channel.CreateUnbounded<CommittedNews>(new UnboundedChannelOptions { SingleReader = true });

    private ClusterModel? auditedModel;

    /// <param name="News">See <see cref="AuditNews"/>.</param>
    /// <param name="Number">Of the commit that has brought them: it is told when that is durable.</param>
    private sealed record CommittedNews(Database Database, long Number, byte[] News);

    /// <summary>The audit log of sessions on a database that this instance writes.</summary>
    private sealed class AuditOfCommits(InstanceContext here, ChannelWriter<CommittedNews> heard, Database database) : IAuditLog
    {
        public bool IsOn => here.Audit.IsOn;

        public void Tell(AuditEvent what) => here.Audit.Tell(what);

        /// <summary>They go through the log: whoever has the transaction hears what it has done, and by whom.</summary>
        public void TellEverywhere(IReadOnlyList<AuditEvent> changes)
        {
            byte[] news = AuditNews.Encode(here.Time.GetLocalNow(), changes);
            long number = 0;
            try
            {
                number = database.Announce(news);
            }
            catch (DbException refused)
            {
                here.Log.LogWarning("{Count} changes are recorded only in the audit log of this instance: {Reason}", changes.Count, refused.Message);
            }

            heard.TryWrite(new CommittedNews(database, number, news));
        }
    }

    /// <summary>The audit log of sessions on a database that this instance writes.</summary>
    public IAuditLog Of(Database database) => new AuditOfCommits(here, heard.Writer, database);

    /// <summary>Changes that come through the log of a database are told when they are committed.</summary>
    public void Listen(Database database) => database.ListenToNews((news, number) => heard.Writer.TryWrite(new CommittedNews(database, number, news)));

    public async Task TellNewsAsync(CancellationToken cancel)
    {
        try
        {
            while (await heard.Reader.WaitToReadAsync(cancel))
            {
                await AuditHeardAsync(cancel);
            }
        }
        finally
        {
            await AuditHeardAsync(cancel);
        }
    }

    /// <summary>An instance that stops does not wait any more; it tells all the same.</summary>
    private async Task AuditHeardAsync(CancellationToken cancel)
    {
        while (heard.Reader.TryRead(out CommittedNews? news))
        {
            if (!here.Audit.IsOn)
            {
                continue;
            }

            string? doubt = null;
            try
            {
                await news.Database.WaitCommittedAsync(news.Number, cancel);
            }
            catch (Exception unknown) when (unknown is DbException or ObjectDisposedException or OperationCanceledException)
            {
                doubt = unknown.Message;
            }

            (DateTimeOffset moment, IReadOnlyList<AuditEvent> changes) = AuditNews.Decode(news.News);
            foreach (AuditEvent change in changes)
            {
                here.Audit.Tell(doubt is null ? change : change with { Fields = [.. change.Fields, ("uncertain", doubt)] }, moment);
            }
        }
    }

    /// <summary>The instance knows who it is.</summary>
    /// <param name="reason">Of its activation: boot, join or wakeup.</param>
    public void TellEntry(string reason)
    {
        here.Audit.Identify(member.Self.RaftId, member.Boots);
        bool isNew = reason != "wakeup";
        if (isNew)
        {
            TellMember("join_instance", AuditSeverity.Low, member.Self, $"instance `{member.Self.Name}` has joined the cluster");
            TellMember("create_local_db", AuditSeverity.Low, member.Self, $"local database created on `{member.Self.Name}`");
        }
        else
        {
            TellMember("recover_local_db", AuditSeverity.Low, member.Self, $"local database recovered on `{member.Self.Name}`");
        }

        TellMember("connect_local_db", AuditSeverity.Low, member.Self, $"local database connected on `{member.Self.Name}`");
        auditedModel = member.Model;
    }

    /// <summary>Every instance tells what has become of all. States that nobody has seen between two looks are not told.</summary>
    public void TellMembers(ClusterModel model)
    {
        if (!here.Audit.IsOn)
        {
            return;
        }

        ClusterModel before = auditedModel!;
        auditedModel = model;
        foreach (InstanceRow row in model.Instances.Values)
        {
            InstanceRow? old = before.Instances.GetValueOrDefault(row.Name) is { } named && named.Uuid == row.Uuid ? named : null;
            if (old is null && row.Uuid != member.Self.Uuid)
            {
                TellMember("join_instance", AuditSeverity.Low, row, $"instance `{row.Name}` has joined the cluster");
            }

            if (old?.TargetState != row.TargetState)
            {
                TellMember("change_target_state", AuditSeverity.Low, row, $"target state of instance `{row.Name}` changed to {row.TargetState}", ("new_state", row.TargetState.ToString()));
            }

            if (old?.CurrentState != row.CurrentState)
            {
                TellMember("change_current_state", AuditSeverity.Medium, row, $"current state of instance `{row.Name}` changed to {row.CurrentState}", ("new_state", row.CurrentState.ToString()));
            }

            if (row.IsExpelled && old?.IsExpelled != true)
            {
                TellMember("expel_instance", AuditSeverity.Low, row, $"instance `{row.Name}` was expelled from the cluster");
            }
        }
    }

    public void TellMember(string title, AuditSeverity severity, InstanceRow row, string message, params (string Name, string Value)[] fields) =>
        here.Audit.Tell(new AuditEvent(title, severity, Admin, message)
        {
            Fields = [("instance_name", row.Name), ("raft_id", row.RaftId.ToString(CultureInfo.InvariantCulture)), .. fields],
        });
}
