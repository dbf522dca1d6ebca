using Xunit;

namespace Picodata.ClusterUnit;

/// <summary>The tests that switch a planted bug on. The switches hold for the whole process, so no other test may run meanwhile.</summary>
[CollectionDefinition(nameof(PlantsBugs), DisableParallelization = true)]
public sealed class PlantsBugs;
