using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// Runs direct reads of spread tables at replicas, where <c>read_preference</c> allows it (docs/internals/replica-reads.md).
/// After a reply without an answer, the caller turns to the primary. Thread-safe.
/// </summary>
internal sealed class ReplicaReads(IDirectPlaces places)
{
    /// <summary>False for most requests, and cheap. A block stays at primaries, because it may write later.</summary>
    public static bool MayTake(DirectRequest request) =>
        request.Block is null && DirectSessions.MayPreferReplica(request.Profile, request.Text.Sql);

    /// <param name="isChosen">Another instance has sent the request. It may have taken this one for the primary.</param>
    public async ValueTask<DirectReply> RunAsync(DirectRequest request, bool isChosen)
    {
        if (places.Sessions?.Rent(request.Profile, block: null) is not { } session)
        {
            return default;
        }

        (DirectOwner? replica, DirectReply reply) = (null, default);
        DirectStatement statement;
        try
        {
            IDirectTicket? ticket = places.ReplicaRows?.Begin();
            var call = new DirectCall(session, request);
            if (await call.BindAsync().ConfigureAwait(false) is not { Bucket: { } bucket } bound
                || session.ReaderOf(bound.Statement, bound.Parameters) is not (not Reader.Leader and var reader)
                || (!isChosen && (replica = places.ReplicaOf(bound.Statement.Tables[0], bucket, reader)) is null))
            {
                return default;
            }

            statement = bound.Statement;
            if (replica is not null)
            {
                if (!statement.TryReplica())
                {
                    return default;
                }

                request.NoteOwner(replica);
            }

            if (replica is not { IsHere: false } && ticket is not null)
            {
                reply = await call.RunAsync(bound, ticket, CancellationToken.None).ConfigureAwait(false);
            }
        }
        finally
        {
            session.GiveBack();
        }

        if (replica is not null)
        {
            reply = replica.IsHere ? reply : await places.SendAsync(replica.Address, request, writes: false).ConfigureAwait(false);
            statement.NoteReplicaReply(reply.Answer is null ? reply.Reason : null);
        }

        return reply;
    }
}
