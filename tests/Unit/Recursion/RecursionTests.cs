using Mono.Cecil;
using Picodata.Unit.Reference;
using Xunit;

namespace Picodata.Unit.Recursion;

/// <summary>
/// A stack overflow ends the process, so every recursion that a client can reach checks the stack. The exceptions are in bounded.txt.
/// </summary>
public sealed class RecursionTests
{
    private static readonly string[] Assemblies =
    [
        "Picodata.Core", "Picodata.Storage", "Picodata.Sql", "Picodata.PgWire", "Picodata.Sharding", "Picodata.Replication",
        "Picodata.Cluster", "Picodata.Backup", "Picodata.PluginApi", "Picodata.PluginHost", "picodata",
    ];

    [Fact]
    public void Every_cycle_of_calls_checks_the_stack_or_has_a_known_bound()
    {
        using var resolver = new DefaultAssemblyResolver();
        resolver.AddSearchDirectory(AppContext.BaseDirectory);
        var graph = new CallGraph(Assemblies.Select(name => resolver.Resolve(new AssemblyNameReference(name, null)).MainModule));
        HashSet<string> bounded =
        [
            .. File.ReadLines(SqlReference.Beside("../Recursion/bounded.txt")).Where(line => line.Length > 0 && line[0] != '#'),
        ];

        List<List<MethodDefinition>> left = graph.CyclesWithout(method => ChecksStack(method) || LinesFor(method).Any(bounded.Contains));
        Assert.True(left.Count == 0, $"call StackGuard.Check in each of these cycles:\n{string.Join('\n', left.Select(Describe))}");
        Assert.Empty(bounded.Except(graph.CyclesWithout(ChecksStack).SelectMany(cycle => cycle).SelectMany(LinesFor)));
    }

    /// <summary>The parser and the binder check the stack in their methods Enter.</summary>
    private static bool ChecksStack(MethodDefinition method) => CallGraph.Named(method).Any(callee =>
        IsGuard(callee)
            || (IsOwn(callee.DeclaringType) && callee.Name is "Enter" or "Ensure" && CallGraph.Named(callee.Resolve()).Any(IsGuard)));

    private static bool IsGuard(MethodReference method) => method.DeclaringType.Name == "StackGuard";

    /// <summary>The lines of bounded.txt that would cover a method.</summary>
    private static IEnumerable<string> LinesFor(MethodDefinition method)
    {
        for (TypeReference type = method.DeclaringType; IsOwn(type); type = type.Resolve().BaseType)
        {
            // The compiler names a local function <Outer>g__Name|1_0.
            yield return $"{type.Name}.{method.Name.Split("g__")[^1].Split('|')[0]}";
            yield return $"{type.Name}.*";
        }
    }

    private static bool IsOwn(TypeReference? type) => type?.FullName.StartsWith("Picodata.", StringComparison.Ordinal) == true;

    private static string NameOf(MethodDefinition method) => $"{method.DeclaringType.Name}.{method.Name}";

    private static string Describe(List<MethodDefinition> cycle) =>
        string.Join(' ', cycle.Select(NameOf).Where(name => !name.StartsWith('<')).Distinct().Order(StringComparer.Ordinal));
}
