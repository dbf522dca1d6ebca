using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>Reads the labels and signs of a path or a pattern. A label has up to 255 letters, digits and underscores.</summary>
/// <param name="type">The name of the type, for errors.</param>
internal sealed class LabelReader(string text, string type)
{
    private const int MostCharacters = 255;

    private int at;

    /// <summary>42601.</summary>
    public DbException Malformed() => at < text.Length
        ? new(SqlStates.SyntaxError, $"{type} syntax error at character {at + 1}")
        : new(SqlStates.SyntaxError, $"{type} syntax error", "Unexpected end of input.");

    public bool Accept(char sign)
    {
        bool isThere = at < text.Length && text[at] == sign;
        at += isThere ? 1 : 0;
        return isThere;
    }

    public void Expect(char sign) => _ = Accept(sign) ? 0 : throw Malformed();

    public void ExpectEnd() => _ = at == text.Length ? 0 : throw Malformed();

    public LabelReader AfterBlanks()
    {
        at = text.Length - text.AsSpan(at).TrimStart().Length;
        return this;
    }

    public string ReadLabel()
    {
        RunningStatement.CountStep();
        RunningStatement.RequireRoom(16L * at);
        int start = at;
        for (int count = 1; at < text.Length && Rune.TryGetRuneAt(text, at, out Rune rune) && IsInLabel(rune); count++)
        {
            at += count <= MostCharacters ? rune.Utf16SequenceLength : throw new DbException(
                SqlStates.NameTooLong, "label string is too long", $"A label has at most {MostCharacters} characters.");
        }

        return at > start ? text[start..at] : throw Malformed();
    }

    /// <summary>A label with the signs after it.</summary>
    public LabelTest ReadTest()
    {
        var test = new LabelTest(ReadLabel(), false, false, false);
        for (int before = -1; before < at;)
        {
            before = at;
            test = new LabelTest(test.Label, Accept('%') | test.IsByWords, Accept('@') | test.IgnoresCase, Accept('*') | test.IsPrefix);
        }

        return test;
    }

    /// <summary>Null when no digit follows; 54000 for more than a path can have.</summary>
    public int? ReadCount()
    {
        int? count = null;
        for (; at < text.Length && char.IsAsciiDigit(text[at]); at++)
        {
            count = ((count ?? 0) * 10) + (text[at] - '0') is <= LabelPath.MostLabels and var more ? more : throw LabelPath.TooLong(type);
        }

        return count;
    }

    private static bool IsInLabel(Rune rune) => Rune.IsLetterOrDigit(rune) || rune.Value == '_';
}

/// <summary>A label of a pattern.</summary>
/// <param name="IsByWords">Each of its words, between underscores, must be among those of the path's label.</param>
internal sealed record LabelTest(string Label, bool IsByWords, bool IgnoresCase, bool IsPrefix)
{
    public bool Matches(string label)
    {
        RunningStatement.CountStep();
        return IsByWords ? WordsOf(Label).All(own => WordsOf(label).Any(word => Matches(own, word))) : Matches(Label, label);
    }

    public override string ToString() => Label + (IsByWords ? "%" : "") + (IgnoresCase ? "@" : "") + (IsPrefix ? "*" : "");

    private static string[] WordsOf(string label) => label.Split('_', StringSplitOptions.RemoveEmptyEntries);

    private bool Matches(string own, string other) => (IsPrefix || own.Length == other.Length)
        && other.StartsWith(own, IgnoresCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal);
}
