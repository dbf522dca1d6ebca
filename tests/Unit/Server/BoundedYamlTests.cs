using System.Text;
using Picodata.PluginHost;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>No YAML of a plugin, a configuration or a backup can overflow the stack.</summary>
public sealed class BoundedYamlTests
{
    private const int Many = 200_000;

    [Theory]
    [InlineData("nested", "more than 32 levels")]
    [InlineData("chained", "more than 32 levels")]
    [InlineData("doubled", "100000 values")]
    [InlineData("circular", "*x does not name an earlier")]
    [InlineData("documents", "*b does not name an earlier")]
    public void Every_reader_refuses_it(string kind, string said)
    {
        string text = kind switch
        {
            "nested" => $"a: {new string('[', Many)}{new string(']', Many)}",
            "chained" => "a0: &a0 1\n" + string.Concat(Enumerable.Range(1, Many).Select(i => $"a{i}: &a{i} {{b: *a{i - 1}}}\n")),
            "doubled" => "a0: &a0 1\n" + string.Concat(Enumerable.Range(1, 30).Select(i => $"a{i}: &a{i} [*a{i - 1}, *a{i - 1}]\n")),
            "documents" => "--- &b ~\n---\np: &a {x: *b}\nq: &b {y: *a}",
            _ => "a: &x 1\nb: &x {c: *x}",
        };

        Assert.Contains(said, Assert.Throws<InvalidDataException>(() => YamlValues.ReadMapping(Encoding.UTF8.GetBytes(text))).Message);
        Assert.Contains(said, Assert.Throws<ConfigException>(() => ConfigYaml.Flatten(text)).Message);
        Assert.Null(ConfiguredMember.Parse(text));
    }

    [Fact]
    public void Aliases_of_complete_values_work() =>
        Assert.Equal(
            """{"a":{"b":[1,"x"]},"c":{"b":[1,"x"]}}""", YamlValues.ReadMapping("a: &x {b: [1, x]}\nc: *x"u8.ToArray()).ToJsonString());
}
