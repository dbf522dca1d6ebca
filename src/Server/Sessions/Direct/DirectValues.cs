using Picodata.Sql;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>The MessagePack form of what both requests and replies of the service <c>direct</c> carry.</summary>
internal static class DirectValues
{
    public static DrawnValue ReadDrawn(ref MsgPackReader reader) =>
        new(reader.ReadUInt32(), reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64());

    public static void Write(this MsgPackWriter writer, DrawnValue drawn)
    {
        writer.WriteUInt64(drawn.SequenceOid);
        writer.WriteInt64(drawn.Value);
        writer.WriteInt64(drawn.LeaseVersion);
        writer.WriteInt64(drawn.RangeVersion);
    }

    public static LocalSetting[] ReadSettings(ref MsgPackReader reader)
    {
        LocalSetting[] settings = reader.ReadMapHead() is > 0 and var count ? new LocalSetting[count] : [];
        for (int i = 0; i < settings.Length; i++)
        {
            settings[i] = new LocalSetting(reader.ReadString(), reader.ReadString());
        }

        return settings;
    }

    public static void Write(this MsgPackWriter writer, IReadOnlyList<LocalSetting> settings)
    {
        writer.WriteMapHead(settings.Count);
        for (int i = 0; i < settings.Count; i++)
        {
            writer.WriteString(settings[i].Name);
            writer.WriteString(settings[i].Value);
        }
    }

    public static void Write(this MsgPackWriter writer, IReadOnlyList<BlockPart> parts)
    {
        writer.WriteInt64(parts.Count);
        for (int i = 0; i < parts.Count; i++)
        {
            writer.WriteString(parts[i].Owner);
            writer.WriteInt64(parts[i].Statements);
            writer.WriteBoolean(parts[i].HasWritten);
        }
    }

    public static BlockPart[] ReadParts(ref MsgPackReader reader)
    {
        BlockPart[] parts = reader.ReadInt64() is > 0 and var count ? new BlockPart[count] : [];
        for (int i = 0; i < parts.Length; i++)
        {
            parts[i] = new BlockPart(reader.ReadString(), (int)reader.ReadInt64(), reader.ReadBoolean());
        }

        return parts;
    }
}
