using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>Writes an image as a snapshot of a backup: that of an instance which stands alone, so that Tarantool boots from it.</summary>
/// <param name="pace">Null: the work goes at full speed.</param>
internal sealed class SnapshotCopy(Func<Guid> newUuid, DateTimeOffset moment, CommitPace? pace)
{
    /// <summary>Commits may wait for the same disk.</summary>
    private const int SyncEvery = 2 << 20;

    /// <inheritdoc cref="StandaloneRows.KeepsSharding"/>
    public bool KeepsSharding { get; init; }

    /// <param name="count">Receives each row that is written.</param>
    public BackedFile Write(BackupFile file, DatabaseImage image, RowTaker count, CancellationToken cancel)
    {
        file.Expect(image.MostBytes);
        Guid instance = newUuid();
        var rows = new StandaloneRows(instance, newUuid()) { KeepsSharding = KeepsSharding };
        var options = new SnapWriterOptions
        {
            Timestamp = moment.ToUnixTimeMilliseconds() / 1000.0,
            Parallelism = 1,
            SyncEvery = SyncEvery,
            MaySpread = () => pace?.MaySpread != false,
        };
        using var writer =
            new SnapWriter(file, new LogHeader(LogFileKind.Snap, instance, VClock.Empty.With(1, image.Clock.Signature)), options);
        while (image.MoveNext())
        {
            cancel.ThrowIfCancellationRequested();
            pace?.Rest();
            if (rows.TryTranslate(image.SpaceId, image.Tuple, out ReadOnlySpan<byte> own))
            {
                count(image.SpaceId, own);
                writer.AddRow(image.SpaceId, own);
            }
        }

        writer.Complete();
        return file.Complete();
    }
}
