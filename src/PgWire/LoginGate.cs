using Picodata.Core;

namespace Picodata.PgWire;

/// <summary>
/// Shuts all users but one out of an instance, whether their sessions run there or are relayed. It judges the name in the start-up
/// packet, before authentication. Thread-safe.
/// </summary>
/// <param name="exempt">The user who always passes.</param>
/// <param name="refused">Is told the user and the address of each refused connection.</param>
public sealed class LoginGate(string exempt, Action<string, string?> refused)
{
    private readonly Lock guard = new();
    private readonly HashSet<Pass> passes = [];
    private DbException? reason;

    public bool IsOpen => Volatile.Read(ref reason) is null;

    /// <summary>Refuses new connections with this error, and ends the open ones with it.</summary>
    public void Close(DbException error)
    {
        Pass[] open;
        lock (guard)
        {
            (reason, open) = (error, [.. passes]);
        }

        Array.ForEach(open, pass => pass.End(Copy(error)));
    }

    public void Open() => Volatile.Write(ref reason, null);

    /// <summary>Null when the user may pass. A refusal is reported.</summary>
    public DbException? Refuse(string user, string? address)
    {
        if (user == exempt || Volatile.Read(ref reason) is not { } error)
        {
            return null;
        }

        refused(user, address);
        return Copy(error);
    }

    /// <summary>Throws the refusal, or registers the connection until the result is disposed of.</summary>
    internal IDisposable? Admit(string user, string? address, Action<DbException> end)
    {
        if (user == exempt)
        {
            return null;
        }

        // Registered first, so that a concurrent Close either finds the pass or has set the reason.
        var pass = new Pass(this, end);
        lock (guard)
        {
            passes.Add(pass);
        }

        if (Refuse(user, address) is { } error)
        {
            pass.Dispose();
            throw error;
        }

        return pass;
    }

    private static DbException Copy(DbException error) => new(error.SqlState, error.Message, error.Detail, error.Hint);

    private sealed class Pass(LoginGate gate, Action<DbException> end) : IDisposable
    {
        public void End(DbException error) => end(error);

        public void Dispose()
        {
            lock (gate.guard)
            {
                gate.passes.Remove(this);
            }
        }
    }
}
