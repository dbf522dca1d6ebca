namespace Picodata.Server;

/// <summary>
/// Compares the program and the configuration files of one process with signed lists. Used by one thread at a time.
///
/// F1 A configuration file that the process uses must be on the list.
/// F2 The program also passes if it matches the list with which it last passed. After an upgrade the list names the new program, while
///    the old one runs until the restart.
/// F3 A proven difference stays until the list is renewed. The process may have loaded the file before it was put back.
/// </summary>
/// <param name="used">The configuration files of the process.</param>
internal sealed class FileCheck(string programDirectory, IReadOnlyList<string> used)
{
    private Dictionary<string, string>? passed;
    private (long Serial, DateTimeOffset Signed, List<Difference> Differences) proven = (0, default, []);

    public List<Difference> Run(SignedList list)
    {
        List<Difference> found = [.. OfProgram(list), .. OfConfiguration(list)];
        if ((list.Serial, list.Signed) == (proven.Serial, proven.Signed))
        {
            found = [.. proven.Differences.Union(found)];
        }

        proven = (list.Serial, list.Signed, found.FindAll(difference => difference.IsProven));
        return found;
    }

    private List<Difference> OfProgram(SignedList list)
    {
        Dictionary<string, string> now;
        try
        {
            now = FileDigests.OfProgram(programDirectory);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return [new($"{FileDigests.Program}directory {programDirectory}", $"{Difference.Unreadable}: {unreadable.Message}")];
        }

        List<Difference> differences = Difference.Between(FileDigests.Part(list, FileDigests.Program), now);
        if (differences.Count == 0)
        {
            passed = now;
        }

        return passed is null ? differences : Difference.Between(passed, now);
    }

    private List<Difference> OfConfiguration(SignedList list)
    {
        Dictionary<string, string> listed = FileDigests.Part(list, FileDigests.Configuration);
        return
        [
            .. Difference.Between(listed, FileDigests.OfConfiguration(FileDigests.ConfigurationIn(list))),
            .. used.Select(path => FileDigests.Configuration + path).Distinct().Where(name => !listed.ContainsKey(name))
                .Select(name => new Difference(name, Difference.Added)),
        ];
    }
}
