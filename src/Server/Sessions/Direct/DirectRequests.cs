using System.Diagnostics;
using Picodata.Core;
using Picodata.PgWire;
using Picodata.Sql;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>A <see cref="DirectRequest"/> in the body of a frame.</summary>
internal static class DirectRequests
{
    /// <summary>Reads what <see cref="Write"/> has written, and keeps nothing of these bytes.</summary>
    public static DirectRequest Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        (byte[] profile, string sql, ulong shape) = (reader.ReadBinary().ToArray(), reader.ReadString(), (ulong)reader.ReadInt64());
        uint[]? oids = reader.TryReadNil() ? null : new uint[reader.ReadArrayHead()];
        for (int i = 0; i < oids?.Length; i++)
        {
            oids[i] = reader.ReadUInt32();
        }

        return new DirectRequest(profile, new DirectText(sql, oids, shape), reader.ReadBinary().ToArray(), reader.ReadBoolean(), reader.ReadBoolean())
        {
            MayWrite = reader.ReadBoolean(),
            OnlyDescribes = reader.ReadBoolean(),
            TraceParent = ActivityContext.TryParse(reader.ReadString(), null, isRemote: true, out ActivityContext span) ? span : null,
            Drawn = reader.TryReadNil() ? null : DirectValues.ReadDrawn(ref reader),
            Block = reader.AtEnd ? null : ReadBlock(ref reader),
            Statements = reader.AtEnd ? 0 : (int)reader.ReadInt64(),
            Commits = reader.AtEnd ? null : reader.ReadBoolean(),
        };
    }

    /// <summary>
    /// Appends MessagePack values: profile, text, shape, oids of parameters or nil, binding, the four flags;
    /// the current span's <c>traceparent</c> or an empty string; the value that was drawn for its key, or nil.
    /// In a block also its UUID, start in ticks, whether it is read-only or nil, settings, other parts and statements; at its end
    /// whether it commits.
    /// </summary>
    public static void Write(DirectRequest request, MsgPackWriter writer)
    {
        writer.WriteBinary(request.Profile);
        writer.WriteString(request.Text.Sql);
        writer.WriteInt64((long)request.Text.Shape);
        if (request.Text.ParameterOids is { } oids)
        {
            writer.WriteArrayHead(oids.Length);
            foreach (uint oid in oids)
            {
                writer.WriteUInt64(oid);
            }
        }
        else
        {
            writer.WriteNil();
        }

        writer.WriteBinary(request.Binding.Span);
        writer.WriteBoolean(request.Describes);
        writer.WriteBoolean(request.IsLimited);
        writer.WriteBoolean(request.MayWrite);
        writer.WriteBoolean(request.OnlyDescribes);
        writer.WriteString(Traces.Current?.Id ?? "");
        if (request.Drawn is { } drawn)
        {
            writer.Write(drawn);
        }
        else
        {
            writer.WriteNil();
        }

        if (request.Block is { } block)
        {
            WriteBlock(block, writer);
            writer.Write(block.Settings);
            writer.Write(block.Parts);
            writer.WriteInt64(request.Statements);
        }

        if (request.Commits is { } commits)
        {
            writer.WriteBoolean(commits);
        }
    }

    private static BlockState ReadBlock(ref MsgPackReader reader)
    {
        (Guid id, DateTimeOffset startedAt) = (new Guid(reader.ReadBinary()), new DateTimeOffset(reader.ReadInt64(), TimeSpan.Zero));
        return new(id, startedAt, reader.TryReadNil() ? null : reader.ReadBoolean())
        {
            Settings = DirectValues.ReadSettings(ref reader),
            Parts = DirectValues.ReadParts(ref reader),
        };
    }

    private static void WriteBlock(BlockState block, MsgPackWriter writer)
    {
        writer.WriteBinary(block.Id.ToByteArray());
        writer.WriteInt64(block.StartedAt.UtcTicks);
        if (block.IsReadOnly is { } isReadOnly)
        {
            writer.WriteBoolean(isReadOnly);
        }
        else
        {
            writer.WriteNil();
        }
    }
}
