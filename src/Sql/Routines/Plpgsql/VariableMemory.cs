using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Routines;

/// <summary>Counts the large variables of one call against the statement's memory. The end of the call releases them.</summary>
internal struct VariableMemory(RoutineFrame frame)
{
    /// <summary>Smaller values are not counted: the depth of calls bounds their sum.</summary>
    private const long Small = 4096;

    private long[]? charged;

    /// <summary>A variable has got a new value. Throws 53200.</summary>
    public void Assigned(int slot, in Datum value)
    {
        long size = SizeOf(value) is > Small and var large ? large : 0;
        if (size > 0 || charged?[slot] > 0)
        {
            charged ??= new long[frame.Values.Length];
            frame.Memory.Release(charged[slot]);
            frame.Memory.Charge(charged[slot] = size);
        }
    }

    private static long SizeOf(in Datum value) => value.Kind switch
    {
        DatumKind.Array when value.AsArray is { ElementType.Kind: DatumKind.Int or DatumKind.Double or DatumKind.Bool } plain =>
            24L * plain.Elements.Length,
        DatumKind.Text or DatumKind.Bytes or DatumKind.Custom or DatumKind.Array or DatumKind.Record => StatementMemory.SizeOf([value]),
        _ => 0,
    };
}
