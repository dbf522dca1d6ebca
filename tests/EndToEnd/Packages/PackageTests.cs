using Picodata.EndToEnd.Packages;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer(typeof(PackageTests))]

namespace Picodata.EndToEnd.Packages;

/// <summary>
/// The tests that wait for <see cref="BuiltPackages"/>, which takes minutes. As one collection they block only one of the runner's
/// threads. They begin first, so that other tests can use the remaining cores until the end.
/// </summary>
[CollectionDefinition(nameof(PackageTests))]
public sealed class PackageTests : ITestCollectionOrderer
{
    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> collections) where T : ITestCollection =>
    [
        .. DefaultTestCollectionOrderer.Instance.OrderTestCollections(collections)
            .OrderBy(collection => collection.TestCollectionDisplayName != nameof(PackageTests)),
    ];
}
