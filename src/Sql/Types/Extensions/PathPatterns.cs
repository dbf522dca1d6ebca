using System.Globalization;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>An <c>lquery</c> or an <c>ltxtquery</c>. It compares by its text.</summary>
internal abstract class PathPattern(string text) : CustomValue
{
    public override long Size => 64 + (32L * text.Length);

    public abstract bool Matches(LabelPath path);

    public override int CompareTo(CustomValue other) => string.CompareOrdinal(text, other.ToString());

    public override int Hash() => text.GetHashCode(StringComparison.Ordinal);

    public sealed override string ToString() => text;
}

/// <summary>An <c>lquery</c>, such as <c>Top.*{0,2}.sport*@.!football|tennis</c>. It matches a whole path, level by level.</summary>
internal sealed class LevelPattern : PathPattern
{
    private readonly List<Level> levels;

    private LevelPattern(List<Level> levels)
        : base(string.Join('.', levels)) => this.levels = levels;

    public override SqlType Type => SqlType.Lquery;

    public static Datum Parse(string text)
    {
        var reader = new LabelReader(text, "lquery");
        var levels = new List<Level>();
        do
        {
            levels.Add(levels.Count < LabelPath.MostLabels ? ReadLevel(reader) : throw LabelPath.TooLong("lquery"));
        }
        while (reader.Accept('.'));
        reader.ExpectEnd();
        return Datum.Custom(new LevelPattern(levels));
    }

    /// <summary>Keeps, after each level, the numbers of labels that the levels so far can have taken.</summary>
    public override bool Matches(LabelPath path)
    {
        var reached = new bool[path.Labels.Length + 1];
        reached[0] = true;
        foreach (Level level in levels)
        {
            var next = new bool[reached.Length];
            for (int start = 0; start < reached.Length; start++)
            {
                for (int end = start; reached[start] && end - start <= level.Most; end++)
                {
                    RunningStatement.CountStep();
                    next[end] |= end - start >= level.Least;
                    if (end == path.Labels.Length || !level.Matches(path.Labels[end]))
                    {
                        break;
                    }
                }
            }

            RunningStatement.ThrowIfCancelled();
            reached = next;
        }

        return reached[^1];
    }

    private static Level ReadLevel(LabelReader reader)
    {
        bool isAny = reader.Accept('*'), isNegated = !isAny && reader.Accept('!');
        var tests = new List<LabelTest>();
        while (!isAny && (tests.Count == 0 || reader.Accept('|')))
        {
            tests.Add(reader.ReadTest());
        }

        if (!reader.Accept('{'))
        {
            return new Level(tests, isNegated, isAny ? 0 : 1, isAny ? LabelPath.MostLabels : 1, HasCount: false);
        }

        int? least = reader.ReadCount();
        int most = reader.Accept(',') ? reader.ReadCount() ?? LabelPath.MostLabels : least ?? throw reader.Malformed();
        reader.Expect('}');
        return least > most ? throw reader.Malformed() : new Level(tests, isNegated, least ?? 0, most, HasCount: true);
    }

    /// <param name="Tests">Empty for a star.</param>
    private sealed record Level(List<LabelTest> Tests, bool IsNegated, int Least, int Most, bool HasCount)
    {
        public bool Matches(string label) => Tests.Count == 0 || Tests.Exists(test => test.Matches(label)) != IsNegated;

        public override string ToString() => (Tests.Count == 0 ? "*" : (IsNegated ? "!" : "") + string.Join('|', Tests)) + this switch
        {
            { HasCount: false } or { Tests.Count: 0, Least: 0, Most: LabelPath.MostLabels } => "",
            _ when Least == Most => $"{{{Digits(Least)}}}",
            _ => $"{{{(Least == 0 ? "" : Digits(Least))},{(Most == LabelPath.MostLabels ? "" : Digits(Most))}}}",
        };

        private static string Digits(int count) => count.ToString(CultureInfo.InvariantCulture);
    }
}

/// <summary>
/// An <c>ltxtquery</c>, such as <c>Europe &amp; Russia*@ &amp; !Transportation</c>. Its labels may be anywhere in a path.
/// </summary>
internal sealed class WordPattern : PathPattern
{
    private readonly Node root;

    private WordPattern(Node root)
        : base(Write(root, new StringBuilder(), isWhole: true).ToString()) => this.root = root;

    public override SqlType Type => SqlType.Ltxtquery;

    public static Datum Parse(string text)
    {
        var reader = new LabelReader(text, "ltxtquery");
        Node root = Read(reader, '|');
        reader.AfterBlanks().ExpectEnd();
        return Datum.Custom(new WordPattern(root));
    }

    public override bool Matches(LabelPath path) => Holds(root, path);

    private static bool Holds(Node node, LabelPath path) => StackGuard.Checked(node).Sign switch
    {
        '|' => Holds(node.Left!, path) || Holds(node.Right!, path),
        '&' => Holds(node.Left!, path) && Holds(node.Right!, path),
        '!' => !Holds(node.Left!, path),
        _ => Array.Exists(path.Labels, node.Test!.Matches),
    };

    /// <summary>Reads operands that the sign joins. Those of <c>|</c> are joined by <c>&amp;</c>.</summary>
    private static Node Read(LabelReader reader, char sign)
    {
        StackGuard.Check();
        Node? node = null;
        while (node is null || reader.AfterBlanks().Accept(sign))
        {
            Node next = sign == '|' ? Read(reader, '&') : ReadOperand(reader);
            node = node is null ? next : new Node(sign, node, next);
        }

        return node;
    }

    private static Node ReadOperand(LabelReader reader)
    {
        StackGuard.Check();
        if (!reader.AfterBlanks().Accept('('))
        {
            return reader.Accept('!') ? new Node('!', ReadOperand(reader)) : new Node(' ') { Test = reader.ReadTest() };
        }

        Node inner = Read(reader, '|');
        reader.AfterBlanks().Expect(')');
        return inner;
    }

    private static StringBuilder Write(Node node, StringBuilder text, bool isWhole) => StackGuard.Checked(node) switch
    {
        { Test: { } test } => text.Append(test),
        { Sign: '!', Left.Test: { } test } => text.Append('!').Append(test),
        { Sign: '!' } => Write(node.Left!, text.Append("!( "), isWhole: true).Append(" )"),
        { Sign: '|' } when !isWhole => Write(node, text.Append("( "), isWhole: true).Append(" )"),
        _ => Write(node.Right!, Write(node.Left!, text, isWhole: false).Append(' ').Append(node.Sign).Append(' '), isWhole: false),
    };

    private sealed class Node(char sign, Node? left = null, Node? right = null)
    {
        public char Sign => sign;

        public Node? Left => left;

        public Node? Right => right;

        public LabelTest? Test { get; init; }
    }
}
