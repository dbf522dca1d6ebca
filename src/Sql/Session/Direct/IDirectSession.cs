using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>The text of a statement, with what its client has said or was told about it.</summary>
/// <param name="ParameterOids">0 where a type is left open; null for the simple protocol.</param>
/// <param name="Shape">The <see cref="DirectStatement.ShapeOf"/> that the client relies on; 0 when it was told none.</param>
public sealed record DirectText(string Sql, uint[]? ParameterOids, ulong Shape = 0)
{
    /// <summary>Characters. Longer statements run at the home.</summary>
    public const int Longest = 4096;

    /// <summary>The <see cref="DefinitionStamp"/> that an even shape carries in its upper half; else 0.</summary>
    internal uint Definitions => Shape % 2 == 0 ? (uint)(Shape >> 32) : 0;
}

/// <summary>A statement that may run at another replicaset than the home, planned by one <see cref="IDirectSession"/>.</summary>
public sealed class DirectStatement : IPreparedStatement
{
    internal DirectStatement(PlannedStatement planned, Datum[]? literals) => (Planned, Plan, Literals) = (planned, planned.Plan!, literals);

    /// <inheritdoc/>
    public string Name => "";

    /// <inheritdoc/>
    public IReadOnlyList<SqlType> ParameterTypes => Plan.ParameterTypes;

    /// <inheritdoc/>
    public IReadOnlyList<ResultColumn>? Columns => Plan.Columns;

    /// <summary>The parameters of a statement of the simple protocol; null for others.</summary>
    public Datum[]? Literals { get; }

    /// <inheritdoc cref="KeyedPlan.Tables"/>
    public SpreadTable[] Tables => Plan.Keyed!.Tables;

    /// <summary>Where its spread tables are placed, or its database if it has no such tables. Null when they are not.</summary>
    public string? Replicaset => Tables is [var first, ..] ? first.Replicaset : Plan.Catalog.Catalog.Database.Replicaset;

    /// <summary>False when it neither reads a table nor calls a stored function.</summary>
    public bool MayUseRows => Spaces.Length > 0 || Plan.CallsRoutines;

    /// <inheritdoc cref="KeyedPlan.Spaces"/>
    public uint[] Spaces => Plan.Keyed!.Spaces;

    /// <summary>It may write or lock rows, also through its functions.</summary>
    public bool MayWrite => Plan.Keyed!.Writes || Plan.CallsWriters;

    /// <inheritdoc cref="KeyedPlan.SequenceOid"/>
    public uint SequenceOid => Plan.Keyed!.SequenceOid;

    /// <summary>The value of that sequence. Set it before asking for the bucket.</summary>
    public DrawnValue? Drawn { get; set; }

    /// <inheritdoc cref="CachedPlan.IsOfMoment"/>
    public bool IsOfMoment => Plan.IsOfMoment;

    /// <summary>The <see cref="DirectText.Shape"/> of a client that is told these parameters and columns.</summary>
    public ulong Shape => ShapeOf(this, definitions: 0);

    internal PlannedStatement Planned { get; }

    internal CachedPlan Plan { get; }

    /// <summary>True when it has the shape that the client relies on.</summary>
    public bool Fits(DirectText text) =>
        text.Shape == 0 || text.Shape == ShapeOf(this, text.Definitions == 0 ? 0 : DefinitionStamp.Of(Plan));

    /// <summary>False when it is not worth sending to its owner this time.</summary>
    public bool TryRoute() => Plan.Keyed!.LikelyRefusal is null && Plan.Backoff.TryRoute();

    /// <summary>Why <see cref="TryRoute"/> has returned false.</summary>
    public HomeReason ReasonToSkip => Plan.Keyed!.LikelyRefusal ?? HomeReason.Repeated;

    /// <inheritdoc cref="DirectBackoff.NoteReply"/>
    public void NoteReply(HomeReason? refusal) => Plan.Backoff.NoteReply(refusal);

    /// <summary>False when it is not sent to a replica this time, because earlier runs there were too long.</summary>
    public bool TryReplica() => Plan.Backoff.AtReplicas.TryRoute();

    /// <summary>As <see cref="NoteReply"/>. Other refusals cost a replica little, so they do not count.</summary>
    public void NoteReplicaReply(HomeReason? refusal)
    {
        if (refusal is null or HomeReason.TooLong)
        {
            Plan.Backoff.AtReplicas.NoteReply(refusal);
        }
    }

    /// <summary>FNV-1a of the types of parameters, and of the names and types of columns. The same in every process; never 0.</summary>
    /// <param name="definitions">The <see cref="DefinitionStamp"/> to include; 0 for none.</param>
    internal static ulong ShapeOf(IPreparedStatement statement, uint definitions)
    {
        ulong hash = 14695981039346656037;
        void Add(uint value) => hash = (hash ^ value) * 1099511628211;

        for (int i = 0; i < statement.ParameterTypes.Count; i++)
        {
            Add(statement.ParameterTypes[i].Oid);
        }

        for (int i = 0; i < statement.Columns?.Count; i++)
        {
            Add(statement.Columns[i].Type.Oid);
            foreach (char letter in statement.Columns[i].Name)
            {
                Add(letter);
            }
        }

        return definitions == 0 ? hash | 1 : ((ulong)definitions << 32) | ((uint)hash << 1);
    }
}

/// <summary>
/// Acts for a client's session at another instance than its own, for one statement (docs/internals/direct.md).
/// Used by one thread at a time.
/// </summary>
public interface IDirectSession
{
    TypeContext Types { get; }

    MemoryShare Memory { get; }

    /// <summary>Why it has left its statement to the home.</summary>
    HomeReason Reason { get; }

    /// <summary>The values that its run has drawn from sequences, whatever the outcome.</summary>
    IReadOnlyList<DrawnValue> Drawn { get; }

    /// <summary>The settings that its statement has changed for the rest of its block.</summary>
    LocalSetting[] Changed { get; }

    /// <summary>Runs a block's SET LOCAL, which needs neither rows nor a lease. Returns false when the home has to run it.</summary>
    bool TrySet(BlockCommand command, BlockState state);

    /// <summary>Null when the text is no direct statement by the definitions that are here, or is wrong.</summary>
    ValueTask<DirectStatement?> PlanAsync(DirectText text);

    /// <summary>Draws the value that a statement's key needs. Null when the home has to do that, or would refuse the statement.</summary>
    ValueTask<DrawnValue?> DrawAsync(DirectStatement statement, IDirectRows rows);

    /// <summary>Null unless the parameters name exactly one bucket.</summary>
    int? BucketOf(DirectStatement statement, Datum[] parameters);

    /// <summary>All buckets that the parameters name. Empty when the statement may read others too.</summary>
    IReadOnlyList<ShardAccess> AccessesOf(DirectStatement statement, Datum[] parameters);

    /// <summary>By the statement's option, or else the session's setting. One that may write or draw needs the leader.</summary>
    Reader ReaderOf(DirectStatement statement, Datum[] parameters);

    /// <summary>
    /// Runs and commits a statement. True: the output may be shown. False: nothing has happened, and the home has to run it.
    /// A <see cref="DbException"/> is the end of a commit, which the client has to be told.
    /// </summary>
    /// <param name="output">Its flush throws when the result is too large to be held.</param>
    ValueTask<bool> RunAsync(DirectStatement statement, Datum[] parameters, IDirectTicket ticket, ISessionOutput output);

    /// <summary>Runs a statement of a block. True: the output may be shown. False: the home has to take the block over.</summary>
    ValueTask<bool> RunAsync(
        DirectStatement statement, Datum[] parameters, IDirectTicket ticket, IDirectBlock block, BlockState state, ISessionOutput output);

    /// <summary>Commits a block. False: it is as it was, and the home has to take it over. A <see cref="DbException"/> is its end, which the client has to be told.</summary>
    /// <param name="others">Its parts that have written at other replicasets.</param>
    ValueTask<bool> CommitAsync(IDirectBlock block, IReadOnlyList<BlockPart> others);

    /// <summary>The statement is over, however: the session serves others from here on.</summary>
    void GiveBack();
}
