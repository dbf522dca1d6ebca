using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Storage;
using Picodata.Storage.Files;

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
    private const int RowBytes = 32 << 10;

    private static readonly ClusterFeature Feature = new("sealing the definitions", Releases.V030);

    public DefinitionState Read()
    {
        using Transaction transaction = Begin(readOnly: true);
        return new DefinitionState(DefinitionDigests.Of(transaction, engine.Load(transaction)), ReadSeal(transaction, int.MaxValue));
    }

    /// <summary>The first bytes of the seal, which is enough to notice a new one. Empty when there is none.</summary>
    public byte[] ReadSealStart()
    {
        using Transaction transaction = Begin(readOnly: true);
        return ReadSeal(transaction, 1);
    }

    /// <summary>Replaces the seal; an empty one removes it. The commit is made on return, and the task waits until it is durable.</summary>
    public Task WriteAsync(byte[] seal, CancellationToken cancel)
    {
        using Transaction transaction = Begin(readOnly: false);
        MemberVersions.Require(transaction, Feature);
        var writer = new SystemWriter(transaction);
        try
        {
            uint number = 0;
            foreach (byte[] piece in seal.Chunk(RowBytes))
            {
                string key = CatalogKey.Seal.With(number++);
                RowBuilder row = new RowBuilder(2).Text(key);
                row.Output.WriteBinary(piece);
                writer.Put(SystemSpaces.Schema, RowBuilder.Key(key), row.Row());
            }

            while (writer.Delete(SystemSpaces.Schema, RowBuilder.Key(CatalogKey.Seal.With(number))))
            {
                number++;
            }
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
            seal = ReadSeal(newest, int.MaxValue);
        }

        if (seal.Length > 0)
        {
            Transaction own = changing.BeginStatement();
            IReadOnlyDictionary<string, string> digests = DefinitionDigests.Of(own, engine.Load(own));
            changing.EndStatement();
            check(new DefinitionState(digests, seal));
        }
    }

    private static byte[] ReadSeal(Transaction transaction, int mostRows)
    {
        using var seal = new MemoryStream();
        for (uint number = 0; number < mostRows; number++)
        {
            KeyRange key = KeyRange.Prefix(SystemSpaces.SchemaKey(CatalogKey.Seal.With(number)));
            using IndexCursor cursor = transaction.OpenCursor(SystemSpaces.Schema, 0, key, descending: false);
            if (!cursor.MoveNext())
            {
                break;
            }

            var row = new MsgPackReader(cursor.Current);
            row.ReadArrayHead();
            row.Skip();
            seal.Write(row.ReadBinary());
        }

        return seal.ToArray();
    }

    private Transaction Begin(bool readOnly)
    {
        Transaction transaction = engine.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly);
        transaction.BeginStatement();
        return transaction;
    }
}
