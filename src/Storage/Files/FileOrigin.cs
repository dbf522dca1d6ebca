using System.Globalization;

namespace Picodata.Storage.Files;

/// <summary>
/// What a snapshot or log of this product tells of its place in the history, in lines of its header that other programs pass over:
/// <code>
/// Lines: 5f3a9c12:0 77ab01cd:1234                      who wrote the rows up to here (<see cref="HistoryLines"/>)
/// PrevLength: 81234                                    logs: bytes of the finished log that PrevVClock names
/// HasLog: yes                                          snapshots: the log that begins with this state had its name before
/// Replicaset: 22222222-3333-4444-8555-666666666666     the first log of a new instance
/// </code>
/// A header is complete before its file gets its name, so whoever has copied the file by its name has what was true then.
/// </summary>
internal sealed record FileOrigin(HistoryLines Lines)
{
    private const string LengthKey = "PrevLength: ", LogKey = "HasLog: yes", ReplicasetKey = "Replicaset: ";

    public long? PreviousLength { get; init; }

    public bool HasLog { get; init; }

    /// <summary>With the header's UUID this gives all rows of the instance's first snapshot, which comes behind the log.</summary>
    public Guid? Replicaset { get; init; }

    public static FileOrigin Of(LogHeader header) => new(HistoryLines.Of(header))
    {
        PreviousLength = long.TryParse(Value(header, LengthKey), NumberStyles.None, CultureInfo.InvariantCulture, out long length) ? length : null,
        HasLog = header.OtherLines.Contains(LogKey),
        Replicaset = Guid.TryParseExact(Value(header, ReplicasetKey), "D", out Guid replicaset) ? replicaset : null,
    };

    /// <summary>For <see cref="LogHeader.OtherLines"/>.</summary>
    public IReadOnlyList<string> ToHeader() =>
    [
        .. Lines.Own is null ? Array.Empty<string>() : [Lines.ToString()],
        .. PreviousLength is { } length ? [LengthKey + length.ToString(CultureInfo.InvariantCulture)] : Array.Empty<string>(),
        .. HasLog ? [LogKey] : Array.Empty<string>(),
        .. Replicaset is { } replicaset ? [ReplicasetKey + replicaset.ToString("D")] : Array.Empty<string>(),
    ];

    private static string? Value(LogHeader header, string key) => header.OtherLines.FirstOrDefault(line => line.StartsWith(key, StringComparison.Ordinal))?[key.Length..];
}
