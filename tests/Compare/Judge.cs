namespace Picodata.Compare;

/// <summary>Prints what differs, and counts.</summary>
/// <param name="acceptedPath">A file of lines <c>NAME: reason</c>.</param>
internal sealed class Judge(string acceptedPath)
{
    /// <summary>More statements in a row in a failed block are a mistake of the script: their equal errors compare nothing.</summary>
    private const int MostSkipped = 2;

    private readonly ILookup<string, string> reasons = File.ReadLines(acceptedPath)
        .Where(line => !line.StartsWith('#'))
        .Select(line => line.Split(": ", 2))
        .Where(parts => parts.Length == 2)
        .ToLookup(parts => parts[0], parts => parts[1]);

    private readonly SortedDictionary<string, int> accepted = new(StringComparer.Ordinal);
    private int equal, equalErrors;

    public int Statements { get; private set; }

    public int Differences { get; private set; }

    /// <summary>A difference that a script accepts and that is gone is a fault too: the list says what is true.</summary>
    public async Task RunAsync(Sessions sessions, IEnumerable<Statement> script)
    {
        int skipped = 0;
        foreach (IGrouping<string, Statement> choices in script.GroupBy(statement => statement.Place))
        {
            bool areEqual = true;
            foreach (Statement statement in choices)
            {
                (Answer ours, Answer theirs) = await sessions.AskAsync(statement);
                areEqual &= Compare(statement, ours, theirs);
                if ((skipped = theirs.SqlState == "25P02" ? skipped + 1 : 0) == MostSkipped + 1)
                {
                    Differences++;
                    Console.WriteLine($"{choices.Key}: the script is still in a failed block; roll that back");
                }
            }

            if (areEqual && choices.First().Differs is { } name)
            {
                Differences++;
                Console.WriteLine($"{choices.Key}: the answers are equal; remove \"-- differs: {name}\"");
            }
        }
    }

    /// <summary>True when the answers are equal. An internal error is never accepted.</summary>
    public bool Compare(Statement statement, Answer ours, Answer theirs)
    {
        Statements++;
        if (ours.IsEqual(theirs, statement))
        {
            equal++;
            equalErrors += ours.SqlState is null ? 0 : 1;
            return true;
        }

        if (statement.Differs is { } name && reasons.Contains(name) && (name == "not-supported" ? ours.SqlState == "0A000" : ours.SqlState != "XX000"))
        {
            accepted[name] = accepted.GetValueOrDefault(name) + 1;
            return false;
        }

        Differences++;
        Console.WriteLine($"{statement.Place}: {statement.Sql}\n  ours:       {ours.Beside(theirs)}\n  PostgreSQL: {theirs.Beside(ours)}");
        if (statement.Differs is not null && !reasons.Contains(statement.Differs))
        {
            Console.WriteLine($"  {acceptedPath} has no line \"{statement.Differs}: reason\"");
        }

        return false;
    }

    public void PrintTotals()
    {
        foreach ((string name, int times) in accepted)
        {
            Console.WriteLine($"{times,7} accepted, {name}: {reasons[name].First()}");
        }

        Console.WriteLine($"{Statements} statements: {equal} equal ({equalErrors} of them errors), {accepted.Values.Sum()} accepted, {Differences} differ");
    }
}
