using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// Describes a statement without the home, for drivers that ask for its types before they bind it (docs/internals/direct.md).
/// Only the holder of a lease answers, because only its definitions are known to be current. Thread-safe.
/// </summary>
internal sealed class DirectDescriptions(IDirectPlaces places)
{
    /// <summary>The answer has the ParameterDescription, and the RowDescription or NoData.</summary>
    /// <param name="forwards">False when another instance has sent the request.</param>
    /// <param name="block">The client's open block; null for none.</param>
    public async ValueTask<DirectReply> RunAsync(DirectRequest request, bool forwards, ClientBlock? block = null)
    {
        if (places.Sessions?.Rent(request.Profile, request.Block) is not { } session)
        {
            return default;
        }

        DirectOwner? holder;
        try
        {
            IDirectTicket? ticket = places.OwnRows?.Begin();
            if (ticket?.WaitForChanges([]) is { } change)
            {
                await change.ConfigureAwait(false);
                ticket = ticket.Rows.Begin();
            }

            if (await session.PlanAsync(request.Text).ConfigureAwait(false) is not { } statement)
            {
                return DirectReply.Left(session.Reason);
            }

            // The home keeps a literal such as 'now' from Parse until Bind.
            if (statement.IsOfMoment)
            {
                return DirectReply.Left(HomeReason.Function);
            }

            if (ticket?.Version is not null)
            {
                return Describe(statement);
            }

            holder = !forwards ? null
                : statement.Replicaset is { } placed ? places.PrimaryOf(placed)
                : block?.LastOwner ?? places.Nearest ?? places.AnyOwner;
        }
        finally
        {
            session.GiveBack();
        }

        return holder is { IsHere: false } ? await AskAsync(holder, request).ConfigureAwait(false) : default;
    }

    /// <summary>Reads an answer of <see cref="RunAsync"/>.</summary>
    public static ToldTypes Read(ReadOnlySpan<byte> answer)
    {
        const int originBytes = sizeof(int) + sizeof(short), layoutBytes = sizeof(short) + sizeof(int) + sizeof(short);
        var message = new MessageParser(answer);
        message.Take(HomeMessages.HeadBytes);
        uint[] parameters = message.ParameterOids();
        message.Take(HomeMessages.HeadBytes);
        var columns = new (string Name, uint Oid)[message.IsAtEnd ? 0 : message.UInt16()];
        for (int i = 0; i < columns.Length; i++)
        {
            columns[i].Name = message.CString();
            message.Take(originBytes);
            columns[i].Oid = (uint)message.Int32();
            message.Take(layoutBytes);
        }

        return new ToldTypes(parameters, columns);
    }

    /// <summary>The statement may not need that replicaset at all, so a silent one is soon given up.</summary>
    private async ValueTask<DirectReply> AskAsync(DirectOwner holder, DirectRequest request)
    {
        Task<DirectReply> asking = places.SendAsync(holder.Address, request, writes: false).AsTask();
        await ((Task)asking.WaitAsync(places.BlockTime, places.Time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return asking.IsCompletedSuccessfully ? asking.Result : default;
    }

    private static DirectReply Describe(DirectStatement statement)
    {
        using var writer = new FrameWriter();
        writer.ParameterDescription(statement.ParameterTypes);
        writer.RowDescription(statement.Columns, []);
        return new DirectReply(writer.Written.ToArray()) { Shape = statement.Shape };
    }
}
