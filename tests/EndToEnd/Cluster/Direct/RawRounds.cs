using System.Buffers.Binary;
using System.Text;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Builds a client's messages, and reads the answers of whole rounds.</summary>
internal static class RawRounds
{
    public static readonly byte[] Sync = Message('S'), Execute = Message('E', Text(""), Int32(0)), Describe = Message('D', Text("P"));
    public static readonly byte[] DescribeStatement = Message('D', Text("S"));

    public static byte[] Text(string text) => Encoding.UTF8.GetBytes(text + "\0");

    public static byte[] Int32(int value)
    {
        byte[] bytes = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        return bytes;
    }

    public static byte[] Message(char type, params byte[][] parts) =>
        [(byte)type, .. Int32(4 + parts.Sum(part => part.Length)), .. parts.SelectMany(part => part)];

    public static byte[] Query(string sql) => Message('Q', Text(sql));

    public static byte[] Parse(string name, string sql) => Message('P', Text(name), Text(sql), [0, 0]);

    /// <summary>The first of the two rounds in which lib/pq runs a statement with parameters.</summary>
    public static byte[] Described(string sql) => [.. Parse("", sql), .. DescribeStatement, .. Sync];

    public static byte[] Bind(string name) => Message('B', Text(""), Text(name), new byte[6]);

    public static byte[] Bind(string name, string value, bool isBinary = false) =>
        Message('B', Text(""), Text(name), [0, 0, 0, 1], Int32(value.Length),
            Encoding.UTF8.GetBytes(value), [0, 1, 0, (byte)(isBinary ? 1 : 0)]);

    /// <summary>The types and bodies of the messages before the next ReadyForQuery.</summary>
    public static async Task<string> AskAsync(RawClient client, byte[] round, CancellationToken cancel)
    {
        await client.SendAsync(round, cancel);
        var answer = new StringBuilder();
        while (await client.ReadAsync(cancel) is (not 'Z' and var type, var body))
        {
            answer.Append(type).Append(Encoding.Latin1.GetString(body));
        }

        return answer.ToString();
    }

    /// <summary>How many ReadyForQuery these messages get.</summary>
    public static int Ends(ReadOnlySpan<byte> messages) =>
        messages.IsEmpty ? 0
        : (messages[0] is (byte)'Q' or (byte)'S' ? 1 : 0) + Ends(messages[(1 + BinaryPrimitives.ReadInt32BigEndian(messages[1..]))..]);

    /// <summary>All messages of the answers, each with the number of its round. Each element is sent at once.</summary>
    /// <param name="setting">The value of <c>direct_statements</c>.</param>
    public static async Task<List<string>> TalkAsync(InstanceProcess instance, string user, string setting, IEnumerable<byte[]> rounds)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await RawClient.ConnectAsync(instance, limit.Token);
        await client.LogInAsync(user, "Passw0rd", limit.Token);
        var answers = new List<string>();
        foreach ((int number, byte[] round) in rounds.Prepend(Query($"SET direct_statements = {setting}")).Index())
        {
            await client.SendAsync(round, limit.Token);
            for (int ends = Ends(round); ends > 0;)
            {
                (char type, byte[] body) = await client.ReadAsync(limit.Token);
                answers.Add($"{number} {type} {Encoding.Latin1.GetString(body)}");
                ends -= type == 'Z' ? 1 : 0;
            }
        }

        return answers;
    }
}
