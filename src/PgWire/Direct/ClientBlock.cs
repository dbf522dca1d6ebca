using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>One direct block at its client's instance (docs/internals/direct.md). Used by one thread at a time.</summary>
/// <param name="profile">Of the client's session.</param>
internal sealed class ClientBlock(DirectStatements direct, byte[] profile, BlockState begun)
{
    private static readonly DirectText NoText = new("", null);

    private readonly List<(DirectOwner Owner, BlockPart Part)> parts = [];
    private string lastText = begun.LastText;

    /// <summary>What the home needs to take it over.</summary>
    public BlockState State => begun with { Parts = parts.ConvertAll(known => known.Part), LastText = lastText };

    /// <summary>Gives the statement's answer; null when the home has to take the block over, and run it.</summary>
    public async ValueTask<byte[]?> RunAsync(DirectRequest request)
    {
        request = request with { Block = begun };
        if (await direct.RouteAsync(request).ConfigureAwait(false) is not var (owner, statement))
        {
            return null;
        }

        int at = parts.FindIndex(known => known.Part.Owner == owner.Replicaset);
        BlockPart part = at < 0 ? new BlockPart(owner.Replicaset, 0, HasWritten: false) : parts[at].Part;
        request = request with { Statements = part.Statements };
        if (await direct.StepAsync(owner, request, writes: false).ConfigureAwait(false) is not { } answer)
        {
            statement.NoteLeft();
            return null;
        }

        (part, lastText) = (part with { Statements = part.Statements + 1, HasWritten = part.HasWritten || statement.Writes }, request.Text.Sql);
        if (at < 0)
        {
            parts.Add((owner, part));
        }
        else
        {
            parts[at] = (owner, part);
        }

        return answer;
    }

    /// <summary>Gives nothing for a success, else an ErrorResponse; null when the home has to take the block over, and commit it.</summary>
    public async ValueTask<byte[]?> CommitAsync()
    {
        // this instance decides when it can: that saves a round trip
        int here = parts.FindIndex(known => known is { Part.HasWritten: true, Owner.Address: "" }), at = here >= 0 ? here : parts.FindIndex(known => known.Part.HasWritten);
        if (at < 0)
        {
            return Leave(commits: true);
        }

        (DirectOwner decider, BlockPart own) = parts[at];
        BlockPart[] others = parts.Count == 1 ? [] : [.. parts.Select(known => known.Part).Where(part => part.HasWritten && part != own)];
        if (await direct.StepAsync(decider, EndOf(own, commits: true) with { Others = others }, writes: true).ConfigureAwait(false) is not { } error)
        {
            return null;
        }

        // a part that is prepared does not hear of this rollback: only the decider ends it
        parts.RemoveAll(known => known.Part == own || (known.Part.HasWritten && error.Length == 0));
        Leave(commits: false);
        return error;
    }

    /// <summary>Ends a block whose end cannot fail: nobody waits for the owners. Gives an empty answer.</summary>
    public byte[] Leave(bool commits)
    {
        foreach ((DirectOwner owner, BlockPart part) in parts)
        {
            // the block is counted once
            _ = direct.StepAsync(owner, EndOf(part, commits && part == parts[0].Part), writes: false).AsTask();
        }

        return [];
    }

    private DirectRequest EndOf(BlockPart part, bool commits) =>
        new(profile, NoText, default, Describes: false, IsLimited: false) { Block = begun, Statements = part.Statements, Commits = commits };
}
