using System.ComponentModel;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>What people read of an exception. What a person, a disk or a network can cause is told by its message; where in the program it happened helps only with a fault of the program itself.</summary>
internal static class Failure
{
    /// <summary>False for a fault of the program.</summary>
    public static bool IsFromOutside(Exception problem) => Cause(problem) is
        ConfigException or BackupException or CorruptionException or DbException or PgServerException or PeerException or CatalogUnavailableException or InvalidDataException
        or IOException or UnauthorizedAccessException or SocketException or HttpRequestException or AuthenticationException or CryptographicException or Win32Exception
        or OperationCanceledException or TimeoutException or PlatformNotSupportedException or OutOfMemoryException;

    /// <summary>One sentence, also of a fault of the program: that one says what and where.</summary>
    public static string Describe(Exception problem)
    {
        Exception cause = Cause(problem);
        if (IsFromOutside(cause))
        {
            return cause.Message;
        }

        string place = cause.StackTrace?.Split('\n').FirstOrDefault(line => line.Contains("Picodata.", StringComparison.Ordinal))?.Trim() ?? "";
        return $"this is a bug in the program, please report it: {cause.GetType().Name}: {cause.Message.ReplaceLineEndings(" ")} {place}".TrimEnd();
    }

    /// <summary>Without the wrappers that tasks and the runtime put around it.</summary>
    private static Exception Cause(Exception problem)
    {
        while (problem is AggregateException or TypeInitializationException or System.Reflection.TargetInvocationException && problem.InnerException is { } inner)
        {
            problem = inner;
        }

        return problem;
    }
}
