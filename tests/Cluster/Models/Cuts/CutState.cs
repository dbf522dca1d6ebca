using System.Runtime.CompilerServices;

namespace Picodata.ClusterUnit.Models;

/// <summary>A state of <see cref="CutModel"/>. A set contains transactions unless its comment says otherwise.</summary>
internal struct CutState
{
    public InlineArray3<Place> Places;
    public InlineArray2<Cut> Cuts;
    public byte CutsBegun;
    public byte LastCutNumber;
    public byte Faults;

    /// <summary>For each undecided transaction, the places that have reported their part as prepared.</summary>
    public InlineArray3<Bits> Votes;

    /// <summary>For each transaction, those that were committed when its decider wrote it.</summary>
    public InlineArray3<Bits> Earlier;

    /// <summary>Written by the decider, even if a failover has undone that.</summary>
    public Bits Written;

    /// <summary>Acknowledged in the decider's log.</summary>
    public Bits Committed;
    public Bits Aborted;

    /// <summary>Shown by a view before they were committed.</summary>
    public Bits ShownEarly;
    public Anomaly Anomaly;

    public readonly bool IsCollecting => CutsBegun > 0 && Cuts[CutsBegun - 1].IsCollecting;

    /// <summary>The contents of a replicaset at one position of its log.</summary>
    public record struct Log(Bits Applied, Bits Prepared, Bits Decisions);

    public struct Place
    {
        public Log Current;
        public Log Acknowledged;
        public Log Archived;

        /// <summary>The position in a request for a lease that is still in flight.</summary>
        public Log Reported;
        public bool HasReported;

        /// <summary>The cuts that hold this place.</summary>
        public Bits Holds;
        public bool LacksLease;
        public bool HasFailedOver;

        /// <summary>A read has found no prepared part, and has not opened its view yet.</summary>
        public bool HasCheckedRead;
    }

    public struct Cut
    {
        public byte Number;
        public bool IsCollecting;

        // Sets of places
        public Bits HoldInFlight;
        public Bits OpenInFlight;
        public Bits Answered;

        /// <summary>The decisions and global changes that the answers name.</summary>
        public Bits Decided;

        /// <summary>Committed before the last request that this cut serves.</summary>
        public Bits Required;

        // What the views of this cut have shown and lacked, over all places
        public Bits Shown;
        public Bits Missed;
        public Mark Mark;
    }

    /// <summary>The union of the logs at the positions that are known so far.</summary>
    public struct Mark
    {
        public Log Union;

        /// <summary>Neither applied nor prepared at one of their places.</summary>
        public Bits Missed;

        /// <summary>The places that were left out and have not returned.</summary>
        public Bits Absent;
    }
}
