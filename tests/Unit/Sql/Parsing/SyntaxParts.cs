using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Picodata.Sql.Parsing;

namespace Picodata.Unit.Sql.Parsing;

/// <summary>The parts of syntax trees, found by reflection: a new one is seen without anybody's doing.</summary>
internal static class SyntaxParts
{
    /// <summary>They say where something stood.</summary>
    private static readonly string[] Places = ["Position", "SourceStart", "SourceLength"];

    private static readonly ConcurrentDictionary<Type, PropertyInfo[]> Properties = new();

    /// <summary>Nodes, and the records that they hold.</summary>
    public static Type[] Types { get; } = [.. typeof(SyntaxNode).Assembly.GetExportedTypes()
        .Where(type => type.Namespace == typeof(SyntaxNode).Namespace && (type.GetMethod("<Clone>$") is not null || type == typeof(Identifier)))];

    /// <summary>Every <c>Type.Property</c>.</summary>
    public static IEnumerable<string> Declared => Types.SelectMany(PropertiesOf).Select(NameOf).Distinct();

    /// <summary>Each value in a tree that is not its property's default, in order, with the name of the part that holds it.</summary>
    public static List<(string Part, string Value)> Of(object tree)
    {
        var found = new List<(string, string)>();
        Add("", tree, found);
        return found;
    }

    private static void Add(string part, object? value, List<(string, string)> found)
    {
        if (value is IDictionary map)
        {
            Add(part, map.Keys, found);
            Add(part, map.Values, found);
        }
        else if (value is IEnumerable items and not string)
        {
            foreach (object? item in items)
            {
                Add(part, item ?? "null", found);
            }
        }
        else if (value is ITuple tuple)
        {
            Add(part, Enumerable.Range(0, tuple.Length).Select(i => tuple[i]), found);
        }
        else if (value is not null && Types.Contains(value.GetType()))
        {
            found.Add((part, value.GetType().Name));
            foreach (PropertyInfo property in PropertiesOf(value.GetType()))
            {
                object? held = property.GetValue(value);
                Add(NameOf(property), held is false && property.PropertyType == typeof(bool) ? null : held, found);
            }
        }
        else if (value is not null)
        {
            found.Add((part, value.ToString()!));
        }
    }

    private static PropertyInfo[] PropertiesOf(Type type) => Properties.GetOrAdd(
        type, _ => [.. type.GetProperties(BindingFlags.Public | BindingFlags.Instance).Where(property => property.CanWrite && !Places.Contains(property.Name))]);

    private static string NameOf(PropertyInfo property) => $"{property.DeclaringType!.Name}.{property.Name}";
}
