using System.Buffers.Binary;
using System.Text;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Builds a client's messages, and reads the answers of whole rounds.</summary>
internal static class RawRounds
{
    public static readonly byte[] Sync = Message('S'), Execute = Message('E', Text(""), Int32(0)), Describe = Message('D', Text("P"));
    public static readonly byte[] DescribeStatement = Message('D', Text("S")), Flush = Message('H');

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

    /// <summary>Parses the unnamed statement, and binds it to a portal.</summary>
    public static byte[] Open(string portal, string sql, bool isBinary = false) =>
        [.. Parse("", sql), .. Message('B', Text(portal), Text(""), [0, 0, 0, 0, 0, 1, 0, (byte)(isBinary ? 1 : 0)])];

    /// <param name="rows">0 for all.</param>
    public static byte[] Fetch(string portal, int rows) => Message('E', Text(portal), Int32(rows));

    public static byte[] DescribePortal(string portal) => Message('D', Text($"P{portal}"));

    public static byte[] ClosePortal(string portal) => Message('C', Text($"P{portal}"));

    /// <summary>Runs the unnamed statement, without a Sync.</summary>
    public static byte[] Step(string sql) => [.. Open("", sql), .. Execute];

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
    public static int Ends(byte[] messages) => TypesOf(messages).Count(type => type is 'Q' or 'S');

    /// <summary>
    /// All messages of the answers, each with the number of its round. Each element is sent at once, when the one before has its answers.
    /// </summary>
    /// <param name="setting">The value of <c>direct_statements</c>.</param>
    public static async Task<List<string>> TalkAsync(InstanceProcess instance, string user, string setting, IEnumerable<byte[]> rounds)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await RawClient.ConnectAsync(instance, limit.Token);
        await client.LogInAsync(user, "Passw0rd", limit.Token);
        var answers = new List<string>();
        bool isSkipping = false;
        foreach ((int number, byte[] round) in rounds.Prepend(Query($"SET direct_statements = {setting}")).Index())
        {
            await client.SendAsync(round, limit.Token);
            foreach (char asked in TypesOf(round))
            {
                isSkipping &= asked != 'S';
                for (string last = isSkipping ? "" : LastAnswersTo(asked); last.Length > 0;)
                {
                    (char type, byte[] body) = await client.ReadAsync(limit.Token);
                    answers.Add($"{number} {type} {Encoding.Latin1.GetString(body)}");
                    isSkipping = type == 'E' && last != "Z";
                    last = isSkipping || last.Contains(type) ? "" : last;
                }
            }
        }

        return answers;
    }

    private static IEnumerable<char> TypesOf(byte[] messages)
    {
        for (int at = 0; at < messages.Length; at += 1 + BinaryPrimitives.ReadInt32BigEndian(messages.AsSpan(at + 1)))
        {
            yield return (char)messages[at];
        }
    }

    /// <summary>The types of which one ends the answer to a message, unless that fails.</summary>
    private static string LastAnswersTo(char type) =>
        type switch { 'Q' or 'S' => "Z", 'P' => "1", 'B' => "2", 'C' => "3", 'D' => "Tn", 'E' => "CsI", _ => "" };
}
