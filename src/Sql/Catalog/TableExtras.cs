using System.Collections.Immutable;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// What SQL knows of a table and Tarantool's rows have no place for. Kept in <c>_schema</c> as <c>["sql:table:&lt;id&gt;", map]</c>, which
/// stock Tarantool ignores: <c>pk</c> name of the PRIMARY KEY constraint, <c>checks</c> [[name, text]], <c>unique</c> [ids of
/// the indexes that are UNIQUE constraints], <c>fk</c> (<see cref="ForeignKey"/>), <c>rls</c> (<see cref="RowSecurity"/>), <c>comment</c> and <c>comments</c> {column: text}.
/// <c>indexes</c> {id: <see cref="IndexOptions"/>}; <c>check_options</c> [[not valid, comment]], behind <c>checks</c> and in their order; <c>emptied</c>.
/// <c>partition_by</c> (<see cref="IndexDefinition"/>) and <c>partition_of</c> (<see cref="Sql.PartitionLink"/>), each only where it applies.
/// </summary>
internal sealed record TableExtras
{
    public static readonly TableExtras None = new();

    public string? PrimaryKeyName { get; init; }

    public IReadOnlyList<CheckDef> Checks { get; init; } = [];

    public IReadOnlyList<uint> UniqueConstraints { get; init; } = [];

    public IReadOnlyList<ForeignKey> ForeignKeys { get; init; } = [];

    public RowSecurity Security { get; init; } = RowSecurity.None;

    public string? Comment { get; init; }

    public IReadOnlyDictionary<string, string> ColumnComments { get; init; } = new Dictionary<string, string>();

    public ImmutableSortedDictionary<uint, IndexOptions> Indexes { get; init; } = ImmutableSortedDictionary<uint, IndexOptions>.Empty;

    /// <summary>ON COMMIT DELETE ROWS.</summary>
    public bool IsEmptiedAtCommit { get; init; }

    public IndexDefinition? PartitionKey { get; init; }

    public PartitionLink? PartitionLink { get; init; }

    /// <summary>Kept as <c>replica_identity</c> (<see cref="TableMarks"/>).</summary>
    public string ReplicaIdentity { get; init; } = TableMarks.Default;

    /// <summary>Kept as <c>awaits</c>, only while the table waits for its rows (<see cref="WaitingTables"/>).</summary>
    public string? AwaitedBackup { get; init; }

    /// <summary>Kept as <c>staged_at</c>, only while a restore fills a table that is going to be placed at this replicaset.</summary>
    public string? StagedAt { get; init; }

    /// <summary>Kept as <c>materialized</c>, only for a materialized view.</summary>
    public MaterializedView? Materialized { get; init; }

    /// <summary>By ordinal, how often DDL has computed the values of a field in place. Kept as <c>rewrites</c>, unless it is empty.</summary>
    public ImmutableSortedDictionary<int, long> Rewrites { get; init; } = ImmutableSortedDictionary<int, long>.Empty;

    public static string Key(uint spaceId) => CatalogKey.Table.With(spaceId);

    /// <summary>Those of a table in an image, for a reader without a catalog.</summary>
    public static TableExtras In(DatabaseImage image, uint spaceId)
    {
        using IndexCursor rows = image.OpenCursor(SystemSpaces.Schema, KeyRange.Prefix(SystemSpaces.SchemaKey(Key(spaceId))));
        if (!rows.MoveNext())
        {
            return None;
        }

        var reader = new MsgPackReader(rows.Current);
        reader.ReadArrayHead();
        reader.Skip();
        return Read(ref reader);
    }

    /// <summary>The row of <c>_schema</c>.</summary>
    public ReadOnlyMemory<byte> ToRow(uint spaceId)
    {
        var row = new MsgPackWriter();
        row.WriteArrayHead(2);
        row.WriteString(Key(spaceId));
        row.WriteMapHead((Security.IsNone ? 10 : 11) + (PartitionKey is null ? 0 : 1) + (PartitionLink is null ? 0 : 1)
            + (AwaitedBackup is null ? 0 : 1) + (StagedAt is null ? 0 : 1) + (Materialized is null ? 0 : 1) + (Rewrites.IsEmpty ? 0 : 1));
        row.WriteString("pk");
        WriteNullable(row, PrimaryKeyName);
        row.WriteString("checks");
        row.WriteArrayHead(Checks.Count);
        foreach (CheckDef check in Checks)
        {
            row.WriteArrayHead(2);
            row.WriteString(check.Name);
            row.WriteString(check.Text);
        }

        row.WriteString("unique");
        row.WriteArrayHead(UniqueConstraints.Count);
        foreach (uint id in UniqueConstraints)
        {
            row.WriteUInt64(id);
        }

        row.WriteString("fk");
        row.WriteArrayHead(ForeignKeys.Count);
        foreach (ForeignKey key in ForeignKeys)
        {
            key.Write(row);
        }

        row.WriteString("comment");
        WriteNullable(row, Comment);
        row.WriteString("comments");
        row.WriteMapHead(ColumnComments.Count);
        foreach ((string column, string text) in ColumnComments)
        {
            row.WriteString(column);
            row.WriteString(text);
        }

        WriteOptions(row);
        if (!Security.IsNone)
        {
            row.WriteString("rls");
            Security.Write(row);
        }

        return row.ToArray();
    }

    /// <summary>Reads the map of a row; keys it does not know are skipped.</summary>
    public static TableExtras Read(ref MsgPackReader reader)
    {
        TableExtras extras = None;
        int count = reader.ReadMapHead();
        for (int i = 0; i < count; i++)
        {
            string key = reader.ReadString();
            switch (key)
            {
                case "pk":
                    extras = extras with { PrimaryKeyName = ReadNullable(ref reader) };
                    break;
                case "checks":
                    extras = extras with { Checks = ReadChecks(ref reader) };
                    break;
                case "check_options":
                    extras = extras with { Checks = ReadCheckOptions(ref reader, extras.Checks) };
                    break;
                case "indexes":
                    for (int left = reader.ReadMapHead(); left > 0; left--)
                    {
                        extras = extras with { Indexes = extras.Indexes.Add(reader.ReadUInt32(), IndexOptions.Read(ref reader)) };
                    }

                    break;
                case "replica_identity":
                    extras = extras with { ReplicaIdentity = reader.ReadString() };
                    break;
                case "awaits":
                    extras = extras with { AwaitedBackup = reader.ReadString() };
                    break;
                case "staged_at":
                    extras = extras with { StagedAt = reader.ReadString() };
                    break;
                case "materialized":
                    extras = extras with { Materialized = MaterializedView.Read(ref reader) };
                    break;
                case FieldRewrites.Key:
                    extras = extras with { Rewrites = FieldRewrites.Read(ref reader) };
                    break;
                case "emptied":
                    extras = extras with { IsEmptiedAtCommit = reader.ReadBoolean() };
                    break;
                case "partition_by":
                    extras = extras with { PartitionKey = IndexDefinition.Read(ref reader) };
                    break;
                case "partition_of":
                    extras = extras with { PartitionLink = PartitionLink.Read(ref reader) };
                    break;
                case "unique":
                    extras = extras with { UniqueConstraints = ReadIds(ref reader) };
                    break;
                case "fk":
                    extras = extras with { ForeignKeys = ReadForeignKeys(ref reader) };
                    break;
                case "rls":
                    extras = extras with { Security = RowSecurity.Read(ref reader) };
                    break;
                case "comment":
                    extras = extras with { Comment = ReadNullable(ref reader) };
                    break;
                case "comments":
                    extras = extras with { ColumnComments = ReadComments(ref reader) };
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        return extras;
    }

    private void WriteOptions(MsgPackWriter row)
    {
        row.WriteString("check_options");
        row.WriteArrayHead(Checks.Count);
        foreach (CheckDef check in Checks)
        {
            row.WriteArrayHead(2);
            row.WriteBoolean(check.IsNotValid);
            WriteNullable(row, check.Comment);
        }

        row.WriteString("indexes");
        row.WriteMapHead(Indexes.Count);
        foreach ((uint id, IndexOptions options) in Indexes)
        {
            row.WriteUInt64(id);
            options.Write(row);
        }

        row.WriteString("replica_identity");
        row.WriteString(ReplicaIdentity);
        row.WriteString("emptied");
        row.WriteBoolean(IsEmptiedAtCommit);
        if (AwaitedBackup is not null)
        {
            row.WriteString("awaits");
            row.WriteString(AwaitedBackup);
        }

        if (StagedAt is not null)
        {
            row.WriteString("staged_at");
            row.WriteString(StagedAt);
        }

        if (!Rewrites.IsEmpty)
        {
            row.WriteString(FieldRewrites.Key);
            FieldRewrites.Write(row, Rewrites);
        }

        if (Materialized is not null)
        {
            row.WriteString("materialized");
            Materialized.Write(row);
        }

        if (PartitionKey is not null)
        {
            row.WriteString("partition_by");
            PartitionKey.Write(row);
        }

        if (PartitionLink is not null)
        {
            row.WriteString("partition_of");
            PartitionLink.Write(row);
        }
    }

    private static CheckDef[] ReadCheckOptions(ref MsgPackReader reader, IReadOnlyList<CheckDef> checks)
    {
        var result = new CheckDef[reader.ReadArrayHead()];
        for (int i = 0; i < result.Length; i++)
        {
            reader.ReadArrayHead();
            result[i] = checks[i] with { IsNotValid = reader.ReadBoolean(), Comment = ReadNullable(ref reader) };
        }

        return result;
    }

    internal static void WriteOrdinals(MsgPackWriter row, IReadOnlyList<int> ordinals)
    {
        row.WriteArrayHead(ordinals.Count);
        foreach (int ordinal in ordinals)
        {
            row.WriteInt64(ordinal);
        }
    }

    internal static void WriteNullable(MsgPackWriter row, string? text)
    {
        if (text is null)
        {
            row.WriteNil();
        }
        else
        {
            row.WriteString(text);
        }
    }

    internal static string? ReadNullable(ref MsgPackReader reader) => reader.TryReadNil() ? null : reader.ReadString();

    private static List<CheckDef> ReadChecks(ref MsgPackReader reader)
    {
        var checks = new List<CheckDef>();
        int count = reader.ReadArrayHead();
        for (int i = 0; i < count; i++)
        {
            reader.ReadArrayHead();
            checks.Add(new CheckDef(reader.ReadString(), reader.ReadString()));
        }

        return checks;
    }

    private static List<uint> ReadIds(ref MsgPackReader reader)
    {
        var ids = new List<uint>();
        int count = reader.ReadArrayHead();
        for (int i = 0; i < count; i++)
        {
            ids.Add(reader.ReadUInt32());
        }

        return ids;
    }

    internal static List<int> ReadOrdinals(ref MsgPackReader reader) => ReadIds(ref reader).ConvertAll(id => (int)id);

    private static List<ForeignKey> ReadForeignKeys(ref MsgPackReader reader)
    {
        var keys = new List<ForeignKey>();
        int count = reader.ReadArrayHead();
        for (int i = 0; i < count; i++)
        {
            keys.Add(ForeignKey.Read(ref reader));
        }

        return keys;
    }

    private static Dictionary<string, string> ReadComments(ref MsgPackReader reader)
    {
        var comments = new Dictionary<string, string>(StringComparer.Ordinal);
        int count = reader.ReadMapHead();
        for (int i = 0; i < count; i++)
        {
            string column = reader.ReadString();
            comments[column] = reader.ReadString();
        }

        return comments;
    }
}
