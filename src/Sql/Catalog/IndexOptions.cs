using Picodata.Sql.Parsing;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// What SQL knows of an index besides its row of <c>_index</c>. Kept in <see cref="TableExtras"/> as [[ordinals], deferral, comment,
/// comment], then the definition or nil, the two marks, whether it is invalid, and its parameters.
/// </summary>
/// <param name="Include">Ordinals of INCLUDE. They belong to the definition only: an index leads to whole rows.</param>
/// <param name="Deferral">Unless None, the storage's index is not unique, and <see cref="PendingChecks"/> keeps the constraint.</param>
public sealed record IndexOptions(IReadOnlyList<int> Include, Deferral Deferral, string? Comment = null, string? ConstraintComment = null)
{
    public static readonly IndexOptions None = new([], Deferral.None);

    /// <summary>Null when the row of <c>_index</c> says all of it.</summary>
    public IndexDefinition? Definition { get; init; }

    /// <summary>CLUSTER ON names it (<see cref="TableMarks"/>).</summary>
    public bool IsClustered { get; init; }

    /// <summary>REPLICA IDENTITY USING INDEX names it.</summary>
    public bool IsReplicaIdentity { get; init; }

    /// <summary>CREATE INDEX CONCURRENTLY has not filled its key fields in all rows. Writes maintain it, but no query uses it.</summary>
    public bool IsInvalid { get; init; }

    /// <summary>Its storage parameters as <c>name=value</c>. They are shown and dumped, and have no effect.</summary>
    public IReadOnlyList<string> Parameters { get; init; } = [];

    internal void Write(MsgPackWriter row)
    {
        bool isMarked = IsClustered || IsReplicaIdentity || IsInvalid || Parameters.Count > 0;
        row.WriteArrayHead(Parameters.Count > 0 ? 9 : IsInvalid ? 8 : isMarked ? 7 : Definition is null ? 4 : 5);
        TableExtras.WriteOrdinals(row, Include);
        row.WriteInt64((int)Deferral);
        TableExtras.WriteNullable(row, Comment);
        TableExtras.WriteNullable(row, ConstraintComment);
        Definition?.Write(row);
        if (isMarked)
        {
            if (Definition is null)
            {
                row.WriteNil();
            }

            row.WriteBoolean(IsClustered);
            row.WriteBoolean(IsReplicaIdentity);
        }

        if (IsInvalid || Parameters.Count > 0)
        {
            row.WriteBoolean(IsInvalid);
        }

        if (Parameters.Count > 0)
        {
            row.WriteString(string.Join('\0', Parameters));
        }
    }

    internal static IndexOptions Read(ref MsgPackReader row)
    {
        int count = row.ReadArrayHead();
        return new IndexOptions(TableExtras.ReadOrdinals(ref row), (Deferral)row.ReadUInt32(), TableExtras.ReadNullable(ref row), TableExtras.ReadNullable(ref row))
        {
            Definition = count > 4 && !row.TryReadNil() ? IndexDefinition.Read(ref row) : null,
            IsClustered = count > 5 && row.ReadBoolean(),
            IsReplicaIdentity = count > 6 && row.ReadBoolean(),
            IsInvalid = count > 7 && row.ReadBoolean(),
            Parameters = count > 8 ? row.ReadString().Split('\0') : [],
        };
    }
}
