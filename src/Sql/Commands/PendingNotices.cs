using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>The notices that wait to be sent to a session's client.</summary>
internal sealed class PendingNotices(SessionSettings settings)
{
    private readonly List<Notice> waiting = [];
    private long raisedBytes;

    public int Count => waiting.Count;

    /// <summary>Adds a notice unless <c>client_min_messages</c> hides it.</summary>
    public void Add(NoticeSeverity severity, string sqlState, string message, string? hint = null)
    {
        NoticeSeverity least = settings.Get("client_min_messages") switch
        {
            "error" => (NoticeSeverity)99,
            "warning" => NoticeSeverity.Warning,
            "notice" => NoticeSeverity.Info,
            "log" => NoticeSeverity.Log,
            _ => NoticeSeverity.Debug,
        };
        if (severity >= least || severity == NoticeSeverity.Info)
        {
            waiting.Add(new Notice(severity, sqlState, message, null, hint));
        }
    }

    /// <summary>Adds a plain NOTICE.</summary>
    public void Tell(string message) => Add(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, message);

    public void AddUnfiltered(Notice notice) => waiting.Add(notice);

    /// <summary>Tells of the statement's clauses that have no effect.</summary>
    public void TellUnused(Statement statement)
    {
        foreach (UnusedClause clause in statement.Unused)
        {
            Tell(UnusedClauses.Notices[clause]);
        }
    }

    /// <summary>Adds a notice of a function; 53200 when the waiting notices exceed the limit in bytes.</summary>
    public void Raise(Notice notice, long limit)
    {
        const int entryBytes = 128;
        int before = waiting.Count;
        Add(notice.Severity, notice.SqlState, notice.Message);
        if (waiting.Count == before)
        {
            return;
        }

        // Notices wait in memory until the client's statement ends.
        waiting[^1] = notice;
        raisedBytes = (before == 0 ? 0 : raisedBytes) + entryBytes
            + (2L * (notice.Message.Length + (notice.Detail?.Length ?? 0) + (notice.Hint?.Length ?? 0)));
        if (limit > 0 && raisedBytes > limit)
        {
            waiting.Clear();
            throw new DbException(
                SqlStates.OutOfMemory, $"notices of the statement need more than its limit of {limit} bytes of memory",
                hint: "raise fewer notices, or set client_min_messages");
        }
    }

    /// <summary>Keeps only the oldest notices.</summary>
    public void Truncate(int count) => waiting.RemoveRange(count, waiting.Count - count);

    public void Clear() => waiting.Clear();

    public void SendTo(ICommandOutput output)
    {
        if (waiting.Count > 0)
        {
            foreach (Notice notice in waiting)
            {
                output.Notice(notice);
            }

            waiting.Clear();
        }
    }
}
