using System.Text;
using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// The password of <c>pico_service</c>, which all instances of a cluster share: the file <c>.picodata-cookie</c> in the working directory. Without
/// one the password is empty, as in Picodata.
/// </summary>
internal static class ServiceCookie
{
    public const string FileName = ".picodata-cookie";

    public static bool IsIn(IFileSystem files, string instanceDirectory) => files.FileExists(Path.Combine(instanceDirectory, FileName));

    /// <summary>Reads and checks the file; throws <see cref="ConfigException"/> that names it.</summary>
    public static string Read(string instanceDirectory, ILogger log)
    {
        string path = Path.Combine(instanceDirectory, FileName);
        if (!File.Exists(path))
        {
            return "";
        }

        if (!OperatingSystem.IsWindows() && (File.GetUnixFileMode(path) & ~(UnixFileMode.UserRead | UnixFileMode.UserWrite)) != 0)
        {
            log.LogWarning("service password file {Path} can be read by users other than its owner; chmod 600 it", path);
        }

        return ReadFile(path);
    }

    /// <summary>The password in a file of any name; errors as of <see cref="Read"/>.</summary>
    public static string ReadFile(string path)
    {
        try
        {
            return Check(SavedText.Read(path));
        }
        catch (ConfigException wrong)
        {
            throw new ConfigException($"{path}: {wrong.Message}");
        }
    }

    /// <summary>The password that a file's text holds; spaces and line ends behind it do not count.</summary>
    internal static string Check(string text)
    {
        if (text.StartsWith('\n'))
        {
            throw new ConfigException("service password cannot start with a newline character");
        }

        string password = text.TrimEnd();
        int place = password.TakeWhile(char.IsAsciiLetterOrDigit).Count() + 1;
        return password switch
        {
            "" => throw new ConfigException("service password cannot be empty"),
            _ when password.Contains('\n') => throw new ConfigException("service password cannot be split into multiple lines"),
            _ when !Ascii.IsValid(password) => throw new ConfigException($"service password characters must be within ascii range: character {place} is not a Latin letter or digit"),
            _ when !password.All(char.IsAsciiLetterOrDigit) => throw new ConfigException($"service password characters must be alphanumeric: character {place} is {(char.IsWhiteSpace(password[place - 1]) ? "a space" : "not")}"),
            _ => password,
        };
    }
}
