namespace Picodata.Core;

/// <summary>The threads that poll clients' sockets. One that is held is relieved within milliseconds, so it may wait for the disk.</summary>
public static class PollingThread
{
    /// <summary>True on such a thread.</summary>
    [field: ThreadStatic]
    public static bool IsCurrent { get; private set; }

    /// <summary>The calling thread is one from here on.</summary>
    public static void Enter() => IsCurrent = true;
}
