using Picodata.Replication;
using Picodata.Storage.Log;
using Xunit;

namespace Picodata.ClusterUnit.Replication;

/// <summary>Frames of the replication protocol arrive as they were written, in whatever pieces the network brings them.</summary>
public sealed class FrameStreamTests
{
    private static readonly int[] Sizes = [0, 1, 5, 100, 16_380, 16_384, 40_000, 3, 9 << 20, 10, 0, 20_000];

    [Theory]
    [InlineData(1 << 30)]
    [InlineData(4096)]
    [InlineData(7)]
    public async Task Frames_arrive_as_they_were_written_in_pieces_of_any_size(int piece)
    {
        int[] sizes = piece < 100 ? [.. Sizes.Where(size => size < 50_000)] : Sizes;
        using var frames = new FrameStream(new Pieces(await WrittenAsync(sizes), piece));
        for (int number = 0; number < sizes.Length; number++)
        {
            Assert.True(await frames.ReadAsync(default));
            Assert.Equal(FrameKind.NeedsCopy, frames.Kind);
            Assert.Equal(Content(number, sizes[number]), frames.Body.Span);
        }

        Assert.False(await frames.ReadAsync(default));
    }

    /// <summary>A replica's log thread writes large rows from the receiver's buffer while the next frame arrives.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Large_rows_stay_valid_after_later_frames(bool packs)
    {
        byte[][] sent = [Content(0, ShippedBlock.LeastSize + 7), Content(1, ShippedBlock.LeastSize), Content(2, 5000)];
        var wire = new MemoryStream();
        using var frames = new FrameStream(wire);
        foreach (byte[] rows in sent)
        {
            await frames.WriteRowsAsync(FrameKind.Batch, [], rows, packs, default);
        }

        wire.Position = 0;
        List<ReadOnlyMemory<byte>> received = [];
        while (received.Count < sent.Length && await frames.ReadAsync(default))
        {
            received.Add(frames.Rows(headLength: 8));
        }

        Assert.All(sent, (rows, number) => Assert.True(received[number].Span.SequenceEqual(rows)));
    }

    [Fact]
    public async Task A_stream_that_ends_in_a_frame_is_an_error_at_every_byte()
    {
        byte[] whole = await WrittenAsync([6]);
        for (int length = 1; length < whole.Length; length++)
        {
            using var frames = new FrameStream(new MemoryStream(whole[..length]));
            await Assert.ThrowsAsync<EndOfStreamException>(() => frames.ReadAsync(default).AsTask());
        }
    }

    private static byte[] Content(int number, int size)
    {
        byte[] content = new byte[size];
        new Random(number).NextBytes(content);
        return content;
    }

    private static async Task<byte[]> WrittenAsync(int[] sizes)
    {
        var written = new MemoryStream();
        using var frames = new FrameStream(written);
        for (int number = 0; number < sizes.Length; number++)
        {
            await frames.WriteAsync(FrameKind.NeedsCopy, [], Content(number, sizes[number]), default);
        }

        return written.ToArray();
    }

    private sealed class Pieces(byte[] bytes, int piece) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..Math.Min(piece, buffer.Length)], cancellationToken);
    }
}
