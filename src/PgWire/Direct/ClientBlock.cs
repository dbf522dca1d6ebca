using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>One direct block at its client's instance (docs/internals/direct.md). Used by one thread at a time.</summary>
/// <param name="profile">Of the client's session.</param>
internal sealed class ClientBlock(DirectStatements direct, byte[] profile, BlockState begun)
{
    private static readonly DirectText NoText = new("", null);

    private DirectOwner? owner;

    public BlockState State { get; private set; } = begun;

    /// <summary>Gives the statement's answer; null when the home has to take the block over, and run it.</summary>
    public async ValueTask<byte[]?> RunAsync(DirectRequest request)
    {
        if (await direct.RouteAsync(request).ConfigureAwait(false) is not var (place, writes) || (owner is not null && owner != place)
            || await direct.StepAsync(place, request with { Block = State }).ConfigureAwait(false) is not { } answer)
        {
            return null;
        }

        owner = place;
        State = State with { Statements = State.Statements + 1, Owner = place.Replicaset, HasWritten = State.HasWritten || writes, LastText = request.Text.Sql };
        return answer;
    }

    /// <summary>Gives nothing for a success, else an ErrorResponse; null when the home has to take the block over, and commit it.</summary>
    public ValueTask<byte[]?> CommitAsync() => State.HasWritten ? EndAsync(commits: true) : new ValueTask<byte[]?>(Leave(commits: true));

    /// <summary>Ends a block whose end cannot fail: nobody waits for the owner. Gives an empty answer.</summary>
    public byte[] Leave(bool commits)
    {
        _ = EndAsync(commits).AsTask();
        return [];
    }

    private ValueTask<byte[]?> EndAsync(bool commits) =>
        owner is null ? default : direct.StepAsync(owner, new DirectRequest(profile, NoText, default, Describes: false, IsLimited: false) { Block = State, Commits = commits });
}
