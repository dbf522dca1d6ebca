namespace Picodata.Storage;

/// <summary>A journal's first write to a user table, and the writes that follow it up to the next write to a system table.</summary>
internal sealed class WriteRange
{
    /// <summary>The versions of tables that DDL before the range has made.</summary>
    private readonly Dictionary<uint, Space?> altered = [];

    public WriteRange(Journal journal)
    {
        for (; Start < journal.Count && journal[Start].SpaceId < SystemSpaces.FirstUserSpace; Start++)
        {
            if (journal[Start].Change is { Step: var step })
            {
                altered[step.SpaceId] = step.After;
            }
        }

        End = Start;
        for (uint last = 0; End < journal.Count && journal[End].SpaceId is >= SystemSpaces.FirstUserSpace and var id; End++)
        {
            if (id != last)
            {
                SpaceIds.Add(last = id);
            }
        }
    }

    /// <summary>The position of the first write.</summary>
    public int Start { get; }

    /// <summary>The position after the last write.</summary>
    public int End { get; }

    public int Count => End - Start;

    public SortedSet<uint> SpaceIds { get; } = [];

    /// <summary>The version of a table that the writes go to, if the commit finds this catalog.</summary>
    public Space? SpaceIn(Catalog catalog, uint id) => altered.TryGetValue(id, out Space? own) ? own : catalog.Find(id);
}
