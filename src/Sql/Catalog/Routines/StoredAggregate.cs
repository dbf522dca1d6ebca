using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// A user-defined aggregate. As in PostgreSQL it is a function without a body, and shares names, ids and privileges with functions.
/// Its row is that of a <see cref="StoredFunction"/>, whose last key is
/// <c>"aggregate": [state type, initial state, transition, final, extra arguments, combine, state space]</c>.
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
            Transition = SupportFunction.Read(ref row)!,
            Final = SupportFunction.Read(ref row),
            FinalTakesExtra = row.ReadBoolean(),
            Combine = SupportFunction.Read(ref row),
            StateSpace = (int)row.ReadInt64(),
        };
    }

    public override StoredFunction WithReferences(Func<uint, uint> replace)
    {
        return (StoredAggregate)base.WithReferences(replace) with
        {
            StateOid = replace(StateOid),
            Transition = Transition.WithOid(replace),
            Final = Final?.WithOid(replace),
            Combine = Combine?.WithOid(replace),
        };
    }

    public override ReadOnlyMemory<byte> ToRow()
    {
        RowBuilder row = BeginRow(moreKeys: 1).Text(RowKey).Array(7).Number(StateOid).TextOrNil(InitialState);
        SupportFunction.Write(SupportFunction.Write(row, Transition), Final).Bool(FinalTakesExtra);
        return SupportFunction.Write(row, Combine).Number(StateSpace).Row();
    }

    public bool Equals(StoredAggregate? other) => ReferenceEquals(this, other);

    public override int GetHashCode() => (int)Id;

    public override string ToString() => Name;
}
