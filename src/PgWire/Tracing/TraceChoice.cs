using System.Diagnostics;

namespace Picodata.PgWire;

/// <summary>
/// Decides for the statements of one connection whether they are traced, and in which trace. The application decides where it gives a <c>traceparent</c> in a comment at the statement's end or
/// beginning, as sqlcommenter writes it. Chance decides for the others. Used by one thread at a time.
///
/// The comment of a prepared statement counts for its first run only: later ones belong to other requests of the application.
/// </summary>
/// <param name="ratio">Share of the statements without a <c>traceparent</c> that are traced, 0 to 1.</param>
internal sealed class TraceChoice(double ratio)
{
    private const string Key = "traceparent='";
    private const int ParentLength = 55, MostWaiting = 256;

    /// <summary>By the hash of the name, because no share would count a long name. A collision only misplaces a span.</summary>
    private readonly Dictionary<int, ActivityContext> parsed = [];
    private ActivityContext? bound;
    private (bool IsDue, ActivityContext? Parent) repeated;

    /// <summary>What the comment of a statement says; null when it has none, or one that is malformed.</summary>
    public static ActivityContext? ParentIn(ReadOnlySpan<char> sql)
    {
        sql = sql.Trim(" \t\r\n;");
        return (sql.EndsWith("*/") && sql.LastIndexOf("/*") is >= 0 and var open ? ParentInComment(sql[open..]) : null)
            ?? (sql.StartsWith("/*") && sql.IndexOf("*/") is >= 0 and var close ? ParentInComment(sql[..close]) : null);
    }

    /// <summary>The parent of a Query's span: the default for a new trace, null when it is not traced.</summary>
    public ActivityContext? OfQuery(ReadOnlySpan<char> sql) => Decide(ParentIn(sql));

    public void Parsed(string statement, ReadOnlySpan<char> sql)
    {
        parsed.Remove(statement.GetHashCode());
        if (ParentIn(sql) is { } parent)
        {
            if (parsed.Count >= MostWaiting)
            {
                parsed.Clear();
            }

            parsed[statement.GetHashCode()] = parent;
        }
    }

    public void Bound(string statement) => bound = parsed.Remove(statement.GetHashCode(), out ActivityContext parent) ? parent : null;

    /// <summary>As <see cref="OfQuery"/>, for the statement that was bound last.</summary>
    public ActivityContext? OfExecute()
    {
        ActivityContext? given = bound;
        bound = null;
        return Decide(given);
    }

    /// <summary>The next statement has already run as a direct one, in vain. It gets this parent, and no second chance.</summary>
    public void Repeat(ActivityContext? parent) => repeated = (true, parent);

    /// <summary>Call this at the end of a round, because the repetition may have failed before its Execute.</summary>
    public void ForgetRepetition() => repeated = default;

    private static ActivityContext? ParentInComment(ReadOnlySpan<char> comment)
    {
        ReadOnlySpan<char> value = comment.IndexOf(Key) is >= 0 and var at ? comment[(at + Key.Length)..] : [];
        return value.Length > ParentLength && value[ParentLength] == '\'' && ActivityContext.TryParse(value[..ParentLength].ToString(), null, isRemote: true, out ActivityContext parent) ? parent : null;
    }

    private ActivityContext? Decide(ActivityContext? given)
    {
        ((bool isRepeated, ActivityContext? earlier), repeated) = (repeated, default);
        return isRepeated ? earlier
            : given is { } parent ? (parent.TraceFlags.HasFlag(ActivityTraceFlags.Recorded) ? parent : null)
            : Random.Shared.NextDouble() < ratio ? default(ActivityContext) : null;
    }
}
