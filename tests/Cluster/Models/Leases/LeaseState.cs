using System.Runtime.CompilerServices;

namespace Picodata.ClusterUnit.Models;

/// <summary>
/// A state of <see cref="LeaseModel"/>. A set contains attempts to change global rows, and possibly <see cref="TableLock"/>.
/// Times are the ticks that remain, so the states are finite although time and renewals are unlimited.
/// </summary>
internal struct LeaseState
{
    /// <summary>The member of a set that stands for the home's exclusive lock.</summary>
    public const int TableLock = 7;

    public InlineArray2<Holder> Holders;
    public InlineArray2<Account> Accounts;
    public Transaction Client;
    public ChangePhase Change;
    public byte Attempts;
    public bool IsLockHeld;

    /// <summary>Announced or requested. These messages can arrive at any time, any number of times.</summary>
    public Bits Sent;

    /// <summary>Committed, called off, released, or lost in a failover of the home.</summary>
    public Bits Ended;
    public Bits Committed;

    /// <summary>The changes whose sharded rows A has applied.</summary>
    public Bits AppliedParts;
    public byte HomeFailovers;
    public byte HolderFailovers;
    public Anomaly Anomaly;

    public enum ChangePhase : byte
    {
        None,
        Announced,
        Written,

        /// <summary>In the log of a new primary of the home, and not acknowledged yet.</summary>
        Inherited,
    }

    public enum RequestPhase : byte
    {
        None,
        Sent,
        Granted,
    }

    /// <summary>From <see cref="Open"/> on, the transaction has a lock on the table.</summary>
    public enum ClientPhase : byte
    {
        None,
        Admitted,
        Open,
        Committing,
        Prepared,
    }

    public readonly bool IsLockWanted => Sent[TableLock] && !Ended[TableLock];

    public struct Holder
    {
        public byte Ticks;
        public Bits Copy;

        /// <summary>What new statements wait for.</summary>
        public Bits Waits;
        public byte HomeTerm;
        public Request Request;
    }

    /// <summary>A holder's latest request for a lease, and the grant that answers it. Grants for earlier requests are ignored.</summary>
    public struct Request
    {
        public RequestPhase Phase;
        public byte Ticks;
        public byte HomeTerm;
        public Bits Committed;
        public Bits Ended;

        /// <summary>The announcements and the lock that the grant carries.</summary>
        public Bits Standing;
    }

    /// <summary>What the home knows about a holder.</summary>
    public struct Account
    {
        public byte Ticks;
        public Bits Confirmed;
        public bool IsLeftOut;
    }

    public struct Transaction
    {
        public ClientPhase Phase;

        /// <summary>What the view must show while the phase is Admitted, and what it shows afterwards.</summary>
        public Bits View;

        /// <summary>The home got its exclusive lock while this transaction had the table.</summary>
        public bool IsOvertaken;
    }
}
