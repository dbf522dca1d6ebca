using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage.Recovery;

/// <summary>What recovery found on its way. Without force every damage is thrown; forced, it is listed and passed over.</summary>
public sealed class RecoveryReport(bool forced, ILogger log)
{
    private readonly List<string> skipped = [];
    private readonly List<string> remarks = [];
    private readonly List<CorruptionException> damages = [];

    public bool IsForced { get; } = forced;

    /// <summary>Everything that a forced start passed over, in order.</summary>
    public IReadOnlyList<string> Skipped => skipped;

    /// <summary>What was odd but harmless, such as a torn tail.</summary>
    public IReadOnlyList<string> Remarks => remarks;

    /// <summary>True when it was told to go on without rows that were committed here.</summary>
    public bool HasGivenUp { get; private set; }

    /// <summary>What <see cref="Skipped"/> tells in words.</summary>
    internal IReadOnlyList<CorruptionException> Damages => damages;

    /// <summary>Throws the damage, or lists it when forced.</summary>
    internal void Damage(CorruptionException damage)
    {
        if (!IsForced)
            throw damage;
        HasGivenUp = true;
        skipped.Add(damage.Message);
        damages.Add(damage);
        log.LogWarning("skipped: {Damage}", damage.Message);
    }

    /// <summary>Recovery has ended where a log is missing.</summary>
    internal void Gap(string text)
    {
        HasGivenUp = true;
        Doubt(text);
    }

    internal void Remark(string text)
    {
        remarks.Add(text);
        log.LogInformation("{Remark}", text);
    }

    /// <summary>A remark about what may be missing.</summary>
    internal void Doubt(string text)
    {
        remarks.Add(text);
        log.LogWarning("{Remark}", text);
    }

    /// <summary>Takes over what a reader recorded about its file, from index <paramref name="from"/> on.</summary>
    internal int Take(LogFileReader reader, int from)
    {
        for (; from < reader.Problems.Count; from++)
        {
            LogProblem problem = reader.Problems[from];
            if (problem.IsError)
                Damage(problem.ToException(reader.Path, reader.Kind));
            else if (problem.Kind is not (DamageKinds.LsnStep or DamageKinds.SnapLsnStep or DamageKinds.NoEofMarker or DamageKinds.TxSpansBlocks))
                Remark($"{reader.Path}: {problem}");
        }
        return from;
    }
}
