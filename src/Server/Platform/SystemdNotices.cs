using System.Diagnostics;
using System.Net.Sockets;
using System.Text;

namespace Picodata.Server;

/// <summary>
/// What an instance tells systemd in a unit of <c>Type=notify</c>: datagrams of <c>NAME=VALUE</c> lines to the socket in <c>NOTIFY_SOCKET</c> (sd_notify(3)). Thread-safe.
///
/// 1. <c>READY=1</c> is first sent when clients are served.
/// 2. Until then the time limit of the start is extended every second. Ending a long recovery, or a wait for the other instances, would only begin it again.
/// 3. <c>STOPPING=1</c> is sent only when the process is told to end, and no <c>READY=1</c> follows it. An instance that begins anew in the same process does not send it: systemd would end it.
/// </summary>
internal sealed class SystemdNotices
{
    private const string Variable = "NOTIFY_SOCKET", Entering = "connecting to the cluster; see the log for progress";
    private const int SendLimitMilliseconds = 5000;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1), Extension = TimeSpan.FromSeconds(90);

    private readonly Lock gate = new();
    private readonly UnixDomainSocketEndPoint address;
    private ITimer? starting;
    private string status = "";
    private long tenthsTold;
    private bool isServing, isStopping;

    /// <param name="socket">A path, or <c>@</c> and an abstract name.</param>
    private SystemdNotices(string socket) => address = new UnixDomainSocketEndPoint(socket[0] == '@' ? "\0" + socket[1..] : socket);

    /// <summary>Null unless systemd waits for notices of this process.</summary>
    public static SystemdNotices? Own { get; } = FromEnvironment();

    /// <summary>The instance begins, for the first time or anew.</summary>
    public void Starting()
    {
        lock (gate)
        {
            (isServing, status, tenthsTold) = (false, Entering, -1);
            starting ??= TimeProvider.System.CreateTimer(_ => AskForTime(), null, Interval, Interval);
            AskForTime();
        }
    }

    /// <param name="done">Bytes read.</param>
    /// <param name="total">Bytes of all files that are read.</param>
    public void Recovering(long done, long total)
    {
        lock (gate)
        {
            if (starting is null || total == 0)
            {
                return;
            }

            status = $"recovering: {done * 100 / total} % ({done >> 20} of {total >> 20} MiB)";
            if (done * 10 / total != tenthsTold)
            {
                tenthsTold = done * 10 / total;
                AskForTime();
            }
        }
    }

    /// <summary>The files are read; what is left of the start depends on the other instances.</summary>
    public void Recovered()
    {
        lock (gate)
        {
            if (starting is not null)
            {
                status = Entering;
            }
        }
    }

    /// <summary>Clients are served.</summary>
    /// <param name="name">Of the instance, in its cluster.</param>
    public void Ready(string name)
    {
        lock (gate)
        {
            EndStart();
            if (!isStopping)
            {
                (isServing, status) = (true, $"serving as {name}");
                Send($"READY=1\nSTATUS={status}");
            }
        }
    }

    /// <summary>Runs a reload between the notices of its begin and its end.</summary>
    /// <param name="reload">False when some file could not be used.</param>
    public static void Reload(Func<bool> reload)
    {
        Own?.SendIfServing(_ => $"RELOADING=1\nMONOTONIC_USEC={(long)Stopwatch.GetElapsedTime(0).TotalMicroseconds}");
        bool isDone = reload();
        Own?.SendIfServing(status => $"READY=1\nSTATUS={status}{(isDone ? "" : "; the last reload failed, see the log")}");
        if (Environment.GetEnvironmentVariable("RUNTIME_DIRECTORY") is { Length: > 0 } directories)
        {
            try
            {
                // ExecReload of picodata.service waits for this file, and fails unless it says "ok"
                File.WriteAllText(Path.Combine(directories.Split(':')[0], "reloaded"), isDone ? "ok\n" : "failed\n");
            }
            catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
            {
                // systemd reports the reload as timed out
            }
        }
    }

    /// <summary>The process was told to end.</summary>
    public void Stopping()
    {
        lock (gate)
        {
            EndStart();
            (isServing, isStopping) = (false, true);
            Send("STOPPING=1\nSTATUS=handing over, and stopping");
        }
    }

    private static SystemdNotices? FromEnvironment()
    {
        if (Environment.GetEnvironmentVariable(Variable) is not ['/' or '@', _, ..] socket)
        {
            return null;
        }

        // Programs that this one starts must not speak for the service.
        Environment.SetEnvironmentVariable(Variable, null);
        return new SystemdNotices(socket);
    }

    private void AskForTime()
    {
        lock (gate)
        {
            if (starting is not null && !isStopping)
            {
                Send($"STATUS={status}\nEXTEND_TIMEOUT_USEC={(long)Extension.TotalMicroseconds}");
            }
        }
    }

    private void EndStart()
    {
        starting?.Dispose();
        starting = null;
    }

    private void SendIfServing(Func<string, string> notice)
    {
        lock (gate)
        {
            if (isServing)
            {
                Send(notice(status));
            }
        }
    }

    private void Send(string notice)
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { SendTimeout = SendLimitMilliseconds };
            socket.SendTo(Encoding.UTF8.GetBytes(notice), address);
        }
        catch (SocketException)
        {
            // The instance serves all the same, and systemd acts on its own time limits.
        }
    }
}
