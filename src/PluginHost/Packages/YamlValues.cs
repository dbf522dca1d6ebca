using System.Globalization;
using System.Text.Json.Nodes;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Picodata.PluginHost;

/// <summary>Reads YAML as JSON, which is the form of a plugin's configuration.</summary>
public static class YamlValues
{
    /// <summary>Aliases can make a small file describe an endless or a huge value.</summary>
    private const int MostLevels = 32, MostValues = 100_000;

    /// <summary>Throws <see cref="InvalidDataException"/> unless the text is one mapping.</summary>
    public static JsonObject ReadMapping(byte[] file)
    {
        try
        {
            var stream = new YamlStream();
            stream.Load(new StringReader(PluginPackage.TextOf(file)));
            int values = 0;
            return stream.Documents is [{ RootNode: YamlMappingNode root }]
                ? (JsonObject)Convert(root, 0, ref values)!
                : throw new InvalidDataException("expected one mapping of keys to values");
        }
        catch (YamlException wrong)
        {
            throw new InvalidDataException($"line {wrong.Start.Line}, column {wrong.Start.Column}: {wrong.Message}");
        }
        catch (Exception wrong) when (wrong is ArgumentException or InvalidOperationException)
        {
            throw new InvalidDataException(wrong.Message);
        }
    }

    private static JsonNode? Convert(YamlNode node, int level, ref int values)
    {
        if (level > MostLevels || ++values > MostValues)
        {
            throw new InvalidDataException($"line {node.Start.Line}: more than {MostLevels} levels or {MostValues} values");
        }

        switch (node)
        {
            case YamlMappingNode mapping:
                var members = new JsonObject();
                foreach ((YamlNode key, YamlNode value) in mapping.Children)
                {
                    members.Add(key.ToString(), Convert(value, level + 1, ref values));
                }

                return members;
            case YamlSequenceNode sequence:
                var items = new JsonArray();
                foreach (YamlNode item in sequence.Children)
                {
                    items.Add(Convert(item, level + 1, ref values));
                }

                return items;
            default:
                var scalar = (YamlScalarNode)node;
                return scalar.Style == ScalarStyle.Plain ? ConvertPlain(scalar.Value ?? "") : scalar.Value;
        }
    }

    private static JsonNode? ConvertPlain(string text) => text switch
    {
        "" or "~" or "null" or "Null" or "NULL" => null,
        "true" or "True" or "TRUE" => true,
        "false" or "False" or "FALSE" => false,
        _ when long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long whole) => whole,
        _ when double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double real) && double.IsFinite(real) => real,
        _ => text,
    };
}
