using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Describes, exports and imports the snapshot of a session's transaction (docs/internals/transactions.md).</summary>
internal sealed class SessionSnapshots(
    SqlEngine engine, SessionLogin login, SessionTransaction transaction, EvaluationContext evaluation, SessionWork work) : ISnapshotAccess
{
    private const int MostExports = 100;

    private (long Transaction, int Count) exported;

    public TransactionIds Ids => engine.Sessions.Ids;

    public SnapshotValue Current(SqlType type) => transaction.Identity.Snapshot(type);

    public string Export()
    {
        Transaction current = transaction.Ensure();
        if (!current.KeepsView && engine.Options.Shards is { HasSpread: true })
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, "exporting a snapshot of several replicasets is not supported in READ COMMITTED",
                hint: "use BEGIN ISOLATION LEVEL REPEATABLE READ");
        }

        exported = (transaction.Number, exported.Transaction == transaction.Number ? exported.Count + 1 : 1);
        if (exported.Count > MostExports)
        {
            throw new DbException(SqlStates.ProgramLimitExceeded, $"a transaction can export at most {MostExports} snapshots");
        }

        long number = evaluation.Chance.NextInt64(1, long.MaxValue / 2);
        if (transaction.Elsewhere is not null)
        {
            MemberVersions.Require(current, ClusterFeature.ExportedSnapshots);
        }

        ExportedViews? elsewhere = transaction.Elsewhere?.ExportViews(number);
        string name = $"{number >> 32:X8}-{(uint)number:X8}-{exported.Count}";
        var snapshot =
            new ExportedSnapshot(login.DatabaseOid, engine.Database.ShareView(current), transaction.Identity.Seen ?? 0, elsewhere);
        transaction.Identity.KeepUntilEnd(engine.Sessions.Exports.Add(name, snapshot));
        return name;
    }

    /// <summary>Runs SET TRANSACTION SNAPSHOT.</summary>
    public async ValueTask<string> ImportAsync(string name)
    {
        if (transaction.Storage is { HasView: true } or { HasWrites: true })
        {
            throw new DbException(SqlStates.ActiveSqlTransaction, "SET TRANSACTION SNAPSHOT must be called before any query");
        }

        if (transaction.Isolation != IsolationLevel.RepeatableRead)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, "a snapshot-importing transaction must have isolation level REPEATABLE READ");
        }

        ExportedSnapshot snapshot = engine.Sessions.Exports.Adopt(name, login.DatabaseOid, transaction.Ensure()) ?? throw new DbException(
            SqlStates.InvalidParameterValue, $"invalid snapshot identifier: \"{name}\"",
            "A snapshot can be imported in its own database, until the transaction that exported it ends.");
        transaction.Identity.NoteEarlierView(snapshot.Seen);
        if (snapshot.Elsewhere is { } views)
        {
            await transaction.EnsureElsewhere(engine.Options.Shards!).ImportViewsAsync(views, work.Token).ConfigureAwait(false);
        }

        return "SET";
    }
}
