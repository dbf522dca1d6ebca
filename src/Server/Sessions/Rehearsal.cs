using System.Buffers.Binary;
using System.Text;
using Picodata.PgWire;

namespace Picodata.Server;

/// <summary>
/// A client that nobody sees: it logs in, asks a few questions in both protocols and leaves. A replica plays it once, so that its first real session, which begins when everybody waits for
/// a new primary, finds types loaded and code compiled. It changes nothing.
/// </summary>
internal static class Rehearsal
{
    private const int ProtocolVersion = 196608;

    private static readonly string[] Questions = ["SELECT count(*) FROM _pico_user WHERE id > 0", "EXPLAIN SELECT name FROM _pico_table ORDER BY name LIMIT 1"];

    /// <summary>These are planned, and never run.</summary>
    private static readonly string[] Writes =
    [
        "INSERT INTO _pico_plugin_migration VALUES ($1, $2, $3)", "UPDATE _pico_plugin_migration SET hash = $1 WHERE plugin_name = $2",
        "DELETE FROM _pico_plugin_migration WHERE plugin_name = $1",
    ];

    /// <summary>Comes through a door that asks for no password, and ends as any session of that door does.</summary>
    public static Task RunAsync(PgConnectionService door, CancellationToken cancel) => door.RunAsync(new Lines(Script()), null, cancel);

    private static byte[] Script()
    {
        var script = new MemoryStream();
        byte[] parameters = Encoding.ASCII.GetBytes("user\0admin\0database\0postgres\0forward\0off\0\0");
        script.Write([.. Number(8 + parameters.Length), .. Number(ProtocolVersion), .. parameters]);
        foreach (string question in Questions)
        {
            byte[] text = Encoding.ASCII.GetBytes(question + "\0");
            Say(script, 'Q', text);
            Say(script, 'P', [0, .. text, 0, 0]);
            Say(script, 'B', new byte[8]);
            Say(script, 'D', "P\0"u8);
            Say(script, 'E', new byte[5]);
            Say(script, 'S', []);
        }

        foreach (string write in Writes)
        {
            Say(script, 'P', [0, .. Encoding.ASCII.GetBytes(write + "\0"), 0, 0]);
            Say(script, 'D', "S\0"u8);
            Say(script, 'S', []);
        }

        Say(script, 'X', []);
        return script.ToArray();
    }

    private static void Say(MemoryStream script, char kind, ReadOnlySpan<byte> body) => script.Write([(byte)kind, .. Number(4 + body.Length), .. body]);

    private static byte[] Number(int value)
    {
        byte[] bytes = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        return bytes;
    }

    /// <summary>Says its lines and does not listen.</summary>
    private sealed class Lines(byte[] script) : SocketLikeStream
    {
        private int said;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int count = Math.Min(buffer.Length, script.Length - said);
            script.AsMemory(said, count).CopyTo(buffer);
            said += count;
            return new(count);
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => ValueTask.CompletedTask;
    }
}
