using Picodata.Sql.Parsing;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// A FOREIGN KEY. It is kept in the <see cref="TableExtras"/> of the child, the table that refers, as an array in the order of <see cref="Write"/>.
/// </summary>
/// <param name="Space">Space of the child.</param>
/// <param name="Id">Below <see cref="MostOfTable"/>, and unique among the child's keys.</param>
/// <param name="Columns">Ordinals in the child.</param>
/// <param name="ParentColumns">Ordinals in the parent, in the same order.</param>
internal sealed record ForeignKey(uint Space, uint Id, string Name, IReadOnlyList<int> Columns, uint ParentSpace, IReadOnlyList<int> ParentColumns)
{
    /// <summary>A table has so many oids.</summary>
    public const int MostOfTable = 256;

    private const int Fields = 15;

    /// <summary>A key with NULLs in some columns only is an error. Without it such a key refers to nothing.</summary>
    public bool IsMatchFull { get; init; }

    public KeyAction OnDelete { get; init; }

    public KeyAction OnUpdate { get; init; }

    /// <summary>Ordinals that ON DELETE SET NULL or SET DEFAULT names; empty for all.</summary>
    public IReadOnlyList<int> SetColumns { get; init; } = [];

    public Deferral Deferral { get; init; }

    /// <summary>Rows that are older than the constraint may break it.</summary>
    public bool IsNotValid { get; init; }

    /// <summary>DISABLE TRIGGER ALL on the child: its writes are not checked.</summary>
    public bool IsOffAtChild { get; init; }

    /// <summary>DISABLE TRIGGER ALL on the parent: nothing follows from its writes.</summary>
    public bool IsOffAtParent { get; init; }

    public string? Comment { get; init; }

    /// <summary>pg_constraint.oid.</summary>
    public uint Oid => CatalogOids.Table(Space) + 0x20000000 + Id;

    /// <summary>The unique index of the parent that the key rests on: the first over just its columns. Null when there is none.</summary>
    public TableIndex? IndexIn(TableDef parent) => parent.Indexes.FirstOrDefault(index => index is { IsUnique: true, IsUsable: true } && Covers(index));

    /// <summary>True when the parts of an index of the parent are the key's columns, in any order.</summary>
    public bool Covers(TableIndex index) => index.Parts.Count == ParentColumns.Count && index.Parts.All(part => ParentColumns.Contains(part.Ordinal));

    public void Write(MsgPackWriter row)
    {
        row.WriteArrayHead(Fields);
        row.WriteUInt64(Space);
        row.WriteUInt64(Id);
        row.WriteString(Name);
        TableExtras.WriteOrdinals(row, Columns);
        row.WriteUInt64(ParentSpace);
        TableExtras.WriteOrdinals(row, ParentColumns);
        row.WriteBoolean(IsMatchFull);
        row.WriteUInt64((byte)OnDelete);
        row.WriteUInt64((byte)OnUpdate);
        TableExtras.WriteOrdinals(row, SetColumns);
        row.WriteUInt64((byte)Deferral);
        row.WriteBoolean(IsNotValid);
        row.WriteBoolean(IsOffAtChild);
        row.WriteBoolean(IsOffAtParent);
        TableExtras.WriteNullable(row, Comment);
    }

    /// <summary>Fields that it does not know are skipped.</summary>
    public static ForeignKey Read(ref MsgPackReader row)
    {
        int count = row.ReadArrayHead();
        var key = new ForeignKey(row.ReadUInt32(), row.ReadUInt32(), row.ReadString(), TableExtras.ReadOrdinals(ref row), row.ReadUInt32(), TableExtras.ReadOrdinals(ref row))
        {
            IsMatchFull = row.ReadBoolean(),
            OnDelete = (KeyAction)row.ReadUInt32(),
            OnUpdate = (KeyAction)row.ReadUInt32(),
            SetColumns = TableExtras.ReadOrdinals(ref row),
            Deferral = (Deferral)row.ReadUInt32(),
            IsNotValid = row.ReadBoolean(),
            IsOffAtChild = row.ReadBoolean(),
            IsOffAtParent = row.ReadBoolean(),
            Comment = TableExtras.ReadNullable(ref row),
        };
        for (; count > Fields; count--)
        {
            row.Skip();
        }

        return key;
    }
}
