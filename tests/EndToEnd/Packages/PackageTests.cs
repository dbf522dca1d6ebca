using Xunit;

namespace Picodata.EndToEnd.Packages;

/// <summary>
/// The tests that wait for <see cref="BuiltPackages"/>, which takes minutes. As one collection they block only one of the runner's
/// threads.
/// </summary>
[CollectionDefinition(nameof(PackageTests))]
public sealed class PackageTests;
