namespace Picodata.Unit.Structure;

/// <summary>A checked-in list of exceptions to a limit, which may only shrink. Each line has a name and the size allowed for it.</summary>
internal sealed class Allowances(IEnumerable<string> lines)
{
    private readonly Dictionary<string, int> allowed = lines.Where(line => line.Length > 0 && line[0] != '#')
        .Select(line => line.Split(' ')).ToDictionary(words => words[0], words => int.Parse(words[1]));

    /// <summary>Reports what is not listed, what has grown, and entries that are no longer needed.</summary>
    /// <param name="overLimit">Everything that exceeds the limit now.</param>
    public IEnumerable<string> Violations(IEnumerable<(string Name, int Size)> overLimit)
    {
        Dictionary<string, int> found = overLimit.ToDictionary();
        foreach ((string name, int size) in found)
        {
            if (!allowed.TryGetValue(name, out int most))
            {
                yield return $"{name} {size}: over the limit";
            }
            else if (size > most)
            {
                yield return $"{name} {size}: has grown from {most}";
            }
        }

        foreach (string name in allowed.Keys.Except(found.Keys))
        {
            yield return $"{name}: is within the limit or gone; remove its entry";
        }
    }
}
