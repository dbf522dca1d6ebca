using System.Collections;
using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>Adjacent rows of a stored result, which are copied when they are read. Valid while the result has a holder.</summary>
/// <param name="width">The number of leading columns that the rows show.</param>
/// <param name="step">1, or -1 for the reverse order.</param>
internal sealed class ResultRange(StoredResult result, int width, int first, int count, int step) : IReadOnlyList<Datum[]>
{
    public ResultRange(StoredResult result, int width)
        : this(result, width, 0, result.Count, 1)
    {
    }

    public StoredResult Result => result;

    public int Count => count;

    public Datum[] this[int index] => result[first + (index * step)][..width].ToArray();

    /// <param name="direction">1, or -1 to go back from <paramref name="start"/>.</param>
    public ResultRange Part(int start, int length, int direction) => new(result, width, first + (start * step), length, step * direction);

    public IEnumerator<Datum[]> GetEnumerator()
    {
        for (int index = 0; index < count; index++)
        {
            yield return this[index];
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
