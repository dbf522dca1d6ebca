namespace Picodata.Sql.Deparsing;

/// <summary>Marks the parts of a view's text that a rename has inserted to keep its meaning.</summary>
internal static class ViewMarks
{
    /// <summary>
    /// Stands before the SELECT of such a subquery, and before a source whose alias is the old name of its relation. Definitions are
    /// printed without both.
    /// </summary>
    public const string Mark = "/* as it was */ ";

    /// <summary>Whether the mark stands before a position of a view's text, counted from 1.</summary>
    public static bool IsMarked(string text, int position) =>
        position > 0 && position <= text.Length && text.AsSpan(0, position - 1).EndsWith(Mark);
}
