using System.Buffers;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>A jsonpath value: its tree, and its normal text, which reads back as the same tree.</summary>
internal sealed class PathValue(PathNode root, bool isStrict) : CustomValue
{
    private const int Strongest = 6;

    public PathNode Root { get; } = root;

    public bool IsStrict { get; } = isStrict;

    public string Text { get; } = (isStrict ? "strict " : "") + Print(root, Strength(root) < Strongest || root.Kind == PathKind.LikeRegex);

    public override SqlType Type => SqlType.JsonPath;

    public override long Size => 32L * Text.Length;

    public override int CompareTo(CustomValue other) => string.CompareOrdinal(Text, ((PathValue)other).Text);

    public override int Hash() => Text.GetHashCode();

    public override string ToString() => Text;

    private static int Strength(PathNode node) => node.Kind switch
    {
        PathKind.Or => 0,
        PathKind.And => 1,
        PathKind.Comparison or PathKind.StartsWith => 2,
        PathKind.Sum => 3,
        PathKind.Product => 4,
        PathKind.Sign => 5,
        _ => Strongest,
    };

    private static string Operand(PathNode operand, PathNode of) => Print(operand, Strength(operand) < Strongest && Strength(operand) <= Strength(of));

    private static string Print(PathNode node, bool inParentheses = false)
    {
        StackGuard.Check();
        PathNode.CheckStack();
        PathNode left = node.Left!, right = node.Right!;
        string text = node.Kind switch
        {
            PathKind.Root or PathKind.Current or PathKind.Last => node.Text,
            PathKind.Literal => node.Literal.ToNormalText(),
            PathKind.Variable => "$" + JsonText.Quote(node.Text),
            PathKind.Sign => node.Text + Operand(left, node),
            PathKind.Not => $"!({Print(left)})",
            PathKind.IsUnknown => $"({Print(left)}) is unknown",
            PathKind.Exists => $"exists ({Print(left)})",
            PathKind.LikeRegex => $"{Operand(left, node)} like_regex {Print(right)}" + (node.Text.Length > 0 ? $" flag \"{node.Text}\"" : ""),
            _ when node.IsAccessor => Print(left, Strength(left) < Strongest || left.IsPredicate || left.Literal.Kind == JsonKind.Number) + Accessor(node),
            _ => $"{Operand(left, node)} {node.Text} {Operand(right, node)}",
        };
        RunningStatement.ThrowIfCancelled();
        return inParentheses ? $"({text})" : text;
    }

    private static string Accessor(PathNode node) => node.Kind switch
    {
        PathKind.Member => "." + JsonText.Quote(node.Text),
        PathKind.AllMembers => ".*",
        PathKind.AllElements => "[*]",
        PathKind.Elements => $"[{string.Join(',', node.Subscripts.Select(each => Print(each.From) + (each.To is null ? "" : " to " + Print(each.To))))}]",
        PathKind.Filter => $"?({Print(node.Right!)})",
        PathKind.Method => $".{node.Text}({(node.Right is null ? "" : Print(node.Right))})",
        _ when node.Levels == (0, PathNode.LastLevel) => ".**",
        _ => ".**{" + Level(node.Levels.From) + (node.Levels.From == node.Levels.To ? "" : " to " + Level(node.Levels.To)) + "}",
    };

    private static string Level(int level) => level == PathNode.LastLevel ? "last" : $"{level}";
}

/// <summary>jsonpath: the binary form is a version byte 1 and the text.</summary>
internal sealed class PathCodec() : CustomCodec(SqlType.JsonPath)
{
    internal override bool IsOrdered => false;

    public override Datum ParseText(string text, TypeContext context) => Datum.Custom(new PathParser(text).Parse());

    public override string ToText(in Datum value, TypeContext context) => value.As<PathValue>().Text;

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context) =>
        bytes is [1, ..] ? ParseText(context.Encoding.Decode(bytes[1..]), context) : throw BadBinary("unsupported jsonpath version number");

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        output.Write([(byte)1]);
        context.Encoding.Write(ToText(value, context), output);
    }
}
