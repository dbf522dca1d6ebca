using System.CommandLine;
using Picodata.Backup;

namespace Picodata.Server;

/// <summary>Options of the commands that read backups: keys of whoever reads.</summary>
internal static class BackupKeyOptions
{
    private static readonly Option<string[]> SignedBy = new("--signed-by") { HelpName = "FILE", Description = "Public key (PEM) that checks the signatures of the backup and the archive; unsigned or modified files are refused" };

    private static readonly Option<string[]> Key = new("--key") { HelpName = "FILE", Description = "Private key (PEM) that decrypts a backup or archive" };

    public static void AddTo(Command command)
    {
        command.Options.Add(SignedBy);
        command.Options.Add(Key);
    }

    public static BackupKeys Read(ParseResult parsed) => new()
    {
        Signers = [.. (parsed.GetValue(SignedBy) ?? []).Select(file => BackupKeys.ReadSigner(ReadText(file), file))],
        Readers = [.. (parsed.GetValue(Key) ?? []).Select(file => BackupKeys.ReadReader(ReadText(file), file))],
    };

    /// <summary>The flags of <c>picodata run</c> that give a standby the same keys.</summary>
    public static string ForStandby(ParseResult parsed) =>
        (parsed.GetValue(Key) is [var key, ..] ? $" --standby-key {key}" : "")
        + (parsed.GetValue(SignedBy) is [var signer, ..] ? $" --standby-signed-by {signer}" : "");

    private static string ReadText(string file)
    {
        try
        {
            return SavedText.ReadPem(file);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new BackupException($"the key {file} cannot be read: {unreadable.Message}");
        }
    }
}
