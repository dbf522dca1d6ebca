using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Passes an UPDATE of the cluster's own tables on to the cluster (<see cref="IClusterRows"/>). The statement runs like any other,
/// and its transaction is then discarded. The rows that it wrote become the request, so it must be alone in its transaction.
/// </summary>
internal sealed class ClusterRowUpdates(
    SqlEngine engine, SessionLogin login, SessionTransaction transaction, SessionWork work, StatementFrame frame, TransactionUndo undo)
{
    /// <summary>Sends the cluster what the open statement has written. False when the statement must run again.</summary>
    public async ValueTask<bool> PassOnAsync(TableDef table, StatementOutcome outcome)
    {
        if (engine.Options.ClusterRows is not { } cluster)
        {
            return true;
        }

        if (outcome.Rows is { } rows)
        {
            rows.Dispose();
            throw new DbException(SqlStates.FeatureNotSupported, $"RETURNING is not supported for {table.Name}");
        }

        transaction.EndStatement();
        List<ChangedRow> changed = Changes(table);
        undo.GiveUp();
        await transaction.WaitDurableAsync().ConfigureAwait(false); // Earlier reads might never be confirmed after the change.
        if (changed.Count > 0 && !await cluster.ChangeAsync(table.Name, changed, work.Token).ConfigureAwait(false))
        {
            return false;
        }

        if (changed.Count > 0)
        {
            string message = $"rows of `{table.Name}` were changed";
            engine.Options.Audit?.Tell(new AuditEvent("change_topology", AuditSeverity.High, login.Name, message)
            {
                Fields = [("name", table.Name), ("sql", work.LastQuery)],
            });
        }

        // The change may have made another instance the primary.
        transaction.RestOnClusterOnly();
        return true;
    }

    private List<ChangedRow> Changes(TableDef table)
    {
        using Transaction committed = engine.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        committed.BeginStatement();
        byte[][] before = Tuples(committed, table);
        committed.EndStatement();
        byte[][] after = Tuples(frame.BeginStatement(), table);
        transaction.EndStatement();
        return before.Length == after.Length
            ? [.. before.Zip(after).Where(pair => !pair.First.AsSpan().SequenceEqual(pair.Second))
                .Select(pair => new ChangedRow(pair.First, pair.Second))]
            : throw new DbException(
                SqlStates.InsufficientPrivilege, $"rows of {table.Name} are added and removed by the cluster: they can only be updated");
    }

    private static byte[][] Tuples(Transaction transaction, TableDef table)
    {
        var tuples = new List<byte[]>();
        using IndexCursor cursor = transaction.OpenCursor(table.SpaceId, 0, KeyRange.All, descending: false);
        while (cursor.MoveNext())
        {
            tuples.Add(cursor.Current.ToArray());
        }

        return [.. tuples];
    }
}
