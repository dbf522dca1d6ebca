using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sql.Execution;

/// <summary>
/// Values in a <see cref="SpillFile"/>. They are written once, and can then be read from the beginning any number of times.
/// </summary>
internal sealed class SpilledRun(SpillFile file) : IDisposable
{
    private readonly List<ScratchBlock> blocks = [];
    private BinaryWriter? writer;

    public void Write(ReadOnlySpan<Datum> values) => file.Values.Write(values, writer ??= new BinaryWriter(new BlockStream(file, blocks)));

    /// <summary>Ends the writing, and frees its buffer.</summary>
    public void Complete()
    {
        writer?.Flush();
        writer = null;
    }

    /// <summary>Returns the values of each <see cref="Write"/> in turn.</summary>
    public IEnumerable<Datum[]> Read()
    {
        var stream = new BlockStream(file, blocks);
        using var reader = new BinaryReader(stream);
        while (!stream.IsAtEnd)
        {
            yield return file.Values.Read(reader);
        }
    }

    public void Dispose()
    {
        blocks.ForEach(file.Blocks.Free);
        blocks.Clear();
    }

    /// <summary>Either appends blocks to a list, or reads them.</summary>
    private sealed class BlockStream(SpillFile file, List<ScratchBlock> blocks) : Stream
    {
        private readonly byte[] block = new byte[ScratchFile.BlockSize];
        private int at, filled, nextBlock;

        public bool IsAtEnd => at == filled && nextBlock == blocks.Count;

        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            while (!buffer.IsEmpty)
            {
                int count = Math.Min(buffer.Length, block.Length - filled);
                buffer[..count].CopyTo(block.AsSpan(filled));
                buffer = buffer[count..];
                if ((filled += count) == block.Length)
                {
                    Flush();
                }
            }
        }

        public override void Flush()
        {
            if (filled > 0)
            {
                blocks.Add(file.Write(block.AsSpan(0, filled)));
                filled = 0;
            }
        }

        public override int Read(Span<byte> buffer)
        {
            if (at == filled && !IsAtEnd)
            {
                file.Blocks.Read(blocks[nextBlock], block);
                (at, filled) = (0, blocks[nextBlock++].Length);
            }

            int count = Math.Min(buffer.Length, filled - at);
            block.AsSpan(at, count).CopyTo(buffer);
            at += count;
            return count;
        }

        public override void WriteByte(byte value) => Write([value]);

        public override int ReadByte()
        {
            byte next = 0;
            return at < filled ? block[at++] : Read(new Span<byte>(ref next)) == 0 ? -1 : next;
        }

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
