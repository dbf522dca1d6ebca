using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Picodata.Unit.Recursion;

/// <summary>
/// Which methods of some assemblies call which. A virtual call reaches every override. A method that makes a delegate or a state machine
/// counts as calling it. Calls that pass through the framework, such as those of a comparer, are not seen.
/// </summary>
internal sealed class CallGraph
{
    private readonly Dictionary<string, MethodDefinition> methods = [];
    private readonly Dictionary<MethodDefinition, HashSet<MethodDefinition>> calls = [];
    private readonly Dictionary<string, TypeDefinition> types;
    private readonly ILookup<(string Type, string Name, int Parameters), MethodDefinition> overrides;

    public CallGraph(IEnumerable<ModuleDefinition> modules)
    {
        types = modules.SelectMany(
            module => module.GetTypes()).Where(type => type.FullName.StartsWith("Picodata.", StringComparison.Ordinal))
            .ToDictionary(type => type.FullName);
        MethodDefinition[] all = [.. types.Values.SelectMany(type => type.Methods)];
        overrides = all.Where(method => method.IsVirtual)
            .SelectMany(method => Ancestors(method.DeclaringType), (method, ancestor) => (Method: method, Ancestor: ancestor))
            .ToLookup(pair => (pair.Ancestor, pair.Method.Name.Split('.')[^1], pair.Method.Parameters.Count), pair => pair.Method);
        Array.ForEach(all, method => methods[method.FullName + method.GenericParameters.Count] = method);
        Array.ForEach(all, method => calls[method] = [.. Callees(method)]);
    }

    /// <summary>The methods that a method's own code names, those of the framework too.</summary>
    public static IEnumerable<MethodReference> Named(MethodDefinition method) =>
        method.HasBody ? method.Body.Instructions.Select(instruction => instruction.Operand).OfType<MethodReference>() : [];

    /// <summary>The strongly connected components that are left when some methods are taken out.</summary>
    public List<List<MethodDefinition>> CyclesWithout(Func<MethodDefinition, bool> isLeftOut)
    {
        // Tarjan's algorithm
        Dictionary<MethodDefinition, int> order = [];
        Stack<MethodDefinition> open = [];
        List<List<MethodDefinition>> cycles = [];
        HashSet<MethodDefinition> closed = [.. calls.Keys.Where(isLeftOut)];
        foreach (MethodDefinition method in calls.Keys.Where(method => !closed.Contains(method)))
        {
            Visit(method);
        }

        return cycles;

        int Visit(MethodDefinition method)
        {
            int own = order[method] = order.Count, lowest = own;
            open.Push(method);
            foreach (MethodDefinition callee in calls[method].Where(callee => !closed.Contains(callee)))
            {
                lowest = Math.Min(lowest, order.TryGetValue(callee, out int seen) ? seen : Visit(callee));
            }

            if (lowest == own)
            {
                List<MethodDefinition> component = [];
                while (!closed.Contains(method))
                {
                    component.Add(open.Pop());
                    closed.Add(component[^1]);
                }

                cycles.AddRange(component.Count > 1 || calls[method].Contains(method) ? [component] : []);
            }

            return lowest;
        }
    }

    private IEnumerable<string> Ancestors(TypeDefinition type) => type.Interfaces.Select(one => one.InterfaceType).Append(type.BaseType)
        .Select(above => above is null ? null : types.GetValueOrDefault(above.GetElementType().FullName)).OfType<TypeDefinition>()
        .SelectMany(above => Ancestors(above).Append(above.FullName)).Distinct();

    private IEnumerable<MethodDefinition> Callees(MethodDefinition method)
    {
        foreach (CustomAttribute machine in method.CustomAttributes.Where(one => one.AttributeType.Name.EndsWith("StateMachineAttribute")))
        {
            yield return types[((TypeReference)machine.ConstructorArguments[0].Value).FullName].Methods.Single(
                step => step.Name == "MoveNext");
        }

        foreach (Instruction instruction in method.HasBody ? method.Body.Instructions : [])
        {
            if (instruction.Operand is MethodReference named && types.ContainsKey(named.DeclaringType.GetElementType().FullName)
                && named.Resolve() is { } found && methods.TryGetValue(found.FullName + found.GenericParameters.Count, out var callee))
            {
                yield return callee;
                bool isVirtual = callee.IsVirtual && instruction.OpCode.Code is Code.Callvirt or Code.Ldvirtftn;
                foreach (MethodDefinition below in isVirtual ? overrides[(callee.DeclaringType.FullName, callee.Name,
                    callee.Parameters.Count)] : [])
                {
                    yield return below;
                }
            }
        }
    }
}
