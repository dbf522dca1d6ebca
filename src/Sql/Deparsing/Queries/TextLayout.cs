using System.Text;

namespace Picodata.Sql.Deparsing;

/// <summary>
/// Lines and indentation of printed definitions, as PostgreSQL 15 has them.
///
/// Texts are put together from the inside out, but whether an item of a list begins a line depends on what stands before it.
/// So they carry marks, a NUL and a letter, until <see cref="Finish"/> has the whole.
/// </summary>
/// <param name="isPretty">Only the parentheses that are needed.</param>
/// <param name="hasLines">False puts all on one line.</param>
/// <param name="width">Items of lists share a line up to this many characters; without end when it is negative.</param>
internal sealed class TextLayout(bool isPretty, bool hasLines = true, int width = 0)
{
    /// <summary>How far a query's inner parts are indented.</summary>
    public const int Step = 8;

    /// <summary>The same for the branches of CASE, joins and the items of lists.</summary>
    public const int HalfStep = 4;

    private const int Deepest = 40;
    private const char Mark = '\0', Trim = 't', FirstOutput = 'f', Output = 'o', Source = 's', End = 'e';

    public bool IsPretty => isPretty;

    /// <summary>Of the part that is being printed.</summary>
    public int Indent { get; set; }

    /// <summary>What stands before the first word of a query.</summary>
    public string Lead => hasLines ? " " : "";

    /// <summary>Words at the start of a new line.</summary>
    public string Line(string words = "") => hasLines ? $"{Mark}{Trim}\n{new string(' ', Blanks(Indent))}{words}" : words;

    /// <summary>The same, behind a blank where there are no lines.</summary>
    public string LineOrBlank(string words = "") => hasLines ? Line(words) : " " + words;

    /// <summary>The word of a clause. It stands one step out, and then so many blanks in.</summary>
    public string Clause(string words, int blanks) => hasLines ? $"{Mark}{Trim}\n{new string(' ', Blanks(Indent - Step) + blanks)}{words}" : words;

    /// <summary>A select list, with a blank in front.</summary>
    public string Outputs(IEnumerable<string> items) => string.Concat(items.Select((item, i) => i == 0 ? " " + Item(FirstOutput, item) : ", " + Item(Output, item)));

    /// <summary>The list of FROM.</summary>
    public string Sources(IEnumerable<string> items) => string.Concat(items.Select((item, i) => i == 0 ? item : ", " + Item(Source, item)));

    /// <summary>The text without marks.</summary>
    public string Finish(string marked)
    {
        var open = new Stack<OpenItem>();
        var text = new StringBuilder();
        bool hadLines = false;
        for (int at = 0; at < marked.Length; at++)
        {
            if (marked[at] != Mark)
            {
                text.Append(marked[at]);
            }
            else if (marked[++at] == Trim)
            {
                TrimEnd(text);
            }
            else if (marked[at] == End)
            {
                string item = text.ToString();
                text = Place(open.Pop(), item);
                hadLines = item.LastIndexOf('\n') > 0;
            }
            else
            {
                open.Push(new OpenItem(text, marked[at], marked[++at], hadLines));
                text = new StringBuilder();
            }
        }

        return text.ToString();
    }

    /// <summary>Deep queries are indented less and less, and at last begin at the left again.</summary>
    private static int Blanks(int indent) => indent < Deepest ? Math.Max(indent, 0) : (indent - Deepest) / HalfStep % Deepest;

    private static void TrimEnd(StringBuilder text)
    {
        while (text.Length > 0 && text[^1] == ' ')
        {
            text.Length--;
        }
    }

    private string Item(char kind, string text) => hasLines ? $"{Mark}{kind}{(char)(Blanks(Indent - Step) + HalfStep)}{text}{Mark}{End}" : text;

    private StringBuilder Place(OpenItem place, string item)
    {
        StringBuilder text = place.Before;
        if (width < 0)
        {
            return text.Append(item);
        }

        if (item.StartsWith('\n'))
        {
            TrimEnd(text);
        }
        else if (place.Kind != FirstOutput && (!Fits(text, item) || (place.Kind == Output && place.FollowsLines)))
        {
            TrimEnd(text);
            text.Append('\n').Append(' ', place.Blanks);
        }

        return text.Append(item);
    }

    private bool Fits(StringBuilder text, string item)
    {
        int length = item.Length;
        for (int at = text.Length - 1; at >= 0 && length <= width && text[at] != '\n'; at--)
        {
            length++;
        }

        return length <= width;
    }

    /// <param name="FollowsLines">The item before it has several lines.</param>
    private readonly record struct OpenItem(StringBuilder Before, char Kind, int Blanks, bool FollowsLines);
}
