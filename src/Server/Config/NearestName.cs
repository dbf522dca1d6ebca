namespace Picodata.Server;

/// <summary>Guesses which name was meant by one that is mistyped.</summary>
internal static class NearestName
{
    /// <summary>Null when every candidate differs from the typed name in half of its characters or more.</summary>
    public static string? Among(IEnumerable<string> candidates, string typed) => candidates
        .Select(candidate => (Name: candidate, Distance: EditDistance(candidate, typed.ToLowerInvariant())))
        .Where(pair => pair.Distance * 2 < typed.TrimStart('-').Length)
        .OrderBy(pair => pair.Distance)
        .Select(pair => pair.Name)
        .FirstOrDefault();

    private static int EditDistance(string left, string right)
    {
        int[] row = [.. Enumerable.Range(0, right.Length + 1)];
        for (int i = 1; i <= left.Length; i++)
        {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= right.Length; j++)
            {
                int above = row[j];
                row[j] = Math.Min(Math.Min(above, row[j - 1]) + 1, diagonal + (left[i - 1] == right[j - 1] ? 0 : 1));
                diagonal = above;
            }
        }

        return row[right.Length];
    }
}
