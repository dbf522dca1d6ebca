using Picodata.Cluster;
using Picodata.PgWire;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// Gathers <see cref="DirectWork"/> from all instances. The call has no arguments. Its answer is an array of three flat arrays.
/// A client has its session's key, text, start, end, replicaset, ticket, the block's start and whether it has failed. Times are ticks,
/// and 0 or an empty string means none. A lock has its ticket, space and mode. A wait has the tickets of its waiter and its holder.
/// </summary>
internal static class DirectWorkCalls
{
    public const string Procedure = ".proc_direct_work";

    /// <summary>Characters of a statement's text, as PostgreSQL's default <c>track_activity_query_size</c> in bytes.</summary>
    private const int LongestText = 1024;

    private const int ClientFields = 8, LockFields = 3, WaitFields = 2;

    private static readonly ReadOnlyMemory<byte> NoArguments = new byte[] { 0x90 };

    /// <summary>Asks the instances that are online. Asks nobody while no statement can be direct.</summary>
    public static async Task<DirectWork> GatherAsync(InstanceContext here, Membership member, string[] skipped, CancellationToken cancel)
    {
        ClusterModel model = member.Model;
        var work = new DirectWork();
        if (!model.OtherHolders.Any() || !Membership.AllKnow(model, ClusterFeature.ClusterRestores))
        {
            return work;
        }

        foreach ((string instance, ReadOnlyMemory<byte> answer) in
            await OnlineInstances.AskAsync(here, model, skipped, Procedure, NoArguments, cancel).ConfigureAwait(false))
        {
            if (answer.IsEmpty)
            {
                work.Silent.Add(instance);
            }
            else
            {
                Read(answer.Span, instance, work);
            }
        }

        return work;
    }

    /// <summary>This instance's answer.</summary>
    public static ReadOnlyMemory<byte> Answer(DirectStatements statements)
    {
        DirectWork work = statements.Describe();
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(3);
        writer.WriteArrayHead(work.Clients.Count * ClientFields);
        work.Clients.ForEach(client => Write(client, writer));
        writer.WriteArrayHead(work.Locks.Count * LockFields);
        foreach (TicketLock held in work.Locks)
        {
            writer.WriteInt64(held.Ticket);
            writer.WriteUInt64(held.SpaceId);
            writer.WriteInt64((int)held.Mode);
        }

        writer.WriteArrayHead(work.Waits.Count * WaitFields);
        foreach (TicketWait wait in work.Waits)
        {
            writer.WriteInt64(wait.Waiter);
            writer.WriteInt64(wait.Holder);
        }

        return writer.WrittenMemory;
    }

    private static void Write(DirectActivity client, MsgPackWriter writer)
    {
        string text = client.Query;
        writer.WriteInt64(client.SessionKey);
        writer.WriteString(text.Length <= LongestText ? text : text[..(LongestText - (char.IsLowSurrogate(text[LongestText]) ? 1 : 0))]);
        writer.WriteInt64(client.StartedAt.UtcTicks);
        writer.WriteInt64(client.EndedAt?.UtcTicks ?? 0);
        writer.WriteString(client.Replicaset ?? "");
        writer.WriteInt64(client.LockTicket);
        writer.WriteInt64(client.BlockStartedAt?.UtcTicks ?? 0);
        writer.WriteBoolean(client.IsFailed);
    }

    private static void Read(ReadOnlySpan<byte> answer, string instance, DirectWork work)
    {
        var reader = new MsgPackReader(answer);
        reader.ReadArrayHead();
        for (int left = reader.ReadArrayHead() / ClientFields; left > 0; left--)
        {
            work.Clients.Add(new DirectActivity(reader.ReadInt64(), reader.ReadString(), TimeOf(reader.ReadInt64())!.Value)
            {
                Instance = instance,
                EndedAt = TimeOf(reader.ReadInt64()),
                Replicaset = reader.ReadString() is { Length: > 0 } replicaset ? replicaset : null,
                LockTicket = reader.ReadInt64(),
                BlockStartedAt = TimeOf(reader.ReadInt64()),
                IsFailed = reader.ReadBoolean(),
            });
        }

        for (int left = reader.ReadArrayHead() / LockFields; left > 0; left--)
        {
            work.Locks.Add(new TicketLock(reader.ReadInt64(), reader.ReadUInt32(), (TableLockMode)reader.ReadInt64()));
        }

        for (int left = reader.ReadArrayHead() / WaitFields; left > 0; left--)
        {
            work.Waits.Add(new TicketWait(reader.ReadInt64(), reader.ReadInt64()));
        }
    }

    private static DateTimeOffset? TimeOf(long ticks) => ticks == 0 ? null : new DateTimeOffset(ticks, TimeSpan.Zero);
}
