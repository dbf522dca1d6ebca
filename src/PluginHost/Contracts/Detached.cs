namespace Picodata.PluginHost;

/// <summary>
/// Starts work without the caller's async-local values. A plugin must not inherit a statement's cancellation and limits, and the
/// server must not keep a plugin's objects alive.
/// </summary>
internal static class Detached
{
    public static Task Run(Func<Task> work)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(work);
        }
    }

    public static Task<T> Run<T>(Func<Task<T>> work)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(work);
        }
    }
}
