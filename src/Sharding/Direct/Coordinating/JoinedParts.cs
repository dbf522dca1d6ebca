using Picodata.Core;
using Picodata.Sql;

namespace Picodata.Sharding;

/// <summary>
/// The branches of one direct statement at other owners. Each has joined that owner's part of the statement's block, as
/// <see cref="JoinedPart"/> describes. Used by one thread at a time.
///
/// 1. All parts keep the statement, or none does.
/// 2. A part that the client knows of is free again before the client hears anything, unless its owner is silent. The block's next step
///    would otherwise find it lost. So is a part at the home, where the repeated statement would meet its own locks.
/// </summary>
/// <param name="known">The block's parts as its client knows them.</param>
internal sealed class JoinedParts(Guid block, BlockPart[] known, Predicate<string> isHome)
{
    private volatile (Place Place, int Statements)[] joined = [];

    public Guid Block => block;

    /// <summary>Any thread may ask.</summary>
    public IEnumerable<Place> Places => joined.Select(one => one.Place);

    /// <summary>The parts in which the statement has written or locked rows, after <see cref="TryKeepAsync"/>.</summary>
    public BlockPart[] Kept { get; private set; } = [];

    /// <summary>Call this for a new branch, before anything else.</summary>
    public Place Join(Place place)
    {
        int statements = known.FirstOrDefault(part => part.Owner == place.Owner.Name).Statements;
        place.Send(branch => branch.JoinAsync(block, statements));
        place.HasView = statements > 0; // READ COMMITTED opens one for each statement anyway
        joined = [.. joined, (place, statements)];
        return place;
    }

    /// <summary>After false, call <see cref="TakeBackAsync"/>. After true, call that or <see cref="Leave"/>.</summary>
    /// <param name="tables">Those that the statement may have written.</param>
    public async Task<bool> TryKeepAsync(IReadOnlyList<SpreadTable> tables)
    {
        Kept = [.. joined.Where(one => one.Place.IsNeeded).Select(one => new BlockPart(one.Place.Owner.Name, one.Statements + 1, true))];
        IEnumerable<Task<bool>> answers = joined
            .Where(one => one.Place.IsNeeded || one.Statements > 0)
            .Select(one => TryAsync(one.Place.IsNeeded ? one.Place.AskAsync(branch => branch.KeepAsync(tables)) : TakeBackAt(one.Place)));
        return !(await Task.WhenAll(answers).ConfigureAwait(false)).Contains(false);
    }

    /// <summary>
    /// Takes the statement back, also where it was kept. It waits only for the parts of rule 2, and returns true when all these have
    /// confirmed it.
    /// </summary>
    public async Task<bool> TakeBackAsync()
    {
        var awaited = new List<Task<bool>>();
        foreach ((Place place, int statements) in joined)
        {
#if PLANTED_BUGS
            if (PlantedBugs.LeavesStatementKept)
            {
                continue;
            }
#endif
            Task<bool> answer = TryAsync(TakeBackAt(place));
            awaited.AddRange(statements > 0 || (place.Ticket != 0 && isHome(place.Owner.Name)) ? [answer] : []);
        }

        Kept = [];
        Leave();
        return !(await Task.WhenAll(awaited).ConfigureAwait(false)).Contains(false);
    }

    /// <summary>Ends the branches. The parts stay as they are.</summary>
    public void Leave()
    {
        Array.ForEach(joined, one => _ = one.Place.RollbackAsync());
        joined = [];
    }

    private static Task<bool> TakeBackAt(Place place) => place.AskAsync(branch => branch.TakeBackAsync());

    private static async Task<bool> TryAsync(Task<bool> call)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (Exception lost) when (lost is DbException or OperationCanceledException)
        {
            return false;
        }
    }
}
