using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>A database, a schema in it, or a table in that.</summary>
public sealed record ObjectPath(string Database, string? Schema = null, string? Table = null)
{
    public CatalogKind Kind => Table is not null ? CatalogKind.Table : Schema is not null ? CatalogKind.Schema : CatalogKind.Database;

    /// <summary>The same as <see cref="CatalogObject.Name"/>.</summary>
    public override string ToString()
    {
        bool isInFirst = Schema is not null && Database == DatabaseDef.First.Name;
        return isInFirst && Schema == "public" && Table is not null
            ? Table
            : string.Join('.', new[] { isInFirst ? null : Database, Schema, Table }.OfType<string>().Select(CatalogLoader.Quote));
    }
}

/// <summary>An object to restore, and the name that it gets.</summary>
public sealed record ObjectWish(ObjectPath From, ObjectPath To);

/// <summary>
/// What RESTORE PLAN and RESTORE STAGE are sent: <c>is undrop, requester or nil, [[from, to], ...]</c> in MessagePack, each path as
/// <c>[database, schema, table]</c>, then the rows of the past catalog.
/// </summary>
/// <param name="Wishes">Of one kind, from one database, into one database.</param>
/// <param name="IsUndrop">The catalog is that of the moment before a DROP: existing tables get back what CASCADE took from them.</param>
public sealed record ObjectRequest(IReadOnlyList<ObjectWish> Wishes, bool IsUndrop)
{
    /// <summary>The id of the user of RESTORE DATABASE, whose rights limit the restore; null for <c>picodata restore</c>.</summary>
    public uint? Requester { get; init; }

    public ReadOnlyMemory<byte> Encode(PastCatalog past)
    {
        var output = new MsgPackWriter();
        output.WriteBoolean(IsUndrop);
        if (Requester is { } user)
        {
            output.WriteUInt64(user);
        }
        else
        {
            output.WriteNil();
        }

        output.WriteArrayHead(Wishes.Count);
        foreach (ObjectWish wish in Wishes)
        {
            output.WriteArrayHead(2);
            Write(output, wish.From);
            Write(output, wish.To);
        }

        past.Write(output);
        return output.WrittenMemory;
    }

    internal static ObjectRequest Read(ref MsgPackReader reader)
    {
        bool isUndrop = reader.ReadBoolean();
        uint? requester = reader.TryReadNil() ? null : reader.ReadUInt32();
        var wishes = new List<ObjectWish>();
        for (int left = reader.ReadArrayHead(); left > 0; left--)
        {
            reader.ReadArrayHead();
            wishes.Add(new ObjectWish(ReadPath(ref reader), ReadPath(ref reader)));
        }

        return new ObjectRequest(wishes, isUndrop) { Requester = requester };
    }

    private static void Write(MsgPackWriter output, ObjectPath path)
    {
        output.WriteArrayHead(3);
        output.WriteString(path.Database);
        TableExtras.WriteNullable(output, path.Schema);
        TableExtras.WriteNullable(output, path.Table);
    }

    private static ObjectPath ReadPath(ref MsgPackReader reader)
    {
        reader.ReadArrayHead();
        return new ObjectPath(reader.ReadString(), TableExtras.ReadNullable(ref reader), TableExtras.ReadNullable(ref reader));
    }
}
