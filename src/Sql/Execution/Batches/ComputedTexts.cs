using System.Runtime.InteropServices;
using System.Text;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>The computed texts of a sort key, in UTF-8. A sort reads a text again in each round, and should compute it only once.</summary>
internal sealed class ComputedTexts(int rows, MemoryAccount account)
{
    /// <summary>Small enough to stay out of the large object heap.</summary>
    private const int ChunkBytes = 64 * 1024;

    private const int ShortText = 1024;

    private readonly List<byte[]> chunks = [];

    /// <summary>Where each row's length and text are stored. Chunks are counted from 1, and 0 stands for NULL.</summary>
    private readonly (int Chunk, int Offset)[] places = new (int, int)[rows];

    private int used;

    public void Add(int row, string text)
    {
        // A short text is not measured first: a UTF-16 unit takes at most three bytes.
        int size = sizeof(int) + (text.Length <= ShortText ? 3 * text.Length : Encoding.UTF8.GetByteCount(text));
        if (chunks.Count == 0 || size > chunks[^1].Length - used)
        {
            account.Charge(Math.Max(ChunkBytes, size));
            chunks.Add(GC.AllocateUninitializedArray<byte>(Math.Max(ChunkBytes, size)));
            used = 0;
        }

        int length = Encoding.UTF8.GetBytes(text, chunks[^1].AsSpan(used + sizeof(int)));
        MemoryMarshal.Write(chunks[^1].AsSpan(used), in length);
        places[row] = (chunks.Count, used);
        used += sizeof(int) + length;
    }

    /// <summary>False for a row that was not added.</summary>
    public bool TryGet(int row, out ReadOnlySpan<byte> text)
    {
        (int chunk, int offset) = places[row];
        ReadOnlySpan<byte> rest = chunk == 0 ? default : chunks[chunk - 1].AsSpan(offset);
        text = chunk == 0 ? default : rest.Slice(sizeof(int), MemoryMarshal.Read<int>(rest));
        return chunk != 0;
    }
}
