using System.Globalization;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>The letters are those of pg_type.typtype.</summary>
internal enum TypeKind { Enum = 'e', Domain = 'd', Composite = 'c', Range = 'r', Multirange = 'm' }

/// <summary>A value of an enum.</summary>
/// <param name="Id">Gives its oid.</param>
/// <param name="Key">What rows hold in its place (<see cref="EnumKeys"/>). It never changes.</param>
/// <param name="SortOrder">pg_enum.enumsortorder; nothing is sorted by it.</param>
internal sealed record EnumLabel(uint Id, string Text, byte[] Key, float SortOrder);

/// <summary>A CHECK of a domain; its text says VALUE for the value.</summary>
/// <param name="Id">Gives its oid.</param>
internal sealed record DomainCheck(uint Id, CheckDef Check);

/// <summary>An attribute of a composite type. A dropped one keeps its place, without a name.</summary>
/// <param name="Type">As <see cref="Core.SqlType.StoredName"/>.</param>
internal sealed record TypeAttribute(string? Name, string Type, int Modifier, string? Comment = null);

/// <summary>
/// A type of a user: <c>["sql:type:&lt;id&gt;", {kind, schema, name, owner, comment, ...}]</c> in <c>_schema</c>.
///
/// - An enum has <c>labels</c> [[id, text, key, sort order]], in their order.
/// - A domain has <c>base</c> [type, modifier, not null, default] and <c>checks</c> [[id, name, text, not valid, comment]].
///   It may have <c>collation</c>.
/// - A range has <c>base</c> [subtype, -1, false, nil] and the name of its <c>multirange</c>.
/// - A composite type has <c>attributes</c> [[name, type, modifier, comment]].
///
/// Types, labels and checks draw their ids from <c>["sql:type-id", last]</c>, so that no oid ever means two things.
/// </summary>
internal sealed record TypeRow(uint Id, TypeKind Kind, uint SchemaOid, string Name, uint Owner)
{
    /// <summary>Ids end here, and so do their oids before those of other things begin.</summary>
    public const uint MostIds = 1 << 25;

    public string? Comment { get; init; }

    public IReadOnlyList<EnumLabel> Labels { get; init; } = [];

    /// <summary>What a domain or a range is over, as <see cref="Core.SqlType.StoredName"/>.</summary>
    public string Base { get; init; } = "";

    /// <summary>The name of a range's multirange, which is in the same schema.</summary>
    public string Multirange { get; init; } = "";

    public int Modifier { get; init; } = -1;

    public bool IsNotNull { get; init; }

    public string? DefaultText { get; init; }

    /// <summary>What the columns of a domain get unless they have their own.</summary>
    public Types.Collation? Collation { get; init; }

    public IReadOnlyList<DomainCheck> Checks { get; init; } = [];

    public IReadOnlyList<TypeAttribute> Attributes { get; init; } = [];

    public CatalogKind CatalogKind => Kind switch
    {
        TypeKind.Enum => CatalogKind.Enum,
        TypeKind.Domain => CatalogKind.Domain,
        TypeKind.Range or TypeKind.Multirange => CatalogKind.Range,
        _ => CatalogKind.CompositeType,
    };

    public string Key => CatalogKey.Type.With(Id);

    /// <summary>The oid of a type, a label or a check. That of a type is followed by its array's, then by its row's in pg_class.</summary>
    public static uint OidOf(uint id) => CatalogOids.FirstUser + (1u << 30) + (1u << 28) + (id * 4);

    /// <summary>The name that the multirange gets when this range is created, or restored, under a name.</summary>
    public string MultirangeFor(string name) => Kind != TypeKind.Range || (name == Name && Multirange.Length > 0) ? Multirange
        : name.IndexOf("range", StringComparison.Ordinal) is >= 0 and var at ? name.Insert(at, "multi")
        : name + "_multirange";

    public ReadOnlyMemory<byte> ToRow()
    {
        RowBuilder row = new RowBuilder(2).Text(Key)
            .Map((Kind is TypeKind.Domain or TypeKind.Range ? 7 : 6) + (Collation is null ? 0 : 1))
            .Text("kind").Text(((char)Kind).ToString()).Text("schema").Number(SchemaOid).Text("name").Text(Name)
            .Text("owner").Number(Owner).Text("comment").TextOrNil(Comment);
        if (Kind == TypeKind.Enum)
        {
            row.Text("labels").Array(Labels.Count);
            foreach (EnumLabel label in Labels)
            {
                row.Array(4).Number(label.Id).Text(label.Text).Output.WriteBinary(label.Key);
                row.Real(label.SortOrder);
            }
        }
        else if (Kind == TypeKind.Range)
        {
            row.Text("base").Array(4).Text(Base).Number(Modifier).Bool(false).TextOrNil(null).Text("multirange").Text(Multirange);
        }
        else if (Kind == TypeKind.Domain)
        {
            row.Text("base").Array(4).Text(Base).Number(Modifier).Bool(IsNotNull).TextOrNil(DefaultText).Text("checks").Array(Checks.Count);
            foreach ((uint id, CheckDef check) in Checks)
            {
                row.Array(5).Number(id).Text(check.Name).Text(check.Text).Bool(check.IsNotValid).TextOrNil(check.Comment);
            }
        }
        else
        {
            row.Text("attributes").Array(Attributes.Count);
            foreach (TypeAttribute attribute in Attributes)
            {
                row.Array(4).TextOrNil(attribute.Name).Text(attribute.Type).Number(attribute.Modifier).TextOrNil(attribute.Comment);
            }
        }

        return (Collation is null ? row : row.Text("collation").Text(Collation.Name)).Row();
    }

    /// <summary>Reads a whole tuple; keys that it does not know are skipped.</summary>
    public static TypeRow Read(ReadOnlySpan<byte> tuple)
    {
        var reader = new MsgPackReader(tuple);
        reader.ReadArrayHead();
        var type = new TypeRow(uint.Parse(reader.ReadString().AsSpan(CatalogKey.Type.Prefix.Length), CultureInfo.InvariantCulture), TypeKind.Enum, CatalogOids.Public, "", 0);
        for (int left = reader.ReadMapHead(); left > 0; left--)
        {
            type = reader.ReadString() switch
            {
                "kind" => type with { Kind = (TypeKind)reader.ReadString()[0] },
                "schema" => type with { SchemaOid = reader.ReadUInt32() },
                "name" => type with { Name = reader.ReadString() },
                "owner" => type with { Owner = reader.ReadUInt32() },
                "comment" => type with { Comment = TableExtras.ReadNullable(ref reader) },
                "labels" => type with { Labels = ReadList(ref reader, ReadLabel) },
                "base" => ReadBase(type, ref reader),
                "multirange" => type with { Multirange = reader.ReadString() },
                "collation" => type with { Collation = Types.Collation.Find(reader.ReadString()) },
                "checks" => type with { Checks = ReadList(ref reader, ReadCheck) },
                "attributes" => type with { Attributes = ReadList(ref reader, ReadAttribute) },
                _ => Skip(type, ref reader),
            };
        }

        return type;
    }

    private delegate T ItemReader<out T>(ref MsgPackReader item);

    private static T[] ReadList<T>(ref MsgPackReader reader, ItemReader<T> read)
    {
        var items = new T[reader.ReadArrayHead()];
        for (int i = 0; i < items.Length; i++)
        {
            var item = new MsgPackReader(reader.ReadRaw());
            item.ReadArrayHead();
            items[i] = read(ref item);
        }

        return items;
    }

    private static EnumLabel ReadLabel(ref MsgPackReader item) => new(item.ReadUInt32(), item.ReadString(), item.ReadBinary().ToArray(), (float)item.ReadDouble());

    private static DomainCheck ReadCheck(ref MsgPackReader item) =>
        new(item.ReadUInt32(), new CheckDef(item.ReadString(), item.ReadString(), item.ReadBoolean(), TableExtras.ReadNullable(ref item)));

    private static TypeAttribute ReadAttribute(ref MsgPackReader item) =>
        new(TableExtras.ReadNullable(ref item), item.ReadString(), (int)item.ReadInt64(), TableExtras.ReadNullable(ref item));

    private static TypeRow ReadBase(TypeRow type, ref MsgPackReader reader)
    {
        reader.ReadArrayHead();
        return type with { Base = reader.ReadString(), Modifier = (int)reader.ReadInt64(), IsNotNull = reader.ReadBoolean(), DefaultText = TableExtras.ReadNullable(ref reader) };
    }

    private static TypeRow Skip(TypeRow type, ref MsgPackReader reader)
    {
        reader.Skip();
        return type;
    }
}
