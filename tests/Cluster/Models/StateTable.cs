using System.Runtime.InteropServices;

namespace Picodata.ClusterUnit.Models;

/// <summary>Numbers distinct states in the order of their discovery. It compares whole states, so a hash collision hides none.</summary>
internal sealed class StateTable<TState>
    where TState : unmanaged
{
    private readonly List<TState> states = [];

    /// <summary>An open-addressing table of state numbers plus one. A dictionary would store each state a second time.</summary>
    private int[] slots = new int[256];

    public int Count => states.Count;

    public TState this[int number] => states[number];

    public int GetOrAdd(in TState state)
    {
        if (Count * 2 > slots.Length)
        {
            slots = new int[slots.Length * 4];
            for (int number = 0; number < Count; number++)
            {
                SlotOf(states[number]) = number + 1;
            }
        }

        ref int slot = ref SlotOf(state);
        if (slot == 0)
        {
            states.Add(state);
            slot = Count;
        }

        return slot - 1;
    }

    private static ReadOnlySpan<byte> BytesOf(in TState state) => MemoryMarshal.AsBytes(new ReadOnlySpan<TState>(in state));

    private ref int SlotOf(scoped in TState state)
    {
        ReadOnlySpan<byte> bytes = BytesOf(in state);
        var hash = default(HashCode);
        hash.AddBytes(bytes);
        int index = hash.ToHashCode() & (slots.Length - 1);
        while (slots[index] != 0 && !bytes.SequenceEqual(BytesOf(in CollectionsMarshal.AsSpan(states)[slots[index] - 1])))
        {
            index = (index + 1) & (slots.Length - 1);
        }

        return ref slots[index];
    }
}
