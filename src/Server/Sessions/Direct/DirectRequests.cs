using System.Diagnostics;
using Picodata.Core;
using Picodata.PgWire;
using Picodata.Sql;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>A <see cref="DirectRequest"/> in the body of a frame.</summary>
internal static class DirectRequests
{
    /// <summary>Reads the current frame, which <see cref="Write"/> has written, and keeps nothing of its bytes.</summary>
    public static DirectRequest Read(DirectFrames frames)
    {
        var reader = new MsgPackReader(frames.Body);
        bool mayStream = reader.ReadBoolean();
        return new DirectRequest(reader.ReadBinary().ToArray(), reader.ReadBinary().ToArray(), DirectValues.ReadBlock(ref reader))
        {
            Receiver = mayStream ? new PieceSender(frames, frames.Number) : null,
            LockTicket = reader.ReadInt64(),
            Client = new RoundClient(
                reader.TryReadNil() ? null : (int)reader.ReadInt64(),
                reader.ReadString() is [_, ..] address ? address : null,
                reader.ReadBoolean()),
            Prepared = DirectValues.ReadList(ref reader, static (ref from) =>
                (from.ReadString(), new DirectText(from.ReadString(), ReadIds(ref from), (ulong)from.ReadInt64()))),
            Expected = (ReadIds(ref reader), reader.TryReadNil() ? null : (int)reader.ReadInt64()),
            Drawn = DirectValues.ReadDrawn(ref reader) is [var drawn] ? drawn : null,
            Describes = DirectValues.ReadList(ref reader, static (ref from) => from.ReadString()).FirstOrDefault(),
            NeedsNoRows = reader.ReadBoolean(),
            MayCommit = reader.ReadBoolean(),
            MayBeLarge = reader.ReadBoolean(),
            MayBeStale = reader.ReadBoolean(),
            MayTravel = reader.ReadBoolean(),
            Settings = reader.ReadBinary() is { IsEmpty: false } settings ? settings.ToArray() : null,
            Taken = DirectValues.ReadList(ref reader, static (ref from) => (from.ReadUInt32(), from.ReadInt64())),
            Action = (PartAction)reader.ReadInt64(),
            KeptStatements = (int)reader.ReadInt64(),
            TraceParent = ActivityContext.TryParse(reader.ReadString(), null, isRemote: true, out ActivityContext span) ? span : null,
        };
    }

    /// <summary>Appends the fields as MessagePack values, and the current span's <c>traceparent</c> or an empty string.</summary>
    public static void Write(DirectRequest request, MsgPackWriter writer)
    {
        writer.WriteBoolean(request.MayStream);
        writer.WriteBinary(request.Profile);
        writer.WriteBinary(request.Messages.Span);
        writer.WriteBlock(request.Block);
        writer.WriteInt64(request.LockTicket);
        writer.WriteInt64OrNil(request.Client.SenderId);
        writer.WriteString(request.Client.Address ?? "");
        writer.WriteBoolean(request.Client.MayHaveCursors);
        writer.WriteList(request.Prepared, static (to, statement) =>
        {
            to.WriteString(statement.Name);
            to.WriteString(statement.Text.Sql);
            WriteIds(to, statement.Text.ParameterOids!);
            to.WriteInt64((long)statement.Text.Shape);
        });
        WriteIds(writer, request.Expected.Spaces);
        writer.WriteInt64OrNil(request.Expected.Bucket);
        writer.WriteDrawn(request.Drawn is { } drawn ? [drawn] : []);
        writer.WriteList<string>(request.Describes is { } described ? [described] : [], static (to, name) => to.WriteString(name));
        writer.WriteBoolean(request.NeedsNoRows);
        writer.WriteBoolean(request.MayCommit);
        writer.WriteBoolean(request.MayBeLarge);
        writer.WriteBoolean(request.MayBeStale);
        writer.WriteBoolean(request.MayTravel);
        writer.WriteBinary(request.Settings);
        writer.WriteList(request.Taken, static (to, taken) =>
        {
            to.WriteUInt64(taken.SequenceOid);
            to.WriteInt64(taken.Value);
        });
        writer.WriteInt64((long)request.Action);
        writer.WriteInt64(request.KeptStatements);
        writer.WriteString(Traces.Current?.Id ?? "");
    }

    private static uint[] ReadIds(ref MsgPackReader reader) => DirectValues.ReadList(ref reader, static (ref from) => from.ReadUInt32());

    private static void WriteIds(MsgPackWriter writer, uint[] ids) => writer.WriteList(ids, static (to, id) => to.WriteUInt64(id));
}
