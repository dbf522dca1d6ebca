using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>Plants a bug in the lock table. Storage has no build with planted bugs, so reflection changes its counters.</summary>
internal static class PlantedLocks
{
    private const BindingFlags Any = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Counts the Write mode again on each table that both the transaction and the adopted part have locked.</summary>
    public static void BeforeAdoption(Transaction home, ReadOnlySpan<byte> locks)
    {
        var reader = new MsgPackReader(locks);
        while (PlantedBugs.CountsAdoptedTablesTwice && !reader.AtEnd && reader.ReadArrayHead() == 2)
        {
            uint spaceId = reader.ReadUInt32();
            reader.Skip();
            foreach (ITuple held in ((IEnumerable)Read(home, "HeldTables")).Cast<ITuple>()
                .Where(held => Read(held[0]!, "Id").Equals(spaceId)))
            {
                object table = Read(held[0]!, "Lock");
                table.GetType().GetMethod("Count", Any)!.Invoke(table, [1 << (int)TableLockMode.Write, 1, false]);
            }
        }
    }

    private static object Read(object from, string property) => from.GetType().GetProperty(property, Any)!.GetValue(from)!;
}
