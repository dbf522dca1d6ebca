using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>The definitions of one point in time.</summary>
/// <param name="Digests">SHA-256 in hex, by the names of objects and parameters.</param>
/// <param name="Seal">The signed list that was stored with them; empty when there is none.</param>
public sealed record DefinitionState(IReadOnlyDictionary<string, string> Digests, byte[] Seal);

/// <summary>
/// Reads the digests of the definitions, and stores their signed list, the seal. The engine does not interpret the seal. Thread-safe.
///
/// The seal is cut into rows <c>["sql:seal:&lt;n&gt;", bytes]</c> of <c>_schema</c>. It is therefore ordered with DDL in the log, and
/// every replica, backup and point in time has the seal that belongs to its definitions.
/// </summary>
public sealed class SealedDefinitions(SqlEngine engine)
{
    private static readonly PiecedRows Seal = new(CatalogKey.Seal.Prefix);
    private static readonly ClusterFeature Feature = new("sealing the definitions", Releases.V030);

    public DefinitionState Read()
    {
        using Transaction transaction = Begin(readOnly: true);
        return new DefinitionState(DefinitionDigests.Of(transaction, engine.Load(transaction)), Seal.Read(transaction));
    }

    /// <summary>The first bytes of the seal, which is enough to notice a new one. Empty when there is none.</summary>
    public byte[] ReadSealStart()
    {
        using Transaction transaction = Begin(readOnly: true);
        return Seal.Read(transaction, mostPieces: 1);
    }

    /// <summary>Replaces the seal; an empty one removes it. The commit is made on return, and the task waits until it is durable.</summary>
    public Task WriteAsync(byte[] seal, CancellationToken cancel)
    {
        using Transaction transaction = Begin(readOnly: false);
        MemberVersions.Require(transaction, Feature);
        try
        {
            Seal.Write(transaction, seal);
        }
        catch (LockWaitException)
        {
            throw new DbException(SqlStates.LockNotAvailable, "another transaction holds the seal", hint: "run the command again");
        }

        transaction.EndStatement();
        return engine.Database.WaitDurableAsync(transaction.Commit(), cancel).AsTask();
    }

    /// <summary>Lets <see cref="SqlEngineOptions.CheckDefinitions"/> refuse a transaction that has changed the catalog.</summary>
    internal void Check(SessionTransaction changing)
    {
        if (engine.Options.CheckDefinitions is not { } check || changing.Storage is null)
        {
            return;
        }

        byte[] seal;
        using (Transaction newest = Begin(readOnly: true))
        {
            seal = Seal.Read(newest);
        }

        if (seal.Length > 0)
        {
            Transaction own = changing.BeginStatement();
            IReadOnlyDictionary<string, string> digests = DefinitionDigests.Of(own, engine.Load(own));
            changing.EndStatement();
            check(new DefinitionState(digests, seal));
        }
    }

    private Transaction Begin(bool readOnly)
    {
        Transaction transaction = engine.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly);
        transaction.BeginStatement();
        return transaction;
    }
}
