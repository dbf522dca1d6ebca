using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Picodata.Server;

/// <summary>
/// SIGHUP as the order to open files of logs anew, also for a process that nohup has started. The runtime never hears a signal that was ignored when the process began, so that children ignore it too.
/// Here it is heard all the same: the process outlives its terminal, and so do the children that <see cref="Start"/> begins.
/// </summary>
internal static class Hangup
{
    /// <summary>Cancels what a hangup does by default, for as long as the process lives; null unless it was ignored at the start.</summary>
    private static readonly PosixSignalRegistration? outliving = Posix.StopIgnoring(Posix.Hangup) ? PosixSignalRegistration.Create(PosixSignal.SIGHUP, context => context.Cancel = true) : null;

    /// <summary>Until what it returns is disposed of, a hangup does this and nothing else.</summary>
    public static PosixSignalRegistration Hear(Action reopen)
    {
        GC.KeepAlive(outliving); // before the first handler is set
        return PosixSignalRegistration.Create(PosixSignal.SIGHUP, context =>
        {
            context.Cancel = true;
            reopen();
        });
    }

    /// <summary>Starts a child that ignores hangups when this process was started so.</summary>
    public static Process Start(ProcessStartInfo start)
    {
        if (outliving is not null)
        {
            string[] command = [start.FileName, .. start.ArgumentList];
            start.FileName = "/bin/sh";
            start.ArgumentList.Clear();
            foreach (string word in (string[])["-c", "trap '' HUP; exec \"$0\" \"$@\"", .. command])
            {
                start.ArgumentList.Add(word);
            }
        }

        return Process.Start(start)!;
    }
}
