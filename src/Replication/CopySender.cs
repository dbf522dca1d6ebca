using System.Buffers.Binary;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Replication;

/// <summary>
/// Sends all shared rows to a member that has none or must drop its own, while writers go on. The image costs nothing to take; the member is registered
/// in <c>_cluster</c> before, so that the copy is one of its own files; the end is told only when all that is in the image is durable here.
/// </summary>
internal static class CopySender
{
    internal const int FrameBytes = 256 << 10;

    /// <param name="handsOver">The log must stand still, so no new member can be registered.</param>
    public static async Task RunAsync(
        Database database, PrimaryReign primary, Func<bool> handsOver, Opening asked, Stream stream, TimeProvider time, CancellationToken cancel)
    {
        using var silence = new SilenceLimit(ReplicationWire.CopySilence, time, cancel, primary.Ended);
        try
        {
            database.RegisterInstance(
                asked.Instance, uuid => primary.Reign.Members.Any(member => member.Uuid == uuid),
                () => !primary.Ended.IsCancellationRequested && !handsOver() && database.Reigns() is [.., var last] && last.Term == primary.Term);
        }
        catch (DbException refused)
        {
            throw new PeerException(PeerFailure.Refused, $"{asked.Name} cannot be registered: {refused.Message}", cause: refused);
        }
        using DatabaseImage image = database.OpenImage();
        using var frames = new FrameStream(stream);
        await frames.WriteAsync(FrameKind.Image, [image.Lsn], System.Text.Encoding.ASCII.GetBytes(image.Clock.ToString()), silence.Token).ConfigureAwait(false);
        long count = await SendRowsAsync(image, frames, asked.MayPack, silence).ConfigureAwait(false);
        await database.WaitSyncedAsync(image.Number, silence.Token).ConfigureAwait(false);
        await frames.WriteAsync(FrameKind.ImageEnd, [count], silence.Token).ConfigureAwait(false);
        await frames.WaitForEndAsync(time, silence.Token).ConfigureAwait(false);
    }

    /// <summary>Sends the rows of an image; gives their number.</summary>
    /// <param name="silence">Begins anew with every frame: the image holds memory as long as it is open.</param>
    public static async ValueTask<long> SendRowsAsync(DatabaseImage image, FrameStream frames, bool pack, SilenceLimit silence)
    {
        long count = 0;
        var rows = new MsgPackWriter(FrameBytes + 65536);
        while (Fill(image, rows, ref count))
        {
            silence.Begin();
            await frames.WriteRowsAsync(FrameKind.ImageRows, [], rows.WrittenMemory, pack, silence.Token).ConfigureAwait(false);
            rows.Clear();
        }
        return count;
    }

    /// <summary>Appends rows of an image, as many as a frame takes; false when there are none left.</summary>
    private static bool Fill(DatabaseImage image, MsgPackWriter rows, ref long count)
    {
        while (rows.Length < FrameBytes && image.MoveNext())
        {
            ReadOnlySpan<byte> tuple = image.Tuple;
            BinaryPrimitives.WriteUInt32LittleEndian(rows.GetSpan(4), image.SpaceId);
            rows.Advance(4);
            BinaryPrimitives.WriteInt32LittleEndian(rows.GetSpan(4), tuple.Length);
            rows.Advance(4);
            rows.WriteRaw(tuple);
            count++;
        }
        return rows.Length > 0;
    }
}
