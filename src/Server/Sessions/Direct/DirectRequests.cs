using System.Diagnostics;
using Picodata.Core;
using Picodata.PgWire;
using Picodata.Sql;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>A <see cref="DirectRequest"/> in the body of a frame.</summary>
internal static class DirectRequests
{
    private const int Slots = 512, LongestKept = 2048;

    /// <summary>Each request carries its profile and the texts of its prepared statements. Most are those of earlier ones.</summary>
    private static readonly DecodedCache<SessionProfile> Profiles = new(Slots, LongestKept, static bytes => new(bytes.ToArray()));

    private static readonly DecodedCache<DirectText> Texts = new(Slots, LongestKept, ReadText);

    /// <summary>Reads the current frame, which <see cref="Write"/> has written, and keeps nothing of its bytes.</summary>
    public static DirectRequest Read(DirectFrames frames)
    {
        var reader = new MsgPackReader(frames.Body);
        bool mayStream = reader.ReadBoolean();
        return new DirectRequest(Profiles.Get(reader.ReadBinary()), reader.ReadBinary().ToArray(), DirectValues.ReadBlock(ref reader))
        {
            Receiver = mayStream ? new PieceSender(frames, frames.Number) : null,
            LockTicket = reader.ReadInt64(),
            Client = new RoundClient(
                reader.TryReadNil() ? null : (int)reader.ReadInt64(),
                reader.ReadString() is [_, ..] address ? address : null,
                reader.ReadBoolean()),
            Prepared = DirectValues.ReadList(ref reader, static (ref from) => (from.ReadString(), Texts.Get(from.ReadRaw()))),
            Expected = (ReadIds(ref reader), reader.TryReadNil() ? null : (int)reader.ReadInt64()),
            Drawn = DirectValues.ReadDrawn(ref reader) is [var drawn] ? drawn : null,
            Describes = DirectValues.ReadList(ref reader, static (ref from) => from.ReadString()).FirstOrDefault(),
            NeedsNoRows = reader.ReadBoolean(),
            MayCommit = reader.ReadBoolean(),
            MayBeLarge = reader.ReadBoolean(),
            MayBeStale = reader.ReadBoolean(),
            MayTravel = reader.ReadBoolean(),
            Settings = reader.ReadBinary() is { IsEmpty: false } settings ? settings.ToArray() : null,
            Taken = DirectValues.ReadTaken(ref reader),
            Action = (PartAction)reader.ReadInt64(),
            KeptStatements = (int)reader.ReadInt64(),
            TraceParent = ActivityContext.TryParse(reader.ReadString(), null, isRemote: true, out ActivityContext span) ? span : null,
        };
    }

    /// <summary>Appends the fields as MessagePack values, and the current span's <c>traceparent</c> or an empty string.</summary>
    public static void Write(DirectRequest request, MsgPackWriter writer)
    {
        writer.WriteBoolean(request.MayStream);
        writer.WriteBinary(request.Profile.Bytes);
        writer.WriteBinary(request.Messages.Span);
        writer.WriteBlock(request.Block);
        writer.WriteInt64(request.LockTicket);
        writer.WriteInt64OrNil(request.Client.SenderId);
        writer.WriteString(request.Client.Address ?? "");
        writer.WriteBoolean(request.Client.MayHaveCursors);
        writer.WriteList(request.Prepared, static (to, statement) =>
        {
            to.WriteString(statement.Name);
            WriteText(to, statement.Text);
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
        writer.WriteTaken(request.Taken);
        writer.WriteInt64((long)request.Action);
        writer.WriteInt64(request.KeptStatements);
        writer.WriteString(Traces.Current?.Id ?? "");
    }

    private static DirectText ReadText(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        reader.ReadArrayHead();
        return new DirectText(reader.ReadString(), ReadIds(ref reader), reader.ReadUInt64());
    }

    /// <summary>Appends one array, whose bytes are the text's key in the cache of the other side.</summary>
    private static void WriteText(MsgPackWriter writer, DirectText text)
    {
        writer.WriteArrayHead(3 + text.ParameterOids!.Length);
        writer.WriteString(text.Sql);
        WriteIds(writer, text.ParameterOids);
        writer.WriteUInt64(text.Shape);
    }

    private static uint[] ReadIds(ref MsgPackReader reader) => DirectValues.ReadList(ref reader, static (ref from) => from.ReadUInt32());

    private static void WriteIds(MsgPackWriter writer, uint[] ids) => writer.WriteList(ids, static (to, id) => to.WriteUInt64(id));
}
