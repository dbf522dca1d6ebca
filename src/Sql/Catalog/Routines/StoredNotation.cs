using Picodata.Sql.Functions;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// A user's operator or cast: another way to write the call of a function. It is stored as a <see cref="StoredFunction"/> without a body,
/// whose parameters are the operands, so it shares ids, ownership, dependencies and restores with functions. No call finds it by its name.
/// </summary>
internal abstract record StoredNotation : StoredFunction
{
    /// <param name="signature">The name, the operands and the result.</param>
    protected StoredNotation(StoredFunction signature)
        : base(signature)
    {
    }

    /// <summary>Null only for a cast through text.</summary>
    public SupportFunction? Function { get; init; }

    public override IEnumerable<uint> References => Function is { Oid: not 0 and var oid } ? base.References.Append(oid) : base.References;

    public override StoredFunction WithReferences(Func<uint, uint> replace) =>
        (StoredNotation)base.WithReferences(replace) with { Function = Function?.WithOid(replace) };

    public virtual bool Equals(StoredNotation? other) => ReferenceEquals(this, other);

    public override int GetHashCode() => (int)Id;

    public override string ToString() => Name;
}

/// <summary>
/// CREATE OPERATOR. Its name is its symbol. The last key of its row is <c>"operator": [function, commutator, negator, hashes, merges]</c>.
/// The last four are shown and dumped; no plan relies on them.
/// </summary>
internal sealed record StoredOperator : StoredNotation
{
    public const string RowKey = "operator";

    public StoredOperator(StoredFunction signature)
        : base(signature)
    {
    }

    public string? Commutator { get; init; }

    public string? Negator { get; init; }

    public bool Hashes { get; init; }

    public bool Merges { get; init; }

    public override CatalogKind Kind => CatalogKind.Operator;

    /// <param name="row">Stands after <see cref="RowKey"/>.</param>
    public static StoredOperator Read(StoredFunction signature, ref MsgPackReader row)
    {
        row.ReadArrayHead();
        return new StoredOperator(signature)
        {
            Function = SupportFunction.Read(ref row),
            Commutator = TableExtras.ReadNullable(ref row),
            Negator = TableExtras.ReadNullable(ref row),
            Hashes = row.ReadBoolean(),
            Merges = row.ReadBoolean(),
        };
    }

    public override string Signature(CatalogSnapshot catalog)
    {
        IEnumerable<string> operands = InputOids.Select(oid => TypeOf(catalog, oid).DisplayName).Prepend("NONE").TakeLast(2);
        string schema = catalog.IsVisible(this) ? "" : CatalogLoader.Quote(catalog.SchemaName(SchemaOid)) + ".";
        return $"{schema}{Name}({string.Join(',', operands)})";
    }

    public override ReadOnlyMemory<byte> ToRow() => SupportFunction.Write(BeginRow(moreKeys: 1).Text(RowKey).Array(5), Function)
        .TextOrNil(Commutator).TextOrNil(Negator).Bool(Hashes).Bool(Merges).Row();

    public bool Equals(StoredOperator? other) => ReferenceEquals(this, other);

    public override int GetHashCode() => (int)Id;

    public override string ToString() => Name;
}

/// <summary>
/// CREATE CAST. It counts in its whole database, but is kept in the schema of one of its types or of its function, and is dropped and
/// restored with that schema. The last key of its row is <c>"cast": [function, context]</c>.
/// </summary>
internal sealed record StoredCast : StoredNotation
{
    public const string RowKey = "cast";

    public StoredCast(StoredFunction signature)
        : base(signature)
    {
    }

    public CastContext Context { get; init; }

    public uint SourceOid => Parameters[0].TypeOid;

    public override CatalogKind Kind => CatalogKind.Cast;

    /// <param name="row">Stands after <see cref="RowKey"/>.</param>
    public static StoredCast Read(StoredFunction signature, ref MsgPackReader row)
    {
        row.ReadArrayHead();
        return new StoredCast(signature) { Function = SupportFunction.Read(ref row), Context = Enum.Parse<CastContext>(row.ReadString()) };
    }

    public override string Signature(CatalogSnapshot catalog) =>
        $"from {TypeOf(catalog, SourceOid).DisplayName} to {TypeOf(catalog, ResultOid).DisplayName}";

    public override ReadOnlyMemory<byte> ToRow() =>
        SupportFunction.Write(BeginRow(moreKeys: 1).Text(RowKey).Array(2), Function).Text(Context.ToString()).Row();

    public bool Equals(StoredCast? other) => ReferenceEquals(this, other);

    public override int GetHashCode() => (int)Id;

    public override string ToString() => Name;
}
