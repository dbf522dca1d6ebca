using Picodata.ClusterUnit;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer(typeof(LongCollectionFirst))]

namespace Picodata.ClusterUnit;

/// <summary>The tests that use real time run one at a time, and take longest. So they begin first.</summary>
public sealed class LongCollectionFirst : ITestCollectionOrderer
{
    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> collections) where T : ITestCollection =>
    [
        .. DefaultTestCollectionOrderer.Instance.OrderTestCollections(collections)
            .OrderBy(collection => collection.TestCollectionDisplayName != nameof(Picodata.ClusterUnit.Replication)),
    ];
}
