using System.Security.Cryptography;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>Overwrites a file in place. Each piece is synced, so every pass reaches the disk and no large flush delays the log.</summary>
internal static class FileOverwrite
{
    private const int PieceBytes = 2 << 20;

    /// <summary>The byte of each pass; null for random data.</summary>
    private static readonly byte?[] Passes = [null, 0xFF, 0x55, 0xAA, 0x00, null];

    /// <param name="afterPiece">Is called after each sync.</param>
    public static void Run(IFile file, Action afterPiece)
    {
        long length = file.Length;
        byte[] buffer = new byte[Math.Min(length, PieceBytes)];
        foreach (byte? pattern in Passes)
        {
            for (long offset = 0; offset < length; offset += PieceBytes)
            {
                Span<byte> piece = buffer.AsSpan(0, (int)Math.Min(PieceBytes, length - offset));
                if (pattern is { } value)
                {
                    piece.Fill(value);
                }
                else
                {
                    RandomNumberGenerator.Fill(piece);
                }

                file.Write(offset, piece);
                file.Sync();
                afterPiece();
            }
        }
    }
}
