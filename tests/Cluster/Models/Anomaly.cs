namespace Picodata.ClusterUnit.Models;

/// <summary>The ways in which a model can break an invariant.</summary>
internal enum Anomaly : byte
{
    None,

    /// <summary>A view or a restored mark shows a part of a transaction.</summary>
    Torn,

    /// <summary>A view or a restored mark lacks a commit that was acknowledged before it was requested.</summary>
    Stale,

    /// <summary>A view shows a commit without an earlier one, or two cuts order two commits differently.</summary>
    OutOfOrder,

    /// <summary>A failover undoes a commit that a view has shown.</summary>
    Undone,

    /// <summary>A transaction uses a table although the home has locked it exclusively.</summary>
    LockIgnored,

    /// <summary>Rows are written under a definition that has been replaced.</summary>
    OldDefinition,

    /// <summary>A replicaset starts a commit between a mark that leaves it out and its return.</summary>
    ChangedWhileAbsent,

    /// <summary>No sequence of reliable steps leads to a state at rest.</summary>
    Stuck,
}
