using Xunit;

namespace Picodata.Unit;

/// <summary>
/// Tests that measure time. No other test runs beside them, because it would share their threads and garbage collections.
/// </summary>
[CollectionDefinition(nameof(OwnProcess), DisableParallelization = true)]
public sealed class OwnProcess;
