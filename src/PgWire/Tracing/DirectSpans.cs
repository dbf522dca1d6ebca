using System.Diagnostics;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>Gives one client's direct statements their spans, at the client's instance. Used by one thread at a time.</summary>
/// <param name="choice">The one that also decides for the statements of the client's session.</param>
internal sealed class DirectSpans(TraceChoice choice, string database)
{
    private const string OwnerTag = "picodata.peer.replicaset";

    private ActivityContext? parent;

    /// <summary>Notes in the current span, if there is one, that its statement goes to an owner.</summary>
    public static void NoteOwner(DirectOwner owner) => Traces.Current?.SetTag(OwnerTag, owner.Replicaset);

    /// <summary>Ends a span. It has failed if the answer has an ErrorResponse.</summary>
    public static void Stop(Activity? span, DirectReply reply)
    {
        if (reply.HasError && span is not null)
        {
            var fields = new MessageParser(AnswerFrames.OfType(reply.Answer, 'E').First().Span);
            while (fields.Byte() != (byte)'C')
            {
                fields.CStringBytes();
            }

            Traces.Fail(span, new DbException(fields.CString(), ""));
        }

        span?.Stop();
    }

    /// <summary>A round has one span, which is named after its last statement. Returns null when the round is not traced.</summary>
    public Activity? Begin(DirectRound round, int processId)
    {
        choice.ForgetRepetition();
        foreach (RoundStep step in round.Steps)
        {
            if (step.IsParsed)
            {
                choice.Parsed(step.Name, step.Text.Sql);
            }

            if (!step.Binding.IsEmpty)
            {
                choice.Bound(step.Name);
            }
        }

        if (!HasStatements(round))
        {
            return null;
        }

        string sql = round.Steps[^1].Text.Sql;
        parent = round.IsQuery ? choice.OfQuery(sql) : choice.OfExecute();
        return StatementSpan.Begin(parent, sql, database, processId)
            ?.SetTag("db.operation.batch.size", round.Steps.Count > 1 ? round.Steps.Count : null);
    }

    /// <summary>
    /// A statement that the home repeats stays in its trace. The attempt keeps its span only if an owner was asked, and a span that
    /// is never stopped is not exported.
    /// </summary>
    public void End(DirectRound round, Activity? span, DirectReply reply)
    {
        if (reply.Answer is null && HasStatements(round))
        {
            span = span?.GetTagItem(OwnerTag) is null ? null : span.SetTag("picodata.home.reason", HomeReasons.NameOf(reply.Reason));
            choice.Repeat(parent == default(ActivityContext) ? span?.Context ?? parent : parent);
        }

        Stop(span, reply);
    }

    private static bool HasStatements(DirectRound round) => round is { Steps.Count: > 0, OnlyDescribes: false };
}
