using Xunit;

namespace Picodata.EndToEnd;

/// <summary>The tests that bound a latency. They run after the others, because a busy neighbour would make them fail.</summary>
[CollectionDefinition(nameof(IdleMachine), DisableParallelization = true)]
public sealed class IdleMachine;
