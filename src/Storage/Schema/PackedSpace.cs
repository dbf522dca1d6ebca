using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>A space's definition in a message: an array of its row of <c>_space</c> and its rows of <c>_index</c>.</summary>
public static class PackedSpace
{
    public static void WriteSpace(this MsgPackWriter writer, SpaceDef space)
    {
        writer.WriteArrayHead(1 + space.Indexes.Count);
        writer.WriteRaw(space.Tuple.Span);
        foreach (IndexDef index in space.Indexes)
        {
            writer.WriteRaw(index.Tuple.Span);
        }
    }

    public static SpaceDef ReadSpace(this ref MsgPackReader reader)
    {
        int count = reader.ReadArrayHead();
        SpaceDef space = DefinitionReader.ReadSpace(reader.ReadRaw());
        var indexes = new List<IndexDef>();
        while (indexes.Count < count - 1)
        {
            indexes.Add(DefinitionReader.ReadIndex(reader.ReadRaw()));
        }

        return space with { Indexes = indexes };
    }
}
