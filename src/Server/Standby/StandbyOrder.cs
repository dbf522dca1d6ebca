using Picodata.Backup;

namespace Picodata.Server;

internal enum StandbyAction
{
    Pause,
    Resume,
    Promote,
}

/// <summary>What <c>picodata standby</c> asks of a cluster. The command repeats it until the answer says that it is done.</summary>
internal sealed record StandbyOrder(StandbyAction Action)
{
    /// <summary>Any instance answers it with a <see cref="StandbyAnswer"/>.</summary>
    public const string Procedure = ".proc_standby";

    public DateTimeOffset? Time { get; init; }

    public long? Lsn { get; init; }

    public long? BeforeLsn { get; init; }

    public string? Name { get; init; }

    /// <summary>The standby is promoted even if it lacks commits.</summary>
    public bool AcceptsLess { get; init; }

    /// <summary>Null if the standby stays where it is.</summary>
    public RecoveryTarget? Target() =>
        Time is { } time ? RecoveryTarget.AtTime(time)
        : Lsn is { } lsn ? RecoveryTarget.AtLsn(lsn)
        : BeforeLsn is { } before ? RecoveryTarget.Before(before)
        : Name is not null ? RecoveryTarget.At(Name)
        : Action == StandbyAction.Promote ? RecoveryTarget.Newest : null;
}

/// <param name="LeftOut">The commits up to the target that the standby lacks.</param>
internal sealed record StandbyAnswer(StandbyPosition Position, bool IsDone, string? LeftOut = null);
