namespace Picodata.Sql.Execution;

/// <summary>The peer groups of one partition. Peers are rows with equal order keys.</summary>
internal sealed class WindowPeers
{
    /// <summary>The most bytes that a row takes.</summary>
    public const int BytesOfRow = 8;

    private readonly List<int> groups = [], starts = [];

    public int Rows => groups.Count;

    public int Groups => starts.Count;

    public int GroupOf(int row) => groups[row];

    /// <summary>The first row of a group, or <see cref="Rows"/> after the last group.</summary>
    public int StartOf(int group) => group < starts.Count ? starts[group] : groups.Count;

    /// <summary>Adds the partition's next row. The first row always begins a group.</summary>
    public void Add(bool isPeerOfPrevious)
    {
        if (!isPeerOfPrevious || groups.Count == 0)
        {
            starts.Add(groups.Count);
        }

        groups.Add(starts.Count - 1);
    }

    public void Clear()
    {
        groups.Clear();
        starts.Clear();
    }
}
