using System.Globalization;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>Keeps a long byte string in the rows <c>[prefix + n, piece]</c> of <c>_schema</c>, with n counted from 0.</summary>
internal sealed class PiecedRows(string prefix)
{
    private const int PieceBytes = 32 << 10;

    /// <summary>Empty when there are no rows.</summary>
    public byte[] Read(Transaction transaction, int mostPieces = int.MaxValue)
    {
        using var whole = new MemoryStream();
        for (int number = 0; number < mostPieces; number++)
        {
            KeyRange key = KeyRange.Prefix(SystemSpaces.SchemaKey(KeyOf(number)));
            using IndexCursor cursor = transaction.OpenCursor(SystemSpaces.Schema, 0, key, descending: false);
            if (!cursor.MoveNext())
            {
                break;
            }

            var row = new MsgPackReader(cursor.Current);
            row.ReadArrayHead();
            row.Skip();
            whole.Write(row.ReadBinary());
        }

        return whole.ToArray();
    }

    /// <summary>Replaces the bytes. Empty ones remove all rows.</summary>
    public void Write(Transaction transaction, byte[] bytes)
    {
        var writer = new SystemWriter(transaction);
        int number = 0;
        foreach (byte[] piece in bytes.Chunk(PieceBytes))
        {
            string key = KeyOf(number++);
            RowBuilder row = new RowBuilder(2).Text(key);
            row.Output.WriteBinary(piece);
            writer.Put(SystemSpaces.Schema, RowBuilder.Key(key), row.Row());
        }

        while (writer.Delete(SystemSpaces.Schema, RowBuilder.Key(KeyOf(number))))
        {
            number++;
        }
    }

    private string KeyOf(int number) => string.Create(CultureInfo.InvariantCulture, $"{prefix}{number}");
}
