using System.Runtime.InteropServices;

namespace Picodata.Server;

/// <summary>Turns SIGTERM and SIGINT into a token; a second signal of the kind ends the process as the system does.</summary>
internal sealed class StopSignal : IDisposable
{
    private static volatile int heard;

    private readonly CancellationTokenSource source;
    private readonly PosixSignalRegistration[] registrations;

    public StopSignal(CancellationToken outer)
    {
        source = CancellationTokenSource.CreateLinkedTokenSource(outer);
        registrations = [PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal), PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal)];
    }

    /// <summary>Number of the newest signal that asked this process to end; null: none did.</summary>
    public static int? Heard => heard == 0 ? null : heard;

    /// <summary>Why the token was cancelled, for the audit log.</summary>
    public static string Reason => Heard switch { 2 => "signal SIGINT", 15 => "signal SIGTERM", _ => "requested by the program" };

    public CancellationToken Token => source.Token;

    public void Dispose()
    {
        foreach (PosixSignalRegistration registration in registrations)
        {
            registration.Dispose();
        }

        source.Dispose();
    }

    private void OnSignal(PosixSignalContext context)
    {
        heard = context.Signal == PosixSignal.SIGINT ? 2 : 15;
        context.Cancel = !source.IsCancellationRequested;
        source.Cancel();
    }
}
