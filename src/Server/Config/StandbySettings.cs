using System.Globalization;
using Picodata.Backup;

namespace Picodata.Server;

/// <summary>The section <c>instance.standby</c>, checked.</summary>
/// <param name="Archives">The archives of the source.</param>
/// <param name="KeyFile">The private key that decrypts them.</param>
/// <param name="SignerFile">The public key whose signature they must have.</param>
internal sealed record StandbySettings(IReadOnlyList<string> Archives, TimeSpan Delay, string? KeyFile, string? SignerFile)
{
    private const ulong LongestDelay = 366 * 86_400;

    /// <param name="text">Gives the value of a parameter, or null.</param>
    public static StandbySettings From(Func<string, string?> text)
    {
        string? Value(string name) => text($"instance.standby.{name}") is { Length: > 0 } value ? value : null;
        string[] archives = Value("archive")?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];
        return ulong.Parse(Value("delay") ?? "0", CultureInfo.InvariantCulture) is <= LongestDelay and var delay
            ? new StandbySettings([.. archives.Select(BackupPath.Full)], TimeSpan.FromSeconds(delay), Value("key"), Value("signed_by"))
            : throw new ConfigException($"invalid value for `instance.standby.delay`: give at most {LongestDelay} seconds");
    }

    /// <summary>Refuses to found a cluster that accepts writes where the operator expects a standby.</summary>
    public void CheckFounding(bool isStandby)
    {
        if (Archives.Count > 0 && !isStandby)
        {
            throw new ConfigException(
                "`instance.standby.archive` is set, but this directory would start a cluster that accepts writes: "
                + "run `picodata restore --standby` first, join a standby with --peer, or remove the setting");
        }
    }

    public BackupKeys ReadKeys() => new()
    {
        Readers = KeyFile is null ? [] : [BackupKeys.ReadReader(Read(KeyFile, "key"), KeyFile)],
        Signers = SignerFile is null ? [] : [BackupKeys.ReadSigner(Read(SignerFile, "signed_by"), SignerFile)],
    };

    private static string Read(string file, string name) => File.Exists(file)
        ? SavedText.ReadPem(file)
        : throw new ConfigException($"invalid value for `instance.standby.{name}`: {file} does not exist");
}
