using Picodata.Sql.SystemViews;

namespace Picodata.Unit.Drivers;

/// <summary>A cluster whose primaries are named after their tier and their only bucket.</summary>
internal sealed class PrimaryPerBucket : IClusterFacts
{
    public Guid Self => Guid.Empty;

    public MemberEntry? Leader => null;

    public LogFigures? Log => null;

    public string Home => "home";

    public string? PrimaryOf(string replicaset) => replicaset;

    public string? PrimaryOf(string tier, int bucket) => $"{tier} {bucket}";

    public MemberEntry? Find(Guid uuid) => null;

    public string? Buckets(string tier) => null;

    public (string Directory, string? ConfigFile) Paths(MemberEntry member, CancellationToken cancel) => throw new NotSupportedException();

    public string Health(MemberEntry member, CancellationToken cancel) => throw new NotSupportedException();

    public IReadOnlyList<PartInDoubt> InDoubt(CancellationToken cancel) => [];

    public Picodata.Sql.DirectWork DirectWork(string[] skipped, CancellationToken cancel) => new();
}
