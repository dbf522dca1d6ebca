using System.Globalization;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>What a transaction did to the rows of one table.</summary>
public readonly record struct TableChange(string Table, int Inserted, int Changed, int Deleted)
{
    public override string ToString() => $"{Table}:{Count(Inserted, "inserted")}{Count(Changed, "changed")}{Count(Deleted, "deleted")}";

    private static string Count(int rows, string what) => rows == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $" {rows} {what}");
}

/// <summary>What a transaction did, for a person who looks for a mistake. Its LSNs are those of the home's log.</summary>
public sealed record ArchivedChange(
    long FirstLsn, long LastLsn, DateTimeOffset Time, IReadOnlyList<string> Definitions, IReadOnlyList<TableChange> Tables)
{
    /// <summary>The replicasets other than the home at which it wrote.</summary>
    public IReadOnlyList<string> Replicasets { get; init; } = [];

    public string Text =>
        (string.Join(", ", [.. Definitions, .. Tables.Select(table => table.ToString())]) is { Length: > 0 } text ? text : "system tables")
        + (Replicasets.Count > 0 ? $" (with rows at {string.Join(", ", Replicasets)})" : "");

    /// <summary>The id that its pieces share, if it wrote at several replicasets.</summary>
    internal Guid? Transaction { get; init; }

    /// <summary>Not null: the transaction logs this mark, and does nothing else.</summary>
    internal ClusterMark? Mark { get; init; }

    /// <summary>Adds the piece of another replicaset.</summary>
    internal ArchivedChange With(ArchivedChange other) => this with
    {
        Time = Time < other.Time ? Time : other.Time,
        Replicasets = [.. Replicasets.Union(other.Replicasets)],
        Tables =
        [
            .. Tables.Concat(other.Tables).GroupBy(table => table.Table).Select(same => new TableChange(
                same.Key, same.Sum(table => table.Inserted), same.Sum(table => table.Changed), same.Sum(table => table.Deleted))),
        ],
    };
}
