using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>Why a rented session cannot answer its round. The first reason stays, even if a function catches the error.</summary>
internal sealed class RoundRefusal(EvaluationContext evaluation)
{
    /// <summary>Null when nothing was refused, or only by <see cref="EvaluationContext.RequireHome"/>.</summary>
    public HomeReason? Reason { get; private set; }

    /// <inheritdoc cref="RoundOutcome.Owner"/>
    public string? Owner { get; private set; }

    public bool IsRefused => evaluation.NeedsHome;

    /// <summary>True once rows are on their way to the client. A refusal then cuts the answer off, and the client gets an error.</summary>
    public bool IsStreaming { get; set; }

    /// <summary>Returns the error that leaves the round to the home.</summary>
    public DbException Refuse(HomeReason reason)
    {
        Reason ??= reason;
        return evaluation.LeaveToHome();
    }

    /// <summary>Returns the error that sends the round to another replicaset, which may be the home.</summary>
    public DbException SendTo(string owner)
    {
        Owner ??= IsRefused ? null : owner;
        return Refuse(HomeReason.HomeBucket);
    }

    /// <summary>Leaves the round to the home unless a condition holds.</summary>
    public void Require(bool holds, HomeReason reason)
    {
        if (!holds)
        {
            throw Refuse(reason);
        }
    }

    public void Clear() => (Reason, Owner, evaluation.NeedsHome, IsStreaming) = (null, null, false, false);
}
