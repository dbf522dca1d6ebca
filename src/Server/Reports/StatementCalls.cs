using Picodata.Cluster;
using Picodata.Sql;
using Picodata.Sql.SystemViews;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// Gathers or resets the <see cref="StatementTotals"/> of other instances. To gather, the call has no arguments, and its answer is a flat
/// array: for each statement its key, its text and its runs. To reset, the arguments are a key, and the answer is an empty array.
/// </summary>
internal static class StatementCalls
{
    public const string Procedure = ".proc_statement_totals";

    private const int KeyFields = 3, Fields = KeyFields + 7;

    /// <summary>Returns the totals, and the names of the instances that have not answered. During an upgrade it asks nobody.</summary>
    public static async Task<(IReadOnlyList<StatementTotal> Totals, IReadOnlyList<string> Silent)> AskAsync(
        InstanceContext here, Membership member, StatementKey? reset, CancellationToken cancel)
    {
        if (!member.AllKnow(ClusterFeature.ClusterRestores))
        {
            return ([], []);
        }

        var arguments = new MsgPackWriter();
        arguments.WriteArrayHead(reset is null ? 0 : KeyFields);
        if (reset is { } pattern)
        {
            Write(pattern, arguments);
        }

        (string Instance, ReadOnlyMemory<byte> Answer)[] answers = await OnlineInstances
            .AskAsync(here, member.Model, [member.Self.Name], Procedure, arguments.WrittenMemory, cancel).ConfigureAwait(false);
        return (
            [.. answers.Where(one => !one.Answer.IsEmpty).SelectMany(one => Read(one.Answer.Span))],
            [.. answers.Where(one => one.Answer.IsEmpty).Select(one => one.Instance)]);
    }

    /// <summary>This instance's answer.</summary>
    public static ReadOnlyMemory<byte> Answer(StatementTotals statements, ReadOnlySpan<byte> arguments)
    {
        var reader = new MsgPackReader(arguments);
        bool resets = reader.ReadArrayHead() > 0;
        if (resets)
        {
            statements.Reset(ReadKey(ref reader));
        }

        List<StatementTotal> totals = resets ? [] : statements.All;
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(totals.Count * Fields);
        foreach ((StatementKey key, string text, StatementRuns runs) in totals)
        {
            Write(key, writer);
            writer.WriteString(text);
            writer.WriteInt64(runs.Calls);
            writer.WriteInt64(runs.Rows);
            Array.ForEach([runs.Total, runs.Least, runs.Most, runs.Squares], writer.WriteDouble);
        }

        return writer.WrittenMemory;
    }

    private static void Write(StatementKey key, MsgPackWriter writer)
    {
        writer.WriteUInt64(key.User);
        writer.WriteUInt64(key.Database);
        writer.WriteInt64(key.Statement);
    }

    private static StatementKey ReadKey(ref MsgPackReader reader) => new(reader.ReadUInt32(), reader.ReadUInt32(), reader.ReadInt64());

    private static List<StatementTotal> Read(ReadOnlySpan<byte> answer)
    {
        var reader = new MsgPackReader(answer);
        List<StatementTotal> totals = [];
        for (int left = reader.ReadArrayHead() / Fields; left > 0; left--)
        {
            totals.Add(new StatementTotal(ReadKey(ref reader), reader.ReadString(), new StatementRuns(
                reader.ReadInt64(), reader.ReadInt64(),
                reader.ReadDouble(), reader.ReadDouble(), reader.ReadDouble(), reader.ReadDouble())));
        }

        return totals;
    }
}
