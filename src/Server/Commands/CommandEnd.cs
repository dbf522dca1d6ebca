using System.Runtime.InteropServices;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// How a process of this program ends: with one line about whatever went wrong, and an exit code. 1 is a failure; 128 and the signal's number an interruption, as shells have it.
/// </summary>
internal static class CommandEnd
{
    private const int Failed = 1, SignalBase = 128, FewestFiles = DescriptorReserve.FewestFiles;

    /// <summary>Runs a command. The text of a fault of the program is longer with PICODATA_LOG_LEVEL=debug.</summary>
    public static async Task<int> RunAsync(Func<Task<int>> command)
    {
        AppDomain.CurrentDomain.UnhandledException += static (_, lost) =>
        {
            // on a thread that nobody waits for: what it held is in doubt, so the process cannot go on
            Environment.Exit(Tell((Exception)lost.ExceptionObject));
        };
        using PosixSignalRegistration interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, SayInterrupted), end = PosixSignalRegistration.Create(PosixSignal.SIGTERM, SayInterrupted);
        try
        {
            return await command();
        }
        catch (Exception problem)
        {
            return Tell(problem);
        }
        finally
        {
            foreach (string waiting in Shredder.Finish())
            {
                Console.Error.WriteLine($"picodata: not shredded yet: {waiting}; an instance or a later command continues");
            }
        }
    }

    /// <summary>
    /// The runtime opens a file for each of its parts when that is needed first, and calls it missing when it cannot. So the limit is looked at before.
    /// </summary>
    public static bool HasEnoughFiles()
    {
        if (Posix.OpenFilesLimit() is not { } limit || limit >= FewestFiles)
        {
            return true;
        }

        Console.Error.WriteLine($"picodata: the limit on open files is {limit}, but this process needs at least {FewestFiles}, and an instance needs several thousand: raise the limit with `ulimit -n` or LimitNOFILE=");
        return false;
    }

    private static int Tell(Exception problem)
    {
        if (problem is OperationCanceledException && StopSignal.Heard is { } signal)
        {
            Console.Error.WriteLine($"picodata: interrupted{(problem is InterruptedException ? $"; {problem.Message}" : "")}");
            return SignalBase + signal;
        }

        Console.Error.WriteLine($"picodata: {Failure.Describe(problem)}");
        if (!Failure.IsFromOutside(problem) && Environment.GetEnvironmentVariable("PICODATA_LOG_LEVEL") == "debug")
        {
            Console.Error.WriteLine(problem);
        }

        return Failed;
    }

    /// <summary>Who cleans up behind himself hears the first signal (<see cref="StopSignal"/>); everybody else ends as programs do.</summary>
    private static void SayInterrupted(PosixSignalContext context)
    {
        if (!context.Cancel)
        {
            Console.Error.WriteLine("picodata: interrupted");
        }
    }
}

/// <summary>A command was interrupted.</summary>
/// <param name="state">What that means for the work.</param>
internal sealed class InterruptedException(string state) : OperationCanceledException(state);
