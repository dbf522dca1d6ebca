namespace Picodata.Bench;

/// <summary>The ratios that a section prints, kept over its runs.</summary>
internal static class Ratios
{
    private static readonly OrderedDictionary<string, List<double>> Noted = [];

    /// <summary>Notes a ratio, and gives it as it is printed: <c>1.25x</c>.</summary>
    public static string Of(string name, double ratio) => $"{Note(name, ratio):F2}x";

    /// <summary>Notes a figure whose unit stands in its name, and gives it back.</summary>
    public static double Note(string name, double figure)
    {
        Noted.TryAdd(name, []);
        Noted[name].Add(figure);
        return figure;
    }

    public static double Median(IEnumerable<double> figures)
    {
        double[] sorted = [.. figures.Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    /// <summary>Prints what was noted more than once, and forgets everything.</summary>
    public static void Summarize()
    {
        foreach ((string name, List<double> figures) in Noted.Where(pair => pair.Value.Count > 1))
        {
            Console.WriteLine($"   {name,-58} minimum {figures.Min(),6:F2}   median {Median(figures),6:F2}   maximum {figures.Max(),6:F2}");
        }

        Noted.Clear();
    }
}
