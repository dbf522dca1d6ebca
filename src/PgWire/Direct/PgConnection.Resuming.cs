using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.PgWire;

/// <summary>At the home: a session that ends with its primary, and the one that takes its place (docs/internals/direct.md).</summary>
internal sealed partial class PgConnection
{
    /// <summary>A hand-over of the role mostly takes a fraction of this time. One that fails takes longer.</summary>
    private static readonly TimeSpan LongestHold = TimeSpan.FromSeconds(3), HoldInterval = TimeSpan.FromMilliseconds(10);

    private SessionNotes? _notes;

    /// <summary>The reason that <see cref="EndWithEngine"/> has given.</summary>
    private volatile DbException? _engineEnd;

    private bool _usesEngine;

    /// <summary>True from just before the session is opened, so that an engine that closes meanwhile ends this connection too.</summary>
    public bool UsesEngine => Volatile.Read(ref _usesEngine);

    /// <summary>The one that the client has; null unless the session is a resumed one.</summary>
    public byte[]? FormerCancelKey { get; private set; }

    private RelayKind Kind => connection.Items.TryGetValue(typeof(RelayKind), out object? kind) ? (RelayKind)kind! : RelayKind.Plain;

    /// <summary>As in BackendKeyData.</summary>
    public static byte[] CancelKeyOf(int processId, byte[] secret)
    {
        byte[] key = [0, 0, 0, 0, .. secret];
        BinaryPrimitives.WriteInt32BigEndian(key, processId);
        return key;
    }

    /// <summary>As <see cref="Terminate"/>, for a reason that is not the session's own: it may go on elsewhere.</summary>
    public void EndWithEngine(DbException reason) => Terminate(_engineEnd = reason);

    /// <summary>True while the session could be resumed and its primary is about to step down.</summary>
    public bool MustHold =>
        service.Options.IsSteppingDown() && _notes?.ResumableAt == _reader!.Consumed && service.Options.AreRelaysCurrent();

    /// <summary>Waits until the connection is ended, the primary stays, or a cancel comes.</summary>
    public async Task HoldAsync()
    {
        long began = service.Time.GetTimestamp();
        while (MustHold && !_notes!.Cancelled.IsCompleted && service.Time.GetElapsedTime(began) < LongestHold)
        {
            await Task.WhenAny(_notes.Cancelled, Task.Delay(HoldInterval, service.Time)).ConfigureAwait(false);
        }

        ThrowIfEnding();
        _notes!.NoteHeld(service.Time.GetElapsedTime(began), _reader!.NextType);
    }

    /// <summary>True when the client is not to hear of this end.</summary>
    private bool IsLeftToResume(DbException reason) => ReferenceEquals(reason, _engineEnd) && _notes?.ResumableAt == _reader!.Consumed;

    private SessionNotes NewNotes(byte[] cancelKey) => new(_session!, cancelKey) { AreRelaysCurrent = service.Options.AreRelaysCurrent };

    /// <summary>In place of the log-in. The client gets no greeting.</summary>
    private async Task ResumeAsync(StartupPacket startup)
    {
        ReadOnlyMemory<byte> body;
        while (!_reader!.TryRead(out _, out body))
        {
            await FillAsync().ConfigureAwait(false);
        }

        await PoolThread.Reach;
        try
        {
            Resumption resumption = Resumption.Read(body.Span);
            service.TakeSlot(this);
            OpenSession(startup);
            _notes = NewNotes(FormerCancelKey = resumption.CancelKey);
            resumption.ApplyTo(_session!);
        }
        catch (DbException refused)
        {
            service.Logger.LogInformation("the session of {User} from {Address} cannot be resumed on this instance: {Reason}", startup.User, connection.RemoteEndPoint, refused.Message);
            throw;
        }
    }
}
