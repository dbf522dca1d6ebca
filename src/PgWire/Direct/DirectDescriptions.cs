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
    public async ValueTask<DirectReply> RunAsync(DirectRequest request, bool forwards)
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

            holder = !forwards ? null : statement.Replicaset is { } placed ? places.PrimaryOf(placed) : places.Nearest ?? places.AnyOwner;
        }
        finally
        {
            session.GiveBack();
        }

        return holder is { IsHere: false } ? await places.SendAsync(holder.Address, request, writes: false).ConfigureAwait(false) : default;
    }

    private static DirectReply Describe(DirectStatement statement)
    {
        using var writer = new FrameWriter();
        writer.ParameterDescription(statement.ParameterTypes);
        writer.RowDescription(statement.Columns, []);
        return new DirectReply(writer.Written.ToArray()) { Shape = statement.Shape };
    }
}
