using Picodata.Storage.Scrubbing;

namespace Picodata.Server;

/// <summary>What follows from the fingerprints of a replicaset's members at one position.</summary>
/// <param name="Right">The members that agree and are a majority. Empty without a majority: nobody knows who is right then.</param>
/// <param name="Others">All other members.</param>
/// <param name="Tables">The tables that differ.</param>
internal sealed record ReplicaVerdict(string[] Right, string[] Others, string[] Tables)
{
    public static ReplicaVerdict Of(IReadOnlyDictionary<string, TableFingerprint[]> members)
    {
        string[] names = [.. members.Keys.Order(StringComparer.Ordinal)];
        string[] right = [.. names.Where(name => members.Values.Count(other => other.SequenceEqual(members[name])) * 2 > members.Count)];
        IEnumerable<string> tables = members.Values.SelectMany(all => all).CountBy(table => table)
            .Where(counted => counted.Value < members.Count).Select(counted => counted.Key.Table);
        return new ReplicaVerdict(right, [.. names.Except(right)], [.. tables.Distinct().Order(StringComparer.Ordinal)]);
    }

    public override string ToString() => $"the rows of {string.Join(", ", Tables)} " + (Right.Length > 0
        ? $"on {string.Join(", ", Others)} differ from those on {string.Join(", ", Right)}"
        : $"differ between {string.Join(", ", Others)}, and no majority shows which are right: compare them, and expel the wrong member");
}
