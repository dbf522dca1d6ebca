using Picodata.EndToEnd;
using Picodata.EndToEnd.Cluster;
using Picodata.EndToEnd.Packages;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer(typeof(LongCollectionsFirst))]

namespace Picodata.EndToEnd;

/// <summary>The tests of a collection run one at a time. A long collection that began late would leave the other cores idle.</summary>
public sealed class LongCollectionsFirst : ITestCollectionOrderer
{
    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> collections) where T : ITestCollection =>
    [
        .. DefaultTestCollectionOrderer.Instance.OrderTestCollections(collections)
            .OrderBy(collection => collection.TestCollectionDisplayName is not (nameof(PackageTests) or nameof(DirectCluster))),
    ];
}
