using System.CommandLine;
using Picodata.Cluster;

namespace Picodata.Server;

/// <summary>The options by which a command reaches an instance: <c>--peer</c>, a password file, a time limit.</summary>
internal sealed class PeerOptions
{
    private const double LongestSeconds = 1_000_000;

    private readonly Option<string?> peer = new("--peer") { HelpName = "[USER@]HOST:PORT", Description = "iproto address of any instance [default: 127.0.0.1:3301] [env: PICODATA_PEER]" };
    private readonly Option<string?> passwordFile;
    private readonly Option<double?> timeout;
    private readonly Option<string?> tlsCertificate = Tls("--tls-cert", "Client certificate to present to instances", "PICODATA_IPROTO_TLS_CERT");
    private readonly Option<string?> tlsKey = Tls("--tls-key", "Key of that certificate", "PICODATA_IPROTO_TLS_KEY");
    private readonly Option<string?> tlsCa = Tls("--tls-ca", "CA certificates that verify the instances' certificates", "PICODATA_IPROTO_TLS_CA");
    private readonly Option<bool> tlsAuth = new("--tls-auth") { Description = $"Authenticate with the certificate of {Iproto.ServiceUser} instead of a password [env: PICODATA_IPROTO_TLS_AUTH]" };
    private readonly string passwordVariable;
    private readonly double defaultSeconds;

    /// <param name="passwordFlag">Name of the flag of the password file.</param>
    /// <param name="passwordVariable">Environment variable of the same.</param>
    public PeerOptions(Command command, string passwordFlag, string passwordVariable, double defaultSeconds)
    {
        this.passwordVariable = passwordVariable;
        this.defaultSeconds = defaultSeconds;
        passwordFile = new Option<string?>(passwordFlag) { HelpName = "PATH", Description = $"File with the password of pico_service, such as {ServiceCookie.FileName} [env: {passwordVariable}]" };
        timeout = new Option<double?>("--timeout", "-t") { HelpName = "SECONDS", Description = $"Give up after this time [default: {defaultSeconds}] [env: PICODATA_CONNECT_TIMEOUT]" };
        timeout.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<double?>() is not (null or (> 0 and <= LongestSeconds)))
            {
                result.AddError($"--timeout must be between 0 and {LongestSeconds} seconds");
            }
        });
        command.Options.Add(peer);
        command.Options.Add(passwordFile);
        command.Options.Add(timeout);
        command.Options.Add(tlsCertificate);
        command.Options.Add(tlsKey);
        command.Options.Add(tlsCa);
        command.Options.Add(tlsAuth);
    }

    /// <summary>Option with the directory of an instance, for commands that have it: the addresses and the password in it count where no others are given.</summary>
    public Option<string?>? Directory { get; init; }

    /// <inheritdoc cref="PeerReach.CallFirstAsync"/>
    public Task<ReadOnlyMemory<byte>> CallAsync(ParseResult parsed, string procedure, Func<TimeSpan, byte[]> arguments, CancellationToken cancel)
    {
        PeerReach reach = Reach(parsed);
        return reach.CallFirstAsync(procedure, arguments(reach.Limit), cancel);
    }

    /// <summary>Whom to call, and how, as the options say; asks for the password where they do not.</summary>
    public PeerReach Reach(ParseResult parsed)
    {
        string? directory = Directory is null ? null : parsed.GetValue(Directory);
        string peers = parsed.GetValue(peer) ?? (directory is null ? null : VotersIn(directory)) ?? Environment.GetEnvironmentVariable("PICODATA_PEER") ?? "127.0.0.1:3301";
        TimeSpan limit = TimeSpan.FromSeconds(parsed.GetValue(timeout) ?? Seconds(Environment.GetEnvironmentVariable("PICODATA_CONNECT_TIMEOUT")) ?? defaultSeconds);
        string[] addresses = [.. peers.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(AddressOf)];
        return addresses.Length > 0 ? new PeerReach(addresses, Proof(parsed, directory), limit) { PasswordFlag = passwordFile.Name } : throw new ConfigException("--peer is empty: specify the HOST:PORT of an instance");
    }

    private static Option<string?> Tls(string flag, string what, string variable) => new(flag) { HelpName = "PATH", Description = $"{what} [env: {variable}]" };

    private PeerProof Proof(ParseResult parsed, string? directory)
    {
        string? certificate = parsed.GetValue(tlsCertificate) ?? Environment.GetEnvironmentVariable("PICODATA_IPROTO_TLS_CERT");
        string? key = parsed.GetValue(tlsKey) ?? Environment.GetEnvironmentVariable("PICODATA_IPROTO_TLS_KEY");
        string? ca = parsed.GetValue(tlsCa) ?? Environment.GetEnvironmentVariable("PICODATA_IPROTO_TLS_CA");
        bool isEnough = parsed.GetValue(tlsAuth) || Environment.GetEnvironmentVariable("PICODATA_IPROTO_TLS_AUTH") == "true";
        if (certificate is null && key is null && ca is null && !isEnough)
        {
            return new PeerProof(Password(parsed, directory));
        }

        return certificate is null || key is null || ca is null
            ? throw new ConfigException("--tls-cert, --tls-key and --tls-ca are needed together")
            : new PeerProof(isEnough ? null : Password(parsed, directory), PeerTls.Read(certificate, key, ca));
    }

    private static string VotersIn(string directory) => InstanceIdentity.Load(new RealFileSystem(), Path.GetFullPath(directory)) is { Voters: { IsEmpty: false } voters }
        ? string.Join(',', voters)
        : throw new ConfigException($"{directory} does not contain the addresses of a cluster: specify an instance with --peer");

    private string Password(ParseResult parsed, string? directory)
    {
        string? cookie = directory is null ? null : Path.Combine(directory, ServiceCookie.FileName);
        if ((parsed.GetValue(passwordFile) ?? Environment.GetEnvironmentVariable(passwordVariable) ?? (File.Exists(cookie) ? cookie : null)) is { } file)
        {
            return ServiceCookie.ReadFile(file);
        }

        if (Console.IsInputRedirected || directory is not null)
        {
            return "";
        }

        Console.Error.Write($"Enter password for {Iproto.ServiceUser}: ");
        return Secret.Read();
    }

    private static string AddressOf(string text)
    {
        int at = text.IndexOf('@');
        if (at >= 0 && text[..at] != Iproto.ServiceUser)
        {
            throw new ConfigException($"user \"{text[..at]}\" cannot be used here: instances accept only {Iproto.ServiceUser}");
        }

        return text[(at + 1)..];
    }

    private static double? Seconds(string? text) => double.TryParse(text, System.Globalization.CultureInfo.InvariantCulture, out double seconds) && seconds is > 0 and <= LongestSeconds ? seconds : null;
}

/// <summary>Reads a password from the terminal without showing it.</summary>
internal static class Secret
{
    public static string Read()
    {
        var text = new System.Text.StringBuilder();
        while (true)
        {
            ConsoleKeyInfo key = Console.ReadKey(intercept: true);
            switch (key.Key)
            {
                case ConsoleKey.Enter:
                    Console.Error.WriteLine();
                    return text.ToString();
                case ConsoleKey.Backspace when text.Length > 0:
                    text.Length--;
                    break;
                default:
                    if (key.KeyChar >= ' ')
                    {
                        text.Append(key.KeyChar);
                    }

                    break;
            }
        }
    }
}
