namespace Picodata.Core;

/// <summary>
/// Operations on text whose size a client controls. <c>string.Replace</c> and <c>string.Split</c> rent four bytes for each match from a
/// pool that keeps them alive, and that no limit counts. These methods allocate only their results. Comparisons are ordinal.
/// </summary>
public static class LargeText
{
    /// <summary>The maximum length of a text, in UTF-16 units.</summary>
    public const int MaxLength = 256 * 1024 * 1024;

    /// <summary>Reserves memory for a text of this length before it is allocated. Throws 54000 or 53200.</summary>
    public static void Require(long units)
    {
        if (units > MaxLength)
        {
            throw TooLong();
        }

        RunningStatement.RequireRoom(units * sizeof(char));
    }

    /// <summary>The error for a text longer than <see cref="MaxLength"/>.</summary>
    public static DbException TooLong() => new(SqlStates.ProgramLimitExceeded, "requested length too large");

    /// <summary>Counts the matches that do not overlap, from the left. An empty pattern never matches.</summary>
    public static int Count(string text, string pattern) => pattern.Length == 0 ? 0 : text.AsSpan().Count(pattern);

    /// <summary>Replaces each match, after reserving memory for the result.</summary>
    public static string Replace(string text, string from, string to)
    {
        long matches = Count(text, from);
        if (matches == 0)
        {
            return text;
        }

        long length = text.Length + (matches * (to.Length - from.Length));
        Require(length);
        return string.Create((int)length, (text, from, to), static (target, state) =>
        {
            ReadOnlySpan<char> rest = state.text;
            for (int step = 1; rest.IndexOf(state.from) is >= 0 and var at; step++)
            {
                RunningStatement.ThrowIfCancelled(step);
                rest[..at].CopyTo(target);
                state.to.CopyTo(target[at..]);
                target = target[(at + state.to.Length)..];
                rest = rest[(at + state.from.Length)..];
            }

            rest.CopyTo(target);
        });
    }

    /// <summary>Enumerates the parts between separators. There is one more part than <see cref="Count"/> finds matches.</summary>
    public static IEnumerable<Range> Split(string text, string separator)
    {
        int start = 0;
        for (int step = 1; separator.Length > 0 && text.IndexOf(separator, start, StringComparison.Ordinal) is >= 0 and var at; step++)
        {
            RunningStatement.ThrowIfCancelled(step);
            yield return start..at;
            start = at + separator.Length;
        }

        yield return start..;
    }
}
