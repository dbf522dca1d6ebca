namespace Picodata.Storage.Files;

/// <summary>Reads one element of a list.</summary>
public delegate T ElementReader<out T>(ref MsgPackReader reader);

/// <summary>Lists as MessagePack arrays.</summary>
public static class PackedLists
{
    public static void WriteList<T>(this MsgPackWriter writer, IReadOnlyCollection<T> list, Action<T> write)
    {
        writer.WriteArrayHead(list.Count);
        foreach (T element in list)
        {
            write(element);
        }
    }

    public static T[] ReadList<T>(this ref MsgPackReader reader, ElementReader<T> read)
    {
        var list = new T[reader.ReadArrayHead()];
        for (int i = 0; i < list.Length; i++)
        {
            list[i] = read(ref reader);
        }

        return list;
    }

    /// <summary>Reads elements that stand in no array, up to the end of the message.</summary>
    public static List<T> ReadRest<T>(this ref MsgPackReader reader, ElementReader<T> read)
    {
        var list = new List<T>();
        while (!reader.AtEnd)
        {
            list.Add(read(ref reader));
        }

        return list;
    }

    public static void WriteTexts(this MsgPackWriter writer, IReadOnlyCollection<string> texts) =>
        writer.WriteList(texts, text => writer.WriteString(text));

    public static string[] ReadTexts(this ref MsgPackReader reader) => reader.ReadList((ref from) => from.ReadString());

    public static void WriteIds(this MsgPackWriter writer, IReadOnlyCollection<Guid> ids) =>
        writer.WriteList(ids, id => writer.WriteBinary(id.ToByteArray()));

    public static Guid[] ReadIds(this ref MsgPackReader reader) => reader.ReadList((ref from) => new Guid(from.ReadBinary()));

    public static void WriteNumbers(this MsgPackWriter writer, IReadOnlyCollection<int> numbers) =>
        writer.WriteList(numbers, number => writer.WriteInt64(number));

    public static int[] ReadNumbers(this ref MsgPackReader reader) => reader.ReadList((ref from) => (int)from.ReadInt64());
}
