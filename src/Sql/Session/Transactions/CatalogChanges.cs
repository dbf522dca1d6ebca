using Picodata.Core;

namespace Picodata.Sql;

/// <summary>What a transaction has changed besides rows. Its commit must announce these changes to the instance and the cluster.</summary>
internal sealed class CatalogChanges
{
    /// <summary>The catalog as the transaction has loaded it for itself; null when it must be loaded again.</summary>
    public CatalogState? Own { get; set => (field, Latest, WritesInOwn) = (value, value ?? Latest, null); }

    /// <summary>The transaction's count of writes at the load of <see cref="Own"/>; null unless that has seen them all.</summary>
    public int? WritesInOwn { get; set; }

    /// <summary>The transaction has made sure that the members of the cluster allow its changes.</summary>
    public bool HasCheckedMembers { get; set; }

    /// <summary>The last value of <see cref="Own"/> that was not null. It may be outdated.</summary>
    public CatalogState? Latest { get; private set; }

    /// <summary>The events that the audit log gets at commit.</summary>
    public List<AuditEvent> Audited { get; } = [];

    /// <summary>The spaces of the tables with ON COMMIT DROP. <see cref="TransactionUndo.Leave"/> clears the list.</summary>
    public List<uint> DropAtCommit { get; } = [];

    /// <summary>The transaction has changed the catalog.</summary>
    public bool HasDdl { get; set; }

    /// <summary>It has changed more than temporary objects.</summary>
    public bool HasSharedDdl { get; set; }

    /// <summary>The transaction has changed users or rights. No other transaction can, until it ends.</summary>
    public bool HasUserChanges { get; set; }

    /// <summary>The transaction has changed parameters of ALTER SYSTEM.</summary>
    public bool HasChangedParameters { get; set; }

    /// <summary>The transaction has named a restore point, which needs a mark on a sharded cluster.</summary>
    public bool HasRestorePoint { get; set; }

    /// <summary>True when the other replicasets must have the commit before their next statements.</summary>
    public bool NeedsAnnouncement => HasSharedDdl || HasUserChanges || HasChangedParameters;

    /// <summary>True when a restore of a sharded cluster must be able to reach the state just before the commit.</summary>
    public bool NeedsMark => HasSharedDdl || HasUserChanges || HasRestorePoint;

    /// <summary>Starts over for the next transaction.</summary>
    public void Clear()
    {
        Audited.Clear();
        (Own, HasDdl, HasSharedDdl, HasUserChanges, HasChangedParameters, HasRestorePoint) = (null, false, false, false, false, false);
        Latest = null;
    }
}
