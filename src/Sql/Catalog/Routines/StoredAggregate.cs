using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>A function that an aggregate calls. A built-in one is kept by its name, because its oid differs between versions.</summary>
/// <param name="Oid">Of a stored function; 0 for a built-in one.</param>
/// <param name="BuiltInName">Null for a stored function.</param>
internal sealed record SupportFunction(uint Oid, string? BuiltInName);

/// <summary>
/// A user-defined aggregate. As in PostgreSQL it is a function without a body, and shares names, ids and privileges with functions.
/// Its row is that of a <see cref="StoredFunction"/>, whose last key is
/// <c>"aggregate": [state type, initial state, transition, final, extra arguments, combine, state space]</c>.
/// A support function is written as an oid, a name or nil.
/// </summary>
internal sealed record StoredAggregate : StoredFunction
{
    public const string RowKey = "aggregate";

    /// <param name="signature">The name, the parameters and the other properties that it shares with a function.</param>
    public StoredAggregate(StoredFunction signature)
        : base(signature)
    {
    }

    public required uint StateOid { get; init; }

    /// <summary>The text of the first state; null for NULL.</summary>
    public string? InitialState { get; init; }

    public required SupportFunction Transition { get; init; }

    public SupportFunction? Final { get; init; }

    /// <summary>The final function takes one NULL for each input after the state. Their types resolve a polymorphic result.</summary>
    public bool FinalTakesExtra { get; init; }

    /// <summary>Shown and dumped, but never called: one instance sees all rows of a group.</summary>
    public SupportFunction? Combine { get; init; }

    /// <summary>Shown and dumped; no plan relies on it.</summary>
    public int StateSpace { get; init; }

    public override CatalogKind Kind => CatalogKind.Aggregate;

    public override IEnumerable<uint> References =>
        [.. base.References, StateOid, .. new[] { Transition, Final, Combine }.Select(one => one?.Oid ?? 0).Where(oid => oid != 0)];

    /// <param name="row">Stands after <see cref="RowKey"/>.</param>
    public static StoredAggregate Read(StoredFunction signature, ref MsgPackReader row)
    {
        row.ReadArrayHead();
        return new StoredAggregate(signature)
        {
            StateOid = row.ReadUInt32(),
            InitialState = TableExtras.ReadNullable(ref row),
            Transition = ReadSupport(ref row)!,
            Final = ReadSupport(ref row),
            FinalTakesExtra = row.ReadBoolean(),
            Combine = ReadSupport(ref row),
            StateSpace = (int)row.ReadInt64(),
        };
    }

    public override StoredFunction WithReferences(Func<uint, uint> replace)
    {
        var replaced = (StoredAggregate)base.WithReferences(replace);
        return replaced with { StateOid = replace(StateOid), Transition = Of(Transition)!, Final = Of(Final), Combine = Of(Combine) };

        SupportFunction? Of(SupportFunction? one) => one is { BuiltInName: null } ? one with { Oid = replace(one.Oid) } : one;
    }

    public override ReadOnlyMemory<byte> ToRow()
    {
        RowBuilder row = BeginRow(moreKeys: 1).Text(RowKey).Array(7).Number(StateOid).TextOrNil(InitialState);
        return Write(Write(Write(row, Transition), Final).Bool(FinalTakesExtra), Combine).Number(StateSpace).Row();
    }

    public bool Equals(StoredAggregate? other) => ReferenceEquals(this, other);

    public override int GetHashCode() => (int)Id;

    public override string ToString() => Name;

    private static RowBuilder Write(RowBuilder row, SupportFunction? one) =>
        one is { BuiltInName: null } ? row.Number(one.Oid) : row.TextOrNil(one?.BuiltInName);

    private static SupportFunction? ReadSupport(ref MsgPackReader row) => row.PeekKind() is MsgPackKind.String or MsgPackKind.Nil
        ? TableExtras.ReadNullable(ref row) is { } name ? new SupportFunction(0, name) : null
        : new SupportFunction(row.ReadUInt32(), null);
}
