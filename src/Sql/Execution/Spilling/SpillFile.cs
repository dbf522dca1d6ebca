using Picodata.Storage.Files;

namespace Picodata.Sql.Execution;

/// <summary>The temporary file of one execution, which all its operators share (docs/internals/spilling.md).</summary>
internal sealed class SpillFile(ScratchFile blocks, Plans.PlanStatistics? statistics) : IDisposable
{
    public ScratchFile Blocks => blocks;

    public SpilledValues Values { get; } = new();

    public static bool IsAllowed(ExecutionContext context) => context.Evaluation.FindFeature<ScratchSpace>() is { Limit: > 0 };

    /// <summary>True when an operator that holds this many bytes should move its rows to the disk.</summary>
    public static bool IsNeeded(ExecutionContext context, long held) => context.Memory.IsShort(held) && IsAllowed(context);

    public static SpillFile Open(ExecutionContext context)
    {
        var file = new SpillFile(context.Evaluation.Feature<ScratchSpace>().Create(), context.Statistics);
        context.DisposeAtEnd(file);
        return file;
    }

    public ScratchBlock Write(ReadOnlySpan<byte> bytes)
    {
        ScratchBlock block = blocks.Write(bytes);
        statistics?.SpilledBytes = blocks.Size;
        return block;
    }

    public void Dispose() => blocks.Dispose();
}
