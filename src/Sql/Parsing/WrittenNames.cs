namespace Picodata.Sql.Parsing;

/// <summary>Dotted names in the text of a view or a constraint, exchanged where the parser has found them.</summary>
internal static class WrittenNames
{
    /// <param name="found">What was found; the same place may come more than once.</param>
    /// <param name="place">Where its name begins in the text, from 1, and how many parts that has.</param>
    /// <param name="write">Gives what stands for a name, from what is written before its last part, and that part.</param>
    public static string Exchange<T>(string text, IEnumerable<T> found, Func<T, (int Position, int Parts)> place, Func<T, string, string, string> write)
    {
        foreach (T one in found.DistinctBy(one => place(one).Position).OrderByDescending(one => place(one).Position))
        {
            (int position, int parts) = place(one);
            string rest = text[(position - 1)..];
            var lexer = new Lexer(rest);
            Token last = lexer.Next();
            for (int part = 1; part < parts; part++)
            {
                lexer.Next(); // the dot
                last = lexer.Next();
            }

            text = text[..(position - 1)] + write(one, rest[..last.Start], rest[last.Start..last.End]) + rest[last.End..];
        }

        return text;
    }
}
