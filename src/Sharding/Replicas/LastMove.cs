using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The row <c>["pico:moved", ID]</c> of an owner's <c>_schema</c>. It changes in the commit that gives the owner rows of other buckets,
/// or takes rows away. The new map arrives in another commit, so this is how a replica notices a move (docs/internals/replica-reads.md).
/// </summary>
internal static class LastMove
{
    private static readonly byte[] Key = SystemSpaces.SchemaKey(KeyFamily.LastMove.Text);

    public static byte[] RowOf(Guid transaction)
    {
        var row = new MsgPackWriter(48);
        row.WriteArrayHead(2);
        row.WriteString(KeyFamily.LastMove.Text);
        row.WriteString($"{transaction:N}");
        return row.ToArray();
    }

    /// <summary>The row as a transaction sees it; empty when there is none.</summary>
    public static ReadOnlySpan<byte> In(Transaction look) =>
        look.TryGet(SystemSpaces.Schema, 0, Key, out ReadOnlySpan<byte> row) ? row : [];
}
