using System.CommandLine;
using System.Security.Cryptography;

namespace Picodata.Server;

/// <summary><c>picodata backup keys</c>: makes the keys that backups are signed and encrypted with, as files that openssl reads too.</summary>
internal static class BackupKeyCommand
{
    private const UnixFileMode Secret = UnixFileMode.UserRead | UnixFileMode.UserWrite, Open = Secret | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    public static Command Create()
    {
        var directory = new Argument<string>("DIR") { Description = "Directory for the keys; created if missing" };
        var command = new Command("keys", "Generate keys for signing and encrypting backups, and explain how to use each") { Arguments = { directory } };
        command.SetAction(parsed =>
        {
            string target = Directory.CreateDirectory(parsed.GetValue(directory)!).FullName;
            using var signing = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            using var restore = RSA.Create(3072);
            Write(target, "signing.key", signing.ExportPkcs8PrivateKeyPem(), Secret);
            Write(target, "signing.pub", signing.ExportSubjectPublicKeyInfoPem(), Open);
            Write(target, "restore.key", restore.ExportPkcs8PrivateKeyPem(), Secret);
            Write(target, "restore.pub", restore.ExportSubjectPublicKeyInfoPem(), Open);
            Console.Out.WriteLine(
                $"""
                {target}/signing.key  signs backups: copy it to every machine that makes backups, and set instance.backup_signing_key
                {target}/signing.pub  checks signatures: pass it to `picodata backup verify` and `picodata restore` with --signed-by
                {target}/restore.pub  encrypts backups: copy it to the same machines, and set instance.backup_encryption_key
                {target}/restore.key  decrypts backups (--key): keep two copies, away from the servers. Without it, encrypted backups are lost
                """);
            return 0;
        });
        return command;
    }

    /// <summary>Never over a key that is there: what it has signed would be nobody's.</summary>
    private static void Write(string directory, string name, string pem, UnixFileMode mode)
    {
        string path = Path.Combine(directory, name);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = mode;
        }

        try
        {
            using (var file = new StreamWriter(path, options))
            {
                file.WriteLine(pem);
            }

            FileRights.Share(path, mode);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            throw new ConfigException($"{path} cannot be created: {refused.Message}");
        }
    }
}
