using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.RepresentationModel;

namespace Picodata.PluginHost;

/// <summary>
/// Loads all YAML of the product. The library and its callers recurse into nested values, and a stack overflow ends the process. Aliases
/// also let a small text describe an endless or a huge value. So the events of the text are measured first, without recursion.
/// </summary>
public static class BoundedYaml
{
    private const int MostLevels = 32, MostValues = 100_000;

    /// <summary>Throws <see cref="YamlException"/> for a text that is not YAML, or whose value is too deep or too large.</summary>
    public static YamlStream Load(string text)
    {
        Measure(new Parser(new StringReader(text)));
        var stream = new YamlStream();
        stream.Load(new StringReader(text));
        return stream;
    }

    private static void Measure(Parser parser)
    {
        Dictionary<AnchorName, Extent> anchored = [];
        Stack<(AnchorName Anchor, Extent Before)> open = [];

        // Of the innermost open collection, as far as it has been read.
        Extent items = default;
        while (parser.MoveNext())
        {
            ParsingEvent next = parser.Current!;
            switch (next)
            {
                case DocumentStart:
                    anchored.Clear();
                    break;
                case Scalar scalar:
                    Add(scalar.Anchor, new Extent(0, 1));
                    break;
                case NodeEvent start:
                    anchored.Remove(start.Anchor);
                    open.Push((start.Anchor, items));
                    items = default;
                    break;
                case MappingEnd or SequenceEnd:
                    var whole = new Extent(items.Levels + 1, items.Values + 1);
                    (AnchorName anchor, items) = open.Pop();
                    Add(anchor, whole);
                    break;
                case AnchorAlias alias:
                    Add(default, anchored.TryGetValue(alias.Value, out Extent known)
                        ? known
                        : throw new YamlException(next.Start, next.End, $"*{alias.Value} does not name an earlier, complete value"));
                    break;
            }

            if (open.Count + items.Levels > MostLevels || items.Values > MostValues)
            {
                throw new YamlException(next.Start, next.End, $"more than {MostLevels} levels or {MostValues} values");
            }
        }

        void Add(AnchorName anchor, Extent value)
        {
            items = new Extent(Math.Max(items.Levels, value.Levels), items.Values + value.Values);
            if (!anchor.IsEmpty)
            {
                anchored[anchor] = value;
            }
        }
    }

    /// <summary>The depth and the number of values, with aliases expanded.</summary>
    private readonly record struct Extent(int Levels, int Values);
}
