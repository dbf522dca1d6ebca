using System.CommandLine;
using System.Security.Cryptography;

namespace Picodata.Server;

/// <summary><c>picodata backup keys</c>: makes the keys that backups are signed and encrypted with, as files that openssl reads too.</summary>
internal static class BackupKeyCommand
{
    private const UnixFileMode Secret = UnixFileMode.UserRead | UnixFileMode.UserWrite, Open = Secret | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    public static Command Create()
    {
        var directory = new Argument<string>("DIR") { Description = "Where to put them; made when missing" };
        var command = new Command("keys", "Make keys for signed and for encrypted backups, and say what each is for") { Arguments = { directory } };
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
                {target}/signing.key  signs backups: onto all machines whose instances make them, as instance.backup_signing_key
                {target}/signing.pub  tells who signed: for `picodata backup verify` and `picodata restore`, as --signed-by
                {target}/restore.pub  encrypts backups: onto the same machines, as instance.backup_encryption_key
                {target}/restore.key  opens them, as --key: keep it where no server is, and twice. Without it encrypted backups are lost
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
            throw new ConfigException($"{path} cannot be made: {refused.Message}");
        }
    }
}
