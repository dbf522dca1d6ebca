using System.Collections.Concurrent;
using System.Net;
using System.Text;

namespace Picodata.EndToEnd.Watching;

/// <summary>A span as a collector gets it. Ids are hexadecimal; times are nanoseconds.</summary>
internal sealed record CollectedSpan(string Instance, string Name, string Trace, string Id, string Parent, IReadOnlyDictionary<string, string> Attributes)
{
    public required long Start { get; init; }

    public required long End { get; init; }
}

/// <summary>Takes OTLP over HTTP on loopback, and reads as much of its Protobuf as the tests ask for.</summary>
internal sealed class SpanCollector : IDisposable
{
    private readonly HttpListener listener = new();
    private readonly ConcurrentQueue<CollectedSpan> spans = [];
    private readonly ConcurrentQueue<string> bodies = [];
    private readonly Task serving;
    private int unanswered;

    public SpanCollector()
    {
        listener.Prefixes.Add(Endpoint + "/");
        listener.Start();
        serving = ServeAsync();
    }

    public string Endpoint { get; } = $"http://127.0.0.1:{Ports.Next()}";

    /// <summary>While true, requests are taken and never answered.</summary>
    public bool Hangs { get; set; }

    /// <summary>Requests that were left hanging.</summary>
    public int Unanswered => Volatile.Read(ref unanswered);

    /// <summary>The header <c>x-key</c> of the last request.</summary>
    public string? Key { get; private set; }

    /// <summary>All bytes that have come, as text.</summary>
    public string Raw => string.Concat(bodies);

    public CollectedSpan[] Spans => serving.IsFaulted ? throw serving.Exception : [.. spans];

    public void Dispose() => listener.Abort();

    /// <summary>The fields of a message, by their numbers.</summary>
    private static ILookup<int, byte[]> Fields(byte[] message)
    {
        var fields = new List<(int Number, byte[] Value)>();
        using var reader = new BinaryReader(new MemoryStream(message));
        while (reader.BaseStream.Position < message.Length)
        {
            int key = reader.Read7BitEncodedInt();
            fields.Add((key >> 3, (key & 7) switch
            {
                0 => BitConverter.GetBytes(reader.Read7BitEncodedInt64()),
                1 => reader.ReadBytes(8),
                2 => reader.ReadBytes(reader.Read7BitEncodedInt()),
                5 => reader.ReadBytes(4),
                _ => throw new InvalidDataException($"a field with key {key}"),
            }));
        }

        return fields.ToLookup(field => field.Number, field => field.Value);
    }

    /// <summary>Values that are no strings are empty.</summary>
    private static Dictionary<string, string> Attributes(IEnumerable<byte[]> pairs) =>
        pairs.Select(Fields).ToDictionary(pair => Text(pair[1]), pair => Text(Fields(pair[2].Single())[1]));

    private static string Text(IEnumerable<byte[]> field) => Encoding.UTF8.GetString(field.SingleOrDefault() ?? []);

    private static string Hex(IEnumerable<byte[]> field) => Convert.ToHexStringLower(field.SingleOrDefault() ?? []);

    private async Task ServeAsync()
    {
        while (true)
        {
            HttpListenerContext call = await listener.GetContextAsync();
            if (Hangs)
            {
                Interlocked.Increment(ref unanswered);
                continue;
            }

            if (call.Request is not { HttpMethod: "POST", RawUrl: "/v1/traces", ContentType: "application/x-protobuf" })
            {
                throw new InvalidDataException($"{call.Request.HttpMethod} {call.Request.RawUrl} {call.Request.ContentType}");
            }

            try
            {
                using var body = new MemoryStream();
                await call.Request.InputStream.CopyToAsync(body);
                Key = call.Request.Headers["x-key"];
                Take(body.ToArray());
                call.Response.Close();
            }
            catch (Exception gone) when (gone is IOException or HttpListenerException)
            {
                // the instance has given up, or was killed
            }
        }
    }

    private void Take(byte[] request)
    {
        bodies.Enqueue(Encoding.Latin1.GetString(request));
        foreach (ILookup<int, byte[]> resource in Fields(request)[1].Select(Fields))
        {
            string instance = Attributes(Fields(resource[1].Single())[1])["service.instance.id"];
            foreach (ILookup<int, byte[]> span in resource[2].SelectMany(scope => Fields(scope)[2]).Select(Fields))
            {
                spans.Enqueue(new CollectedSpan(instance, Text(span[5]), Hex(span[1]), Hex(span[2]), Hex(span[4]), Attributes(span[9]))
                {
                    Start = BitConverter.ToInt64(span[7].Single()),
                    End = BitConverter.ToInt64(span[8].Single()),
                });
            }
        }
    }
}
