using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>The session's transaction, as commands use it.</summary>
internal interface ICommandTransaction
{
    /// <summary>Storage's transaction; null while nothing has been read or written.</summary>
    Transaction? Storage { get; }

    /// <summary>The parts on other replicasets; null while no statement has needed any.</summary>
    IShardedTransaction? Elsewhere { get; }

    /// <summary>The catalog that the next statement sees.</summary>
    CatalogState Catalog { get; }

    /// <summary>The current users and rights, with the transaction's own changes.</summary>
    UserCatalog Users { get; }

    IsolationLevel Isolation { get; }

    bool IsReadOnly { get; }

    /// <summary>True after BEGIN.</summary>
    bool InBlock { get; }

    /// <summary>True after BEGIN, and in the implicit block that several statements of one message form.</summary>
    bool IsInAnyBlock { get; }

    bool IsFailed { get; }

    bool HasDdl { get; }

    bool HasUserChanges { get; set; }

    bool HasChangedParameters { get; set; }

    bool HasRestorePoint { get; set; }

    /// <summary>The open statement may wait for other instances.</summary>
    bool WaitsForOwners { get; }

    /// <summary>The spaces of the tables with ON COMMIT DROP.</summary>
    List<uint> DropAtCommit { get; }

    /// <summary>Returns storage's transaction, and begins it if there is none.</summary>
    Transaction Ensure();

    void EndStatement();

    void RollbackStatement();

    /// <summary>Notes a change of the catalog. The audit log gets the events at commit.</summary>
    /// <param name="isShared">False when nothing has changed that another session can use.</param>
    void MarkDdl(IEnumerable<AuditEvent>? changes = null, bool isShared = true);

    /// <summary>Loads the catalog in the middle of a statement that changes it.</summary>
    CatalogState Reload();

    /// <summary>Forgets the changes that the open statement has made to the catalog.</summary>
    void ForgetCatalog();

    void SetSavepoint(string name);

    void RollbackTo(string name);

    void Release(string name);

    /// <summary>Makes the next error end the transaction instead of leaving a failed block.</summary>
    void CloseBlock();

    /// <summary>Makes the answer wait for a commit outside of the transaction; 0 when the caller waits for it itself.</summary>
    void AwaitToo(long lsn);

    /// <summary>Waits until everything that the client was shown is durable.</summary>
    ValueTask WaitShownAsync(CancellationToken cancel);
}
