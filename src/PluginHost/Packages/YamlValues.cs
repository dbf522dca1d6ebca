using System.Globalization;
using System.Text.Json.Nodes;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Picodata.PluginHost;

/// <summary>Reads YAML as JSON, which is the form of a plugin's configuration.</summary>
public static class YamlValues
{
    /// <summary>Throws <see cref="InvalidDataException"/> unless the text is one mapping.</summary>
    public static JsonObject ReadMapping(byte[] file)
    {
        try
        {
            return BoundedYaml.Load(PluginPackage.TextOf(file)).Documents is [{ RootNode: YamlMappingNode root }]
                ? (JsonObject)Convert(root)!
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

    private static JsonNode? Convert(YamlNode node)
    {
        switch (node)
        {
            case YamlMappingNode mapping:
                var members = new JsonObject();
                foreach ((YamlNode key, YamlNode value) in mapping.Children)
                {
                    members.Add(key.ToString(), Convert(value));
                }

                return members;
            case YamlSequenceNode sequence:
                var items = new JsonArray();
                foreach (YamlNode item in sequence.Children)
                {
                    items.Add(Convert(item));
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
