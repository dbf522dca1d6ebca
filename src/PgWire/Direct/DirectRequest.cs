using System.Diagnostics;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>All that another instance needs to run one statement of a client, and to answer it (docs/internals/direct.md).</summary>
/// <param name="Profile">Of the client's session (<see cref="ISqlSession.DirectProfile"/>).</param>
/// <param name="Text">The statement.</param>
/// <param name="Binding">The client's Bind message behind its two names; empty in the simple protocol.</param>
/// <param name="Describes">The answer has a RowDescription, or NoData.</param>
/// <param name="IsLimited">Execute has named a number of rows: a statement that gives rows may have to be suspended, and is no direct one.</param>
public sealed record DirectRequest(byte[] Profile, DirectText Text, ReadOnlyMemory<byte> Binding, bool Describes, bool IsLimited)
{
    /// <inheritdoc cref="DirectRound.OnlyDescribes"/>
    public bool OnlyDescribes { get; init; }

    /// <inheritdoc cref="DirectStatement.Drawn"/>
    public DrawnValue? Drawn { get; init; }

    /// <summary>False when the client's instance would have the statement repeated after a lost answer, so it must not write.</summary>
    public bool MayWrite { get; init; }

    /// <summary>Null when the statement is a transaction by itself. With a commit it has only the parts that have written.</summary>
    public BlockState? Block { get; init; }

    /// <summary>Those of the block that this owner has kept.</summary>
    public int Statements { get; init; }

    /// <summary>Not null: the block is to be committed (true) or rolled back, and there is no statement. A success has an empty answer.</summary>
    public bool? Commits { get; init; }

    /// <summary>Is told where the statement goes. Null unless this is the client's instance.</summary>
    internal ClientActivity? Activity { get; init; }

    /// <summary>The span at the client's instance. Null unless the request is traced, and has come from another instance.</summary>
    public ActivityContext? TraceParent { get; init; }

    /// <summary>Tells administrators where the request goes.</summary>
    internal void NoteOwner(DirectOwner owner)
    {
        Activity?.NoteOwner(owner);
        DirectSpans.NoteOwner(owner);
    }
}
