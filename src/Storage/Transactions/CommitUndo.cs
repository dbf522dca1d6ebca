using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Picodata.Storage;

/// <summary>
/// How to take one applied commit back: replaced rows and schemas, in the order of application. Opaque to the log, which keeps
/// it until the commit is durable or lost. Until then replaced rows are alive. Used under the gate.
/// </summary>
internal sealed class CommitUndo
{
    private readonly ChunkedList<Packed> steps = new();

    /// <summary>The subjects of the steps. A large commit has millions of steps, and few subjects.</summary>
    private readonly List<object> subjects = [];

    /// <summary>The steps of a fork. They stand before the position <see cref="forkedAt"/> of <see cref="steps"/>.</summary>
    private ForkedSteps? forked;

    private int forkedAt;
    private LoggedSize size;

    internal enum StepKind : byte { Put, Delete, Schema }

    /// <summary>The number of steps.</summary>
    internal int Count => ForkedCount + steps.Count;

    /// <summary>Steps in the order in which they were applied.</summary>
    internal Step this[int position]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => forked is null || position < forkedAt ? OwnStep(position)
            : position - forkedAt < forked.Count ? forked[position - forkedAt]
            : OwnStep(position - forked.Count);
    }

    /// <summary>Spaces that were changed, with the LSN of the change before.</summary>
    internal List<(SpaceState Space, long LastLsn)> Touched { get; } = [];

    /// <summary>Numbers the commits that the engine has begun to apply, also those that failed. It outlasts <see cref="Clear"/>.</summary>
    internal long Attempt { get; set; }

    /// <summary>Newest commit before this one.</summary>
    internal long PreviousLsn { get; set; }

    /// <summary>Views of this epoch or a later one show the commit. Before <see cref="Finish"/>, every view counts as older.</summary>
    internal long Epoch { get; private set; } = long.MaxValue;

    /// <summary>Logged rows that the replicaset shares.</summary>
    internal int SharedRows => size.SharedRows;

    /// <summary>Logged rows of replica-local spaces.</summary>
    internal int LocalRows => size.LocalRows;

    /// <summary>Bytes of the logged rows. A deleted row counts whole, although only its key is logged.</summary>
    internal long LoggedBytes => size.Bytes;

    private int ForkedCount => forked?.Count ?? 0;

    /// <summary>Notes that a row has replaced another. Either may be 0.</summary>
    internal void Add(Space space, nint old, nint row)
    {
        steps.Add(new Packed(old, row, PositionOf(space)));
        size.Add(space, old, row);
    }

    internal void Add(SchemaStep change) => steps.Add(new Packed(0, 0, PositionOf(change)));

    /// <inheritdoc cref="ChunkedList{T}.EnsureCapacity"/>
    internal void EnsureCapacity(int count) => steps.EnsureCapacity(count - ForkedCount);

    /// <summary>Takes over the steps of the commit's one fork, without copying them.</summary>
    internal void Add(ForkedSteps ofFork)
    {
        (forked, forkedAt) = (ofFork, steps.Count);
        size.Add(ofFork.Size);
    }

    /// <summary>Notes the epoch in which the last step was applied.</summary>
    internal CommitUndo Finish(long epoch)
    {
        Epoch = epoch;
        return this;
    }

    internal void Clear()
    {
        steps.Truncate(0);
        subjects.Clear();
        forked?.Clear();
        Touched.Clear();
        (forked, size, Epoch) = (null, default, long.MaxValue);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Step OwnStep(int position)
    {
        ref readonly Packed step = ref steps[position];
        return new Step(subjects[step.Subject], step.Old, step.New);
    }

    private int PositionOf(object subject)
    {
        const int recent = 16;
        for (int i = subjects.Count - 1; i >= Math.Max(0, subjects.Count - recent); i--)
        {
            if (ReferenceEquals(subjects[i], subject))
            {
                return i;
            }
        }

        subjects.Add(subject);
        return subjects.Count - 1;
    }

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private readonly record struct Packed(nint Old, nint New, int Subject);

    /// <summary>One change.</summary>
    /// <param name="Subject">The space of a row, or the change of a schema.</param>
    /// <param name="Old">Row that went, or 0.</param>
    /// <param name="New">Row that came, or 0.</param>
    internal readonly record struct Step(object Subject, nint Old, nint New)
    {
        public StepKind Kind => New != 0 ? StepKind.Put : Old != 0 ? StepKind.Delete : StepKind.Schema;

        public Space? Space => Subject as Space;

        public SchemaStep? Change => Subject as SchemaStep;
    }
}

/// <summary>A new version of a space.</summary>
/// <param name="SpaceId">Its id.</param>
/// <param name="Before">What was there, or null.</param>
/// <param name="After">What is there now, or null.</param>
/// <param name="DropsRows">The rows of the old version go with it (drop, truncate).</param>
internal sealed record SchemaStep(uint SpaceId, Space? Before, Space? After, bool DropsRows)
{
    /// <summary>Bytes of rows that went; set when applied.</summary>
    public long DroppedBytes { get; set; }
}
