namespace Picodata.Compare;

/// <summary>
/// Trees of joins of all types. Every source has the columns a and b, so the rules of the grammar fit all of them:
/// <c>§</c> there stands for an alias that may be seen at that place.
/// </summary>
internal sealed class JoinGenerator(Random random, Grammar grammar)
{
    private int aliases;

    public string Next()
    {
        aliases = 0;
        (string from, string[] names) = Tree(random.Next(2, 5), []);
        return Fill("<join_query>", names).Replace("¶", from, StringComparison.Ordinal);
    }

    /// <param name="before">Aliases that a lateral source may read.</param>
    private (string Text, string[] Names) Tree(int sources, string[] before)
    {
        if (sources == 1)
        {
            return Source(before);
        }

        string kind = grammar.Fill("<join_type>");
        int onLeft = random.Next(1, sources);
        (string left, string[] leftNames) = Tree(onLeft, kind == "full" ? [] : before);
        (string right, string[] rightNames) = Tree(sources - onLeft, kind switch { "full" => [], "right" => before, _ => [.. before, .. leftNames] });
        string[] names = [.. leftNames, .. rightNames];

        // PostgreSQL plans a full join only with an equality of its sides
        string equality = $"{Fill("<join_key>", leftNames)} = {Fill("<join_key>", rightNames)}";
        string condition = random.Next(kind == "full" ? 3 : 5) switch
        {
            < 2 => equality,
            2 => $"{equality} and {Fill("<join_test>", names)}",
            _ => Fill("<join_test>", names),
        };
        return ($"({left} {kind} join {right} on {condition})", names);
    }

    private (string, string[]) Source(string[] before)
    {
        string alias = $"x{++aliases}";
        int kind = random.Next(10);
        if (kind == 0 && aliases < 4)
        {
            (string from, string[] names) = Tree(2, []);
            return ($"(select {Fill("<join_number>, <join_number>", names)} from {from}) {alias}(a, b)", [alias]);
        }

        return ($"{Fill(kind < 4 && before.Length > 0 ? "<lateral>" : "<source>", before)} {alias}(a, b)", [alias]);
    }

    private string Fill(string text, string[] names) =>
        grammar.Fill(text).Split('§').Aggregate((done, next) => done + names[random.Next(names.Length)] + next);
}
