using System.Buffers.Binary;
using System.Text;

namespace Picodata.EndToEnd.Cluster;

/// <summary>The messages that a server has sent for one simple query.</summary>
internal sealed class WireAnswer(List<(char Type, byte[] Body)> messages)
{
    /// <summary>Null without an error.</summary>
    public string? SqlState => ErrorField('C');

    /// <summary>Null without an error.</summary>
    public string? ErrorMessage => ErrorField('M');

    /// <summary>Of all its statements.</summary>
    public IEnumerable<string?[]> Rows => messages.Where(message => message.Type == 'D').Select(message => ValuesOf(message.Body));

    public IEnumerable<uint> TypeOids => messages.Where(message => message.Type == 'T').SelectMany(message => ColumnsOf(message.Body)).Select(column => column.Type);

    public bool Defines => messages.Exists(message => message.Type == 'C' && SpreadingRelay.Defines(message.Body));

    /// <summary>As the golden scripts have their outputs.</summary>
    public string ToText(IReadOnlyDictionary<uint, string> typeNames) => string.Concat(messages.Select(message => message switch
    {
        ('T', var body) => string.Join(" | ", ColumnsOf(body).Select(column => $"{column.Name} {typeNames[column.Type]}")) + "\n",
        ('D', var body) => string.Join(" | ", ValuesOf(body).Select(value => value ?? "NULL")) + "\n",
        ('C', var body) => TextsOf(body)[0] + "\n",
        ('S', var body) => $"(parameter {TextsOf(body)[0]} = {TextsOf(body)[1]})\n",
        ('N', var body) => $"{FieldsOf(body)['S']}: {FieldsOf(body)['M']}\n",
        ('E', var body) => ErrorText(FieldsOf(body)),
        ('I', _) => "(empty)\n",
        ('G' or 'H', var body) => $"(copy {(message.Type == 'G' ? "in" : "out")}, {(body[0] == 1 ? "binary, " : "")}{BinaryPrimitives.ReadInt16BigEndian(body.AsSpan(1))} columns)\n",
        ('d', var body) => Encoding.UTF8.GetString(body),
        ('c', _) => "(copy done)\n",
        _ => "",
    }));

    private string? ErrorField(char field) =>
        messages.Where(message => message.Type == 'E').Select(message => FieldsOf(message.Body)[field]).FirstOrDefault();

    private static string ErrorText(Dictionary<char, string> fields)
    {
        string Optional(char field, string before, string behind) => fields.TryGetValue(field, out string? value) ? before + value + behind : "";
        return $"ERROR {fields['C']}: {fields['M']}{Optional('P', " at ", "")}\n{Optional('D', "DETAIL: ", "\n")}{Optional('H', "HINT: ", "\n")}{Optional('W', "WHERE: ", "\n")}";
    }

    private static string[] TextsOf(byte[] body) => Encoding.UTF8.GetString(body).Split('\0');

    private static Dictionary<char, string> FieldsOf(byte[] body) => TextsOf(body).Where(field => field.Length > 0).ToDictionary(field => field[0], field => field[1..]);

    private static IEnumerable<(string Name, uint Type)> ColumnsOf(byte[] body)
    {
        const int typeBehindName = 7, nextBehindName = 19;
        for (int at = sizeof(short); at < body.Length;)
        {
            int end = Array.IndexOf(body, (byte)0, at);
            yield return (Encoding.UTF8.GetString(body, at, end - at), BinaryPrimitives.ReadUInt32BigEndian(body.AsSpan(end + typeBehindName)));
            at = end + nextBehindName;
        }
    }

    private static string?[] ValuesOf(byte[] body)
    {
        var values = new string?[BinaryPrimitives.ReadUInt16BigEndian(body)];
        for (int i = 0, at = sizeof(short); i < values.Length; i++)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(body.AsSpan(at));
            values[i] = length < 0 ? null : Encoding.UTF8.GetString(body, at + sizeof(int), length);
            at += sizeof(int) + Math.Max(length, 0);
        }

        return values;
    }
}
