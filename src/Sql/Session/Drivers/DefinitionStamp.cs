using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Picodata.Sql.Execution;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// A hash of the definitions of a plan's tables and views, for <c>pico_stmt_invalidation</c>. Thread-safe.
///
/// 1. It covers only stored definitions, so every instance computes the same stamp.
/// 2. It ignores <see cref="WidenedColumns"/>. Otherwise a transaction that widens a column would fail on every retry.
/// 3. It is never 0.
/// </summary>
internal static class DefinitionStamp
{
    private static readonly ConditionalWeakTable<CachedPlan, StrongBox<uint>> Known = [];

    public static uint Of(CachedPlan plan) => Known.GetValue(plan, static unknown => new StrongBox<uint>(Compute(unknown))).Value;

    private static uint Compute(CachedPlan plan)
    {
        var definitions = new MsgPackWriter();
        foreach (Relation relation in plan.Bound.Accesses.Select(access => access.Relation).DistinctBy(relation => relation.Oid))
        {
            definitions.WriteUInt64(relation.Oid);
            if (relation is TableDef { View: null } table)
            {
                Write(table, plan.Catalog, definitions);
            }
            else if (relation is ViewDef view)
            {
                definitions.WriteString(view.Text);
            }
        }

        return BinaryPrimitives.ReadUInt32LittleEndian(SHA256.HashData(definitions.WrittenSpan)) | 1;
    }

    private static void Write(TableDef table, CatalogState catalog, MsgPackWriter definitions)
    {
        definitions.WriteRaw(table.Space.Tuple.Span);
        definitions.WriteRaw(catalog.ExtraRows.GetValueOrDefault(table.SpaceId));
        foreach (IndexDef index in table.Space.Indexes)
        {
            definitions.WriteRaw(index.Tuple.Span);
        }

        foreach (int ordinal in table.Distribution.Columns)
        {
            definitions.WriteInt64(ordinal);
        }
    }
}
