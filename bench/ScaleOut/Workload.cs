using Picodata.ClusterUnit.Scale;

namespace Picodata.Bench;

/// <summary>A kind of transaction that each client runs on the rows of its own distribution key.</summary>
/// <param name="Run">Runs one transaction.</param>
/// <param name="Conditions">Queries that count the rows which violate an invariant.</param>
internal sealed record Workload(string Name, Func<Terminal, Task> Run, params string[] Conditions)
{
    /// <summary>Null when the model of larger clusters does not know it.</summary>
    public ModelledWork? InModel { get; init; }
}
