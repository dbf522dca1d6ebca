using Picodata.Core;

namespace Picodata.Server;

/// <summary>Work that the audit log hears of when it begins and when it ends: <c>NAME_started</c>, then <c>NAME_finished</c> or <c>NAME_failed</c>, with the same fields and more.</summary>
internal static class AuditedWork
{
    /// <param name="name">Such as <c>backup</c>.</param>
    /// <param name="about">What it is done to.</param>
    /// <param name="result">What came of it; null where that is not worth a field.</param>
    public static async Task<T> RunAsync<T>(IAuditLog audit, string name, string initiator, (string Name, string Value)[] about, Func<Task<T>> work, Func<T, (string Name, string Value)[]>? result = null)
    {
        string words = name.Replace('_', ' ');
        audit.Tell(new AuditEvent(name + "_started", AuditSeverity.Low, initiator, $"{words} started") { Fields = about });
        try
        {
            T done = await work();
            audit.Tell(new AuditEvent(name + "_finished", AuditSeverity.Medium, initiator, $"{words} finished") { Fields = [.. about, .. result?.Invoke(done) ?? []] });
            return done;
        }
        catch (Exception failed)
        {
            // told whatever it was, and passed on
            audit.Tell(new AuditEvent(name + "_failed", AuditSeverity.High, initiator, $"{words} FAILED") { Fields = [.. about, ("error", failed.Message)] });
            throw;
        }
    }

    /// <inheritdoc cref="RunAsync{T}"/>
    public static Task RunAsync(IAuditLog audit, string name, string initiator, (string Name, string Value)[] about, Func<Task> work) => RunAsync(audit, name, initiator, about, async () =>
    {
        await work();
        return true;
    });
}
