using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// A function that an aggregate, an operator or a cast calls. A built-in one is kept by its name, because its oid differs between versions.
/// A row holds it as an oid, a name or nil.
/// </summary>
/// <param name="Oid">Of a stored function; 0 for a built-in one.</param>
/// <param name="BuiltInName">Null for a stored function.</param>
internal sealed record SupportFunction(uint Oid, string? BuiltInName)
{
    public static RowBuilder Write(RowBuilder row, SupportFunction? one) =>
        one is { BuiltInName: null } ? row.Number(one.Oid) : row.TextOrNil(one?.BuiltInName);

    public static SupportFunction? Read(ref MsgPackReader row) => row.PeekKind() is MsgPackKind.String or MsgPackKind.Nil
        ? TableExtras.ReadNullable(ref row) is { } name ? new SupportFunction(0, name) : null
        : new SupportFunction(row.ReadUInt32(), null);

    public SupportFunction WithOid(Func<uint, uint> replace) => BuiltInName is null ? this with { Oid = replace(Oid) } : this;
}
