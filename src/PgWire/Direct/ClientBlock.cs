using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>One direct block at its client's instance (docs/internals/direct.md). Used by one thread at a time.</summary>
/// <param name="profile">Of the client's session.</param>
internal sealed class ClientBlock(DirectStatements direct, byte[] profile, BlockState begun)
{
    /// <summary>A block is handed over when it is as old as so many <see cref="IDirectPlaces.BlockTime"/>s, even if it is busy.</summary>
    private const int LongestLife = 15;

    private const int MostSavepoints = 64;

    private static readonly DirectText NoText = new("", null);

    /// <summary>An owner is null when another one has begun the part, and this instance knows no primary there.</summary>
    private readonly List<(DirectOwner? Owner, BlockPart Part)> parts = [];
    private readonly List<BlockSavepoint> savepoints = [];
    private readonly long begunAt = direct.Places.Time.GetTimestamp();
    private long steppedAt = direct.Places.Time.GetTimestamp();

    /// <summary>With its settings.</summary>
    private BlockState state = begun;
    private string lastText = begun.LastText;

    /// <summary>What the home needs to take it over.</summary>
    public BlockState State => state with { Parts = parts.ConvertAll(known => known.Part), Savepoints = savepoints, LastText = lastText };

    public (Guid Id, DateTimeOffset StartedAt) Name => (state.Id, state.StartedAt);

    /// <summary>The owner of its newest part; null when it has none.</summary>
    public DirectOwner? LastOwner => parts.Count == 0 ? null : parts[^1].Owner;

    /// <summary>The time until it has to be handed over, unless another statement comes. Any thread may ask.</summary>
    public TimeSpan TimeLeft
    {
        get
        {
            (TimeProvider time, TimeSpan idle) = (direct.Places.Time, direct.Places.BlockTime);
            TimeSpan ofStep = idle - time.GetElapsedTime(steppedAt), ofLife = (idle * LongestLife) - time.GetElapsedTime(begunAt);
            return ofStep < ofLife ? ofStep : ofLife;
        }
    }

    /// <summary>True when the session would resolve the names of a Parse differently before the hand-over than after it.</summary>
    public bool HasOwnPath => state.Settings.Any(setting => setting.Name == "search_path");

    /// <summary>After a reply without an answer, the home has to take the block over, and run the statement.</summary>
    public ValueTask<DirectReply> RunAsync(DirectRequest request, DirectDraws draws)
    {
        if (request.OnlyDescribes)
        {
            NoteStep(request.Text.Sql, []);
        }

        return direct.RunAsync(request with { Block = state }, draws, this);
    }

    /// <summary>Runs SAVEPOINT, RELEASE or SET LOCAL. Returns false when the home has to take the block over, and run it.</summary>
    public bool TryRun(BlockCommand command, string text)
    {
        if (command.Verb == BlockVerb.Savepoint && savepoints.Count < MostSavepoints)
        {
            savepoints.Add(new BlockSavepoint(command.Savepoint!, state.Settings.Count, parts.ConvertAll(known => known.Part.Statements)));
            NoteStep(text, []);
        }
        else if (command.Verb == BlockVerb.Release && savepoints.FindLastIndex(one => one.Name == command.Savepoint) is >= 0 and var at)
        {
            savepoints.RemoveRange(at, savepoints.Count - at);
            NoteStep(text, []);
        }
        else if (command.Verb == BlockVerb.Set && direct.Set(profile, state, command) is { } changed)
        {
            NoteStep(text, changed);
        }
        else
        {
            return false;
        }

        return true;
    }

    /// <summary>Adds what an owner must know of the parts: its own, and those that the statement may reach from there.</summary>
    public DirectRequest For(DirectOwner owner, DirectRequest request)
    {
        int at = IndexOf(owner.Replicaset);
        request = request with { Statements = at >= 0 ? parts[at].Part.Statements : 0 };
        return parts.Count > (at >= 0 ? 1 : 0)
            ? request with { Block = state with { Parts = [.. parts.Where((_, i) => i != at).Select(known => known.Part)] } }
            : request;
    }

    /// <summary>Notes an owner's reply to a statement.</summary>
    public void Note(DirectOwner owner, DirectRequest request, DirectReply reply)
    {
        if (reply.Answer is null)
        {
            return;
        }

        Note(owner, new BlockPart(owner.Replicaset, request.Statements + 1, reply.HasWritten));
        foreach (BlockPart other in reply.OtherParts)
        {
            Note(direct.Places.Find(other.Owner), other);
        }

        NoteStep(request.Text.Sql, reply.Changed);
    }

    /// <summary>Gives nothing for a success, else an ErrorResponse; null when the home has to take the block over, and commit it.</summary>
    public async ValueTask<byte[]?> CommitAsync()
    {
        // this instance decides when it can: that saves a round trip
        int here = parts.FindIndex(known => known is { Part.HasWritten: true, Owner.IsHere: true });
        int at = here >= 0 ? here : parts.FindIndex(known => known.Part.HasWritten);
        if (at < 0)
        {
            return await LeaveAsync(commits: true).ConfigureAwait(false);
        }

        if (parts[at] is not ({ } decider, var own))
        {
            return null;
        }

        BlockPart[] others = parts.Count == 1 ? [] : [.. parts.Select(known => known.Part).Where(part => part.HasWritten && part != own)];
        DirectRequest commit = EndOf(own, commits: true) with { Block = state with { Parts = others } };
        if ((await direct.EndAsync(decider, commit, writes: true).ConfigureAwait(false)).Answer is not { } error)
        {
            return null;
        }

        // a part that is prepared does not hear of this rollback: only the decider ends it
        parts.RemoveAll(known => known.Part == own || (known.Part.HasWritten && error.Length == 0));
        await LeaveAsync(commits: false).ConfigureAwait(false);
        return error;
    }

    /// <summary>
    /// Ends a block whose end cannot fail, and gives an empty answer. It waits briefly for the owners that hold row locks, so that
    /// a later SKIP LOCKED does not skip these rows.
    /// </summary>
    public async ValueTask<byte[]> LeaveAsync(bool commits)
    {
        List<Task>? freeing = null;
        foreach ((DirectOwner? owner, BlockPart part) in parts)
        {
            // the block is counted once
            DirectRequest request = EndOf(part, commits && part == parts[0].Part);
            Task? end = owner is null ? null : direct.EndAsync(owner, request, writes: false).AsTask();
            if (part.HasWritten && end is { IsCompleted: false })
            {
                (freeing ??= []).Add(end);
            }
        }

        if (freeing is not null)
        {
            await direct.Places.Time.PauseAsync(direct.Places.BlockTime, Task.WhenAll(freeing)).ConfigureAwait(false);
        }

        return [];
    }

    private void Note(DirectOwner? owner, BlockPart part)
    {
        if (IndexOf(part.Owner) is >= 0 and var at)
        {
            parts[at] = (owner, part);
        }
        else
        {
            parts.Add((owner, part));
        }
    }

    private int IndexOf(string replicaset)
    {
        int at = parts.Count - 1;
        while (at >= 0 && parts[at].Part.Owner != replicaset)
        {
            at--;
        }

        return at;
    }

    private void NoteStep(string text, LocalSetting[] changed)
    {
        (lastText, steppedAt) = (text, direct.Places.Time.GetTimestamp());
        state = changed.Length == 0 ? state : state with { Settings = [.. state.Settings, .. changed] };
    }

    private DirectRequest EndOf(BlockPart part, bool commits) =>
        new(profile, NoText, default, Describes: false, IsLimited: false)
        {
            Block = state,
            Statements = part.Statements,
            Commits = commits,
        };
}
