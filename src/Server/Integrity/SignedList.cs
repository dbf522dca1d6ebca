using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Picodata.Server;

/// <summary>
/// A list of SHA-256 digests under an ECDSA signature. It is UTF-8 text:
/// <code>
/// SIGNATURE                  base64 of DER, over SHA-256 of all further lines
/// picodata-integrity 1 KIND  files or definitions
/// KEY VALUE                  serial, signed, by; sealed-by and open-until where they apply
///                            an empty line
/// DIGEST NAME                sorted by name; a backslash and a line feed in a name are escaped
/// </code>
/// L1 The kind is signed, so a list of one kind never passes for the other.
/// L2 The signature comes first, so the first bytes tell two lists apart.
/// </summary>
/// <param name="Digests">By name. A name begins with the controlled object and a colon.</param>
internal sealed record SignedList(string Kind, IReadOnlyDictionary<string, string> Digests)
{
    public const string Files = "files", Definitions = "definitions";

    private const string Heading = "picodata-integrity 1 ";

    /// <summary>Grows by one with each renewal.</summary>
    public long Serial { get; init; } = 1;

    public DateTimeOffset Signed { get; init; }

    /// <summary>The operating system user who signed it.</summary>
    public string Signer { get; init; } = "";

    /// <summary>In a list of files: the public key that must have sealed the definitions, as base64. Null: they are not checked.</summary>
    public string? SealedBy { get; init; }

    /// <summary>In a list of definitions: they may differ from it until then.</summary>
    public DateTimeOffset? OpenUntil { get; init; }

    /// <summary>Throws <see cref="InvalidDataException"/> unless this key has signed it.</summary>
    /// <param name="publicKey">SubjectPublicKeyInfo, as base64.</param>
    public static SignedList Verify(byte[] bytes, string kind, string publicKey)
    {
        int end = Array.IndexOf(bytes, (byte)'\n');
        try
        {
            using var key = ECDsa.Create();
            key.ImportSubjectPublicKeyInfo(Convert.FromBase64String(publicKey), out _);
            byte[] signature = Convert.FromBase64String(Encoding.ASCII.GetString(bytes, 0, Math.Max(end, 0)));
            if (key.VerifyData(bytes.AsSpan(end + 1), signature, HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence))
            {
                return Parse(bytes, kind);
            }
        }
        catch (Exception malformed) when (malformed is FormatException or CryptographicException)
        {
            // It is reported as a wrong signature.
        }

        throw new InvalidDataException("its signature does not match the public key");
    }

    /// <summary>Does not check the signature. Throws <see cref="InvalidDataException"/>.</summary>
    public static SignedList Parse(byte[] bytes, string kind)
    {
        string[] lines = Encoding.UTF8.GetString(bytes).Split('\n');
        int gap = Array.IndexOf(lines, "");
        if (gap < 2 || lines[1] != Heading + kind)
        {
            throw new InvalidDataException($"it is no list of {kind} that this version can read");
        }

        try
        {
            Dictionary<string, string> head = lines[2..gap].Select(Halves).ToDictionary();
            return new(kind, lines[gap..].Where(line => line.Length > 0).Select(Halves).ToDictionary(line => line.Tail, line => line.Head))
            {
                Serial = long.Parse(head["serial"], CultureInfo.InvariantCulture),
                Signed = TimeOf(head["signed"]),
                Signer = head["by"],
                SealedBy = head.GetValueOrDefault("sealed-by"),
                OpenUntil = head.GetValueOrDefault("open-until") is { } end ? TimeOf(end) : null,
            };
        }
        catch (Exception malformed) when (malformed is FormatException or OverflowException or KeyNotFoundException or ArgumentException)
        {
            throw new InvalidDataException($"it is malformed: {malformed.Message}");
        }
    }

    /// <summary>Null for bytes that are no list of this kind. Does not check the signature.</summary>
    public static SignedList? TryParse(byte[] bytes, string kind)
    {
        try
        {
            return Parse(bytes, kind);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    public static string TimeText(DateTimeOffset time) => time.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z";

    public bool IsOpen(DateTimeOffset now) => now < OpenUntil;

    public byte[] Sign(ECDsa key)
    {
        IEnumerable<string> lines =
        [
            Heading + Kind, $"serial {Serial}", $"signed {TimeText(Signed)}", $"by {Escape(Signer)}",
            .. SealedBy is null ? [] : new[] { $"sealed-by {SealedBy}" },
            .. OpenUntil is { } end ? new[] { $"open-until {TimeText(end)}" } : [],
            "",
            .. Digests.OrderBy(entry => entry.Key, StringComparer.Ordinal).Select(entry => $"{entry.Value} {Escape(entry.Key)}"),
        ];
        byte[] body = Encoding.UTF8.GetBytes(string.Join('\n', lines) + '\n');
        byte[] signature = key.SignData(body, HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence);
        return [.. Encoding.ASCII.GetBytes(Convert.ToBase64String(signature) + '\n'), .. body];
    }

    private static DateTimeOffset TimeOf(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);

    private static string Escape(string text) => text.Replace(@"\", @"\\").Replace("\n", @"\n");

    private static (string Head, string Tail) Halves(string line) => line.Split(' ', 2) is [var first, var rest]
        ? (first, string.Join('\\', rest.Split(@"\\").Select(part => part.Replace(@"\n", "\n"))))
        : throw new FormatException($"the line '{line}' has no value");
}
