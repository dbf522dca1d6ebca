using Picodata.Core;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>Takes the page's orders to the home's primary, which may be this instance. Thread-safe.</summary>
internal sealed class HomeCalls(InstanceContext here, Membership member, HomeDesk desk, ShelfLook shelf)
{
    /// <summary>Room for a disk with backups that hangs.</summary>
    private static readonly TimeSpan Limit = BackupShelfView.Limit + TimeSpan.FromSeconds(5);

    /// <summary>503 at once when there is no primary: a page asks again by itself.</summary>
    public async Task<HomeAnswer> AskAsync(HomeOrder order, CancellationToken cancel)
    {
        if (member.HomePrimaryAddress() is not { } address)
        {
            return await desk.AnswerAsync(order, cancel);
        }

        try
        {
            return await PeerJson.CallAsync<HomeOrder, HomeAnswer>(here.Network, address, HomeDesk.Procedure, order, Limit, cancel);
        }
        catch (PeerException failed)
        {
            throw HttpRefusal.Unavailable($"the primary of {member.Model.DataReplicaset} did not answer the web UI's request: {failed.Message}");
        }
    }

    /// <summary>Without a primary, those that this instance finds: that is when somebody looks for one to restore.</summary>
    public async Task<BackupsAnswer> ListBackupsAsync(HomeOrder order, CancellationToken cancel)
    {
        try
        {
            return (await AskAsync(order, cancel)).Backups!;
        }
        catch (HttpRefusal refusal) when (refusal.Status == 503)
        {
            return await shelf.TellAsync(order.Visitor, isPrimary: false, job: null, cancel);
        }
    }

    /// <inheritdoc cref="HomeDesk.WhyEnded"/>
    public HttpRefusal? WhyEnded(UserStanding? standing, Visitor visitor) => desk.WhyEnded(standing, visitor);
}
