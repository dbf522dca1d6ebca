using System.Collections.Concurrent;
using System.Collections.Specialized;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using System.Web;
using System.Xml.Linq;

namespace Picodata.EndToEnd;

/// <summary>
/// An object storage on loopback, in memory, for what <see cref="ObjectStorage"/> cannot be: it keeps versions, wants a checksum as buckets with object lock do, parts of one size as Cloudflare R2 does, takes back access keys,
/// and lends those of roles. It checks no signatures.
/// </summary>
internal sealed partial class StrictStorage : IDisposable
{
    public const string Bucket = "safe";

    private readonly HttpListener listener = new();
    private readonly Lock door = new();
    private readonly SortedDictionary<string, List<(string Version, byte[]? Bytes)>> objects = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (string Key, SortedDictionary<int, byte[]> Parts)> uploads = [];
    private int number;

    public StrictStorage()
    {
        Endpoint = $"http://127.0.0.1:{Ports.Next()}";
        listener.Prefixes.Add(Endpoint + "/");
        listener.Start();
        _ = ServeAsync();
    }

    public string Endpoint { get; }

    /// <summary>Ids of the access keys that are taken; others are out of date.</summary>
    public ConcurrentDictionary<string, string> Keys { get; } = new(StringComparer.Ordinal);

    /// <summary>Each that was lent for a role, and what for: the action, the role, and the token of who asked.</summary>
    public ConcurrentQueue<string> Lent { get; } = [];

    /// <summary>Old versions stay, and so does what is deleted, behind a marker.</summary>
    public bool KeepsVersions { get; set; }

    /// <summary>What every request is answered with: HTTP status, code, and the region that the bucket is in, if that is what is wrong.</summary>
    public (int Status, string Code, string? Region)? Refusal { get; set; }

    /// <summary>Keys of all objects that can be seen.</summary>
    public IReadOnlyList<string> Seen
    {
        get
        {
            lock (door)
            {
                return [.. objects.Where(each => each.Value[^1].Bytes is not null).Select(each => each.Key)];
            }
        }
    }

    /// <summary>Versions that nobody sees any more, and markers of what was deleted.</summary>
    public int Buried
    {
        get
        {
            lock (door)
            {
                return objects.Values.Sum(versions => versions.Count) - Seen.Count;
            }
        }
    }

    public void Dispose() => listener.Close();

    private async Task ServeAsync()
    {
        while (true)
        {
            HttpListenerContext asked;
            try
            {
                asked = await listener.GetContextAsync();
            }
            catch (Exception closed) when (closed is HttpListenerException or ObjectDisposedException)
            {
                return;
            }

            _ = Task.Run(() => AnswerAsync(asked));
        }
    }

    private async Task AnswerAsync(HttpListenerContext asked)
    {
        using var body = new MemoryStream();
        await asked.Request.InputStream.CopyToAsync(body);
        try
        {
            byte[] answer = Answer(asked.Request, body.ToArray(), asked.Response);
            asked.Response.ContentLength64 = answer.Length;
            if (asked.Request.HttpMethod != "HEAD")
            {
                await asked.Response.OutputStream.WriteAsync(answer);
            }

            asked.Response.Close();
        }
        catch (HttpListenerException)
        {
            // who asked is gone
        }
    }

    private byte[] Answer(HttpListenerRequest request, byte[] body, HttpListenerResponse response)
    {
        string key = string.Join('/', Uri.UnescapeDataString(request.Url!.AbsolutePath).Split('/').Skip(2));
        NameValueCollection query = request.QueryString;
        if (request.HttpMethod == "POST" && request.Url.AbsolutePath == "/")
        {
            return Lend(HttpUtility.ParseQueryString(Encoding.UTF8.GetString(body)));
        }

        if (Refusal is var (status, code, region))
        {
            response.Headers["x-amz-bucket-region"] = region ?? "";
            return Refuse(response, status, code);
        }

        lock (door)
        {
            return !Keys.ContainsKey(AccessKey().Match(request.Headers["Authorization"] ?? "").Groups[1].Value) ? Refuse(response, 400, "ExpiredToken") : request.HttpMethod switch
            {
                "PUT" when request.Headers["Content-MD5"] != Convert.ToBase64String(MD5.HashData(body)) => Refuse(response, 400, "InvalidRequest"),
                "PUT" => Put(response, key, query, body),
                "POST" => query["uploadId"] is { } upload ? Complete(response, upload) : Begin(key),
                "DELETE" => Delete(response, key, query),
                _ when key.Length > 0 => Get(request, response, key),
                _ => query["uploads"] is not null || request.Url.Query.Contains("uploads", StringComparison.Ordinal) ? ListUploads(query) : List(query),
            };
        }
    }

    private byte[] Put(HttpListenerResponse response, string key, NameValueCollection query, byte[] body)
    {
        response.Headers["ETag"] = Tag(body);
        if (query["uploadId"] is { } upload)
        {
            uploads[upload].Parts[int.Parse(query["partNumber"]!)] = body;
            return [];
        }

        Keep(response, key, body);
        return [];
    }

    private void Keep(HttpListenerResponse response, string key, byte[]? body)
    {
        if (!objects.TryGetValue(key, out List<(string, byte[]?)>? versions))
        {
            objects.Add(key, versions = []);
        }

        if (KeepsVersions)
        {
            response.Headers["x-amz-version-id"] = $"v{++number}";
        }
        else
        {
            versions.Clear();
        }

        versions.Add(($"v{number}", body));
    }

    private byte[] Delete(HttpListenerResponse response, string key, NameValueCollection query)
    {
        response.StatusCode = 204;
        if (query["uploadId"] is { } upload)
        {
            uploads.Remove(upload);
        }
        else if (query["versionId"] is { } version)
        {
            if (objects.TryGetValue(key, out List<(string Version, byte[]?)>? versions) && versions.RemoveAll(each => each.Version == version) > 0 && versions.Count == 0)
            {
                objects.Remove(key);
            }
        }
        else if (KeepsVersions)
        {
            Keep(response, key, null);
        }
        else
        {
            objects.Remove(key);
        }

        return [];
    }

    private byte[] Get(HttpListenerRequest request, HttpListenerResponse response, string key)
    {
        if (objects.GetValueOrDefault(key)?[^1].Bytes is not { } found)
        {
            return Refuse(response, 404, "NoSuchKey");
        }

        response.Headers["ETag"] = Tag(found);
        response.Headers["Last-Modified"] = DateTime.UtcNow.ToString("R");
        if (Range().Match(request.Headers["Range"] ?? "") is not { Success: true } range)
        {
            return found;
        }

        (int from, int to) = (int.Parse(range.Groups[1].Value), Math.Min(int.Parse(range.Groups[2].Value), found.Length - 1));
        response.StatusCode = 206;
        response.Headers["Content-Range"] = $"bytes {from}-{to}/{found.Length}";
        return found[from..(to + 1)];
    }

    private byte[] List(NameValueCollection query)
    {
        string prefix = query["prefix"] ?? "";
        IEnumerable<IGrouping<string, string>> groups = Seen.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
            .GroupBy(key => query["delimiter"] is not null && key.IndexOf('/', prefix.Length) is >= 0 and var slash ? key[..(slash + 1)] : key);
        return Encode(new XElement(
            "ListBucketResult",
            groups.Select(group => group.Key.EndsWith('/') ? new XElement("CommonPrefixes", new XElement("Prefix", group.Key)) : new XElement(
                "Contents", new XElement("Key", group.Key), new XElement("Size", objects[group.Key][^1].Bytes!.Length), new XElement("ETag", Tag(objects[group.Key][^1].Bytes!)), new XElement("LastModified", DateTime.UtcNow)))));
    }

    private byte[] ListUploads(NameValueCollection query) => Encode(new XElement(
        "ListMultipartUploadsResult",
        uploads.Where(upload => upload.Value.Key.StartsWith(query["prefix"] ?? "", StringComparison.Ordinal)).Select(upload => new XElement("Upload", new XElement("Key", upload.Value.Key), new XElement("UploadId", upload.Key)))));

    private byte[] Begin(string key)
    {
        uploads.Add($"u{++number}", (key, []));
        return Encode(new XElement("InitiateMultipartUploadResult", new XElement("UploadId", $"u{number}")));
    }

    private byte[] Complete(HttpListenerResponse response, string name)
    {
        if (!uploads.Remove(name, out (string Key, SortedDictionary<int, byte[]> Parts) upload))
        {
            return Refuse(response, 404, "NoSuchUpload");
        }

        if (upload.Parts.Values.SkipLast(1).Select(part => part.Length).Distinct().Count() > 1)
        {
            return Refuse(response, 400, "InvalidPart");
        }

        Keep(response, upload.Key, [.. upload.Parts.Values.SelectMany(part => part)]);
        return Encode(new XElement("CompleteMultipartUploadResult", new XElement("Key", upload.Key), new XElement("ETag", "\"made-of-parts\"")));
    }

    private byte[] Lend(NameValueCollection form)
    {
        string id = $"ROLE{Lent.Count}";
        Keys[id] = "";
        Lent.Enqueue($"{form["Action"]} {form["RoleArn"]} {form["WebIdentityToken"]}".Trim());
        XNamespace names = "https://sts.amazonaws.com/doc/2011-06-15/";
        return Encode(new XElement(names + $"{form["Action"]}Response", new XElement(names + $"{form["Action"]}Result", new XElement(
            names + "Credentials", new XElement(names + "AccessKeyId", id), new XElement(names + "SecretAccessKey", "secret"), new XElement(names + "SessionToken", "token"),
            new XElement(names + "Expiration", DateTime.UtcNow.AddHours(1))))));
    }

    private static byte[] Refuse(HttpListenerResponse response, int status, string code)
    {
        response.StatusCode = status;
        return Encode(new XElement("Error", new XElement("Code", code), new XElement("Message", "the storage says no")));
    }

    private static byte[] Encode(XElement answer) => Encoding.UTF8.GetBytes(answer.ToString());

    private static string Tag(byte[] bytes) => $"\"{Convert.ToHexStringLower(MD5.HashData(bytes))}\"";

    [GeneratedRegex("Credential=([^/]+)")]
    private static partial Regex AccessKey();

    [GeneratedRegex("bytes=([0-9]+)-([0-9]+)")]
    private static partial Regex Range();
}
